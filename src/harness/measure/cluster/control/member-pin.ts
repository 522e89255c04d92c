/** Reaches one member through a load balancer, which picks a member for each new connection. */
import { OperationError } from '../../../../common/base/errors.ts';

/** A random balancer misses one of three members this many times in a row with a probability of 1 in 17,000. */
const MAX_CONNECTIONS = 24;
/** A member that was not found is probably down. Each further search for it would cost the others as many handshakes. */
const MAX_CONNECTIONS_AFTER_MISS = 4;

export interface PinnedRequest<Response> {
  /** Returns a function that closes the connection that `send` will use. */
  readonly connect: () => () => void;
  /** Must be safe to repeat. */
  readonly send: () => Promise<Response>;
  readonly idOf: (response: Response) => string | undefined;
  /** Whether the error is from a connection to a member that is down. */
  readonly isDropped: (error: unknown) => boolean;
}

export class MemberPin {
  readonly #memberId: string;
  #maxConnections = MAX_CONNECTIONS;

  constructor(memberId: string) {
    this.#memberId = memberId;
  }

  /** Resolves with this member's response, and keeps the connection to it open. */
  async ask<Response>({ connect, send, idOf, isDropped }: PinnedRequest<Response>): Promise<Response> {
    for (let connections = 0; connections < this.#maxConnections; connections++) {
      const close = connect();
      try {
        const response = await send();
        if (idOf(response) === this.#memberId) {
          this.#maxConnections = MAX_CONNECTIONS;
          return response;
        }
      } catch (error) {
        if (!isDropped(error)) throw error;
      }
      close();
    }
    this.#maxConnections = MAX_CONNECTIONS_AFTER_MISS;
    throw new OperationError('no connection through the load balancer reached this member');
  }
}
