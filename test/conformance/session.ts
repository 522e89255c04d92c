/** The connection to one server, with its calls, its streams, and names for the ids that it chose. */
import type { Message, MethodName, MessageName, MethodsThat } from '../../src/common/api/index.ts';
import { METHODS } from '../../src/common/api/index.ts';
import { realClock } from '../../src/common/platform/clock.ts';
import { ClientPool, Metadata, PreparedMethod, tcpNetwork, type GrpcError } from '../../src/common/wire/index.ts';
import { whenReady } from '../common/wire/support/pool-promises.ts';
import { codecs, type Codec } from '../../src/common/wire/messages/index.ts';
import { normalize, type NameOf, type Normal } from './normal-form.ts';
import { WatchLog } from './watch-log.ts';

/** Timeout for every answer. */
export const ANSWER_MS = 30_000;
/** Used for names without an id, because the lease could not be granted or the step was removed from the program. */
const NOBODYS_ID = 0x7777_7777n;

/** If there is a response, `code` is 0 and `message` is empty. */
export interface Answer {
  readonly code: number;
  readonly message: string;
  readonly response: Normal;
}

const clock = realClock();
const prepared = new Map<MethodName, PreparedMethod>();

function preparedMethod(method: MethodName): PreparedMethod {
  let made = prepared.get(method);
  if (made === undefined) {
    made = new PreparedMethod(METHODS[method].path);
    prepared.set(method, made);
  }
  return made;
}

export class Session {
  readonly watches = new Map<number, WatchLog>();
  private readonly keepsPromises: boolean;
  private readonly host: string;
  private readonly port: number;
  private pool: ClientPool;
  private readonly ids = new Map<string, bigint>();
  private readonly names = new Map<bigint, string>();
  private readonly texts = new Map<string, string>();
  /** By user. */
  private readonly tokens = new Map<string, string>();
  private keepAliveStream: MessageStream | undefined;

  /** `keepsPromises`: see WatchLog. */
  constructor(endpoint: string, keepsPromises: boolean) {
    this.keepsPromises = keepsPromises;
    const colon = endpoint.lastIndexOf(':');
    this.host = endpoint.slice(0, colon);
    this.port = Number(endpoint.slice(colon + 1));
    this.pool = this.connect();
  }

  /** Opens a new connection, which ends all streams. Resolves when the server answers. */
  async reconnect(): Promise<void> {
    this.pool.close();
    this.watches.clear();
    this.keepAliveStream = undefined;
    this.pool = this.connect();
    await whenReady(this.pool);
  }

  close(): void {
    this.pool.close();
  }

  name(name: string, id: bigint): void {
    this.ids.set(name, id);
    this.names.set(id, name);
  }

  keepToken(user: string, token: string): void {
    this.tokens.set(user, token);
    this.texts.set(token, '<token>');
  }

  idOf(name: string): bigint {
    return this.ids.get(name) ?? NOBODYS_ID;
  }

  readonly nameOf: NameOf = (id) => {
    if (typeof id === 'string') return this.withoutOwnText(id);
    const name = this.names.get(id);
    return name === undefined ? undefined : `<${name}>`;
  };

  /** Asks the server for its ids and URLs. */
  async learnNames(): Promise<void> {
    await this.call('memberList', Buffer.alloc(0), ({ header, members }) => {
      this.name('cluster', (header as Message<'ResponseHeader'>).clusterId);
      const [member] = members as Message<'Member'>[];
      if (member === undefined) return;
      this.name('member', member.id);
      this.texts.set(member.peerUrls[0]!, '<peer URL>');
      this.texts.set(member.clientUrls[0]!, '<client URL>');
    });
  }

  /** The URL that has this name. */
  textOf(name: string): string {
    return [...this.texts].find(([, known]) => known === `<${name}>`)?.[0] ?? '';
  }

  private withoutOwnText(text: string): string | undefined {
    // The alarms in Status are the only texts with an id.
    if (text.startsWith('memberID:')) return text.replace(/\d+/, (id) => this.nameOf(BigInt(id)) ?? id);
    return this.texts.get(text);
  }

  /** Resolves for errors of the server too. `onResponse` gets the response before it is normalized. `as` is the user. */
  call(
    method: MethodsThat<'unary'>,
    request: Buffer,
    onResponse?: (response: Record<string, unknown>) => void,
    as?: string,
  ): Promise<Answer> {
    const codec = codecs[METHODS[method].response] as unknown as Codec<MessageName>;
    const metadata = as === undefined ? Metadata.empty : Metadata.of({ token: this.tokens.get(as) ?? 'no.1' });
    return new Promise((resolve, reject) => {
      const options = { deadlineMs: clock.nowMs() + ANSWER_MS, metadata };
      this.pool.unary(preparedMethod(method), request, options, (error, bytes) => {
        if (error !== undefined) {
          resolve({ code: error.code, message: error.message, response: null });
          return;
        }
        try {
          const response = codec.decode(bytes) as Record<string, unknown>;
          onResponse?.(response);
          resolve({ code: 0, message: '', response: normalize(response, this.nameOf) });
        } catch (thrown) {
          reject(thrown instanceof Error ? thrown : new Error(String(thrown)));
        }
      });
    });
  }

  openWatch(stream: number): WatchLog {
    const log = new WatchLog(this.nameOf, this.keepsPromises);
    log.attach(this.pool.stream(preparedMethod('watch'), log));
    this.watches.set(stream, log);
    return log;
  }

  keepAlive(request: Buffer): Promise<Answer> {
    if (this.keepAliveStream === undefined || this.keepAliveStream.hasEnded) {
      this.keepAliveStream = new MessageStream(this.pool, 'leaseKeepAlive', this.nameOf);
    }
    return this.keepAliveStream.ask(request);
  }

  /** Sends one message on a new stream. Resolves to the answer, or to how the stream ended. */
  probe(method: 'watch' | 'leaseKeepAlive', request: Buffer): Promise<Answer> {
    const stream = new MessageStream(this.pool, method, this.nameOf);
    return stream.ask(request).finally(() => stream.cancel());
  }

  private connect(): ClientPool {
    return new ClientPool({
      endpoints: [{ host: this.host, port: this.port }],
      connections: 1,
      clock,
      network: tcpNetwork(),
    });
  }
}

/** A stream on which every message gets one answer. */
class MessageStream {
  hasEnded = false;
  private readonly stream: { send(message: Uint8Array): boolean; cancel(): void };
  private waiting: ((answer: Answer) => void)[] = [];

  constructor(pool: ClientPool, method: 'watch' | 'leaseKeepAlive', nameOf: NameOf) {
    const codec = codecs[METHODS[method].response] as unknown as Codec<MessageName>;
    this.stream = pool.stream(preparedMethod(method), {
      onMessage: (bytes) => {
        const response = normalize(codec.decode(bytes), nameOf);
        this.waiting.shift()?.({ code: 0, message: '', response });
      },
      onEnd: (error) => this.end(error),
    });
  }

  ask(request: Buffer): Promise<Answer> {
    return new Promise((resolve) => {
      const timer = clock.after(ANSWER_MS, () => resolve({ code: -1, message: 'no answer', response: null }));
      this.waiting.push((answer) => {
        timer.cancel();
        resolve(answer);
      });
      this.stream.send(request);
    });
  }

  cancel(): void {
    this.stream.cancel();
  }

  private end(error: GrpcError | undefined): void {
    this.hasEnded = true;
    const answer = { code: error?.code ?? 0, message: error?.message ?? 'the stream ended', response: null };
    for (const resolve of this.waiting) resolve(answer);
    this.waiting = [];
  }
}
