/** The load client on @grpc/grpc-js, to cross-check the lean client with the standard library. */
import { Client, connectivityState, Metadata, type ServiceError } from '@grpc/grpc-js';
import { GrpcCode, METHODS } from '../../../../common/api/index.ts';
import { errorMessage } from '../../../../common/base/errors.ts';
import { createChannelSecurity } from '../../cluster/control/grpc-tls.ts';
import type { LoadRequest } from '../../../workload/index.ts';
import { codecs } from '../../../../common/wire/messages/index.ts';
import { parseAddress } from './lean.ts';
import { NO_REPLY, RequestMessage, dispatchWatchResponse, decodeReply, loadError } from './messages.ts';
import { PREFIX_BYTES, RangeSkimmer } from './range-skimmer.ts';
import type { LoadClient, LoadClientOptions, LoadCaller, LoadError } from './types.ts';

const raw = (bytes: Buffer): Buffer => bytes;

/** Opens `options.connections` channels, each with its own connection. */
export function grpcJsLoadClient(options: LoadClientOptions): LoadClient {
  const clients = Array.from({ length: options.connections }, (_, i) => {
    const endpoint = options.endpoints[i % options.endpoints.length]!;
    const security = createChannelSecurity(options.tls, parseAddress(endpoint).host);
    return new Client(endpoint, security.credentials, {
      ...security.options,
      // By default, channels to the same address share a connection.
      'grpc.use_local_subchannel_pool': 1,
      'grpc.max_receive_message_length': -1,
    });
  });
  /** Returns the channel with this number, or a ready one if it is down. Idle and connecting channels keep their calls. */
  const pickClient = (number: number): Client => {
    const own = clients[number % clients.length]!;
    if (stateOf(own) !== connectivityState.TRANSIENT_FAILURE) return own;
    return clients.find((client) => stateOf(client) === connectivityState.READY) ?? own;
  };
  const metadata = new Metadata();
  if (options.token !== undefined) metadata.set('token', options.token);

  const keepAlive = (request: LoadRequest, connection: number, caller: LoadCaller): void => {
    const stream = pickClient(connection).makeBidiStreamRequest(METHODS[request.method].path, raw, raw, metadata, {
      deadline: Date.now() + options.timeoutMs,
    });
    let answered = false;
    stream.on('data', (response: Buffer) => {
      answered = true;
      caller.answered(undefined, decodeReply(request.method, response));
      stream.end();
    });
    stream.on('error', (error: ServiceError) => {
      if (!answered) caller.answered(loadError(error.code, error.details), NO_REPLY);
    });
    stream.write(encode(request));
  };

  const streamRange = (request: LoadRequest, connection: number, caller: LoadCaller): void => {
    const stream = pickClient(connection).makeServerStreamRequest(
      METHODS.rangeStream.path,
      raw,
      raw,
      encode(request),
      metadata,
      {
        deadline: Date.now() + options.timeoutMs,
      },
    );
    const skimmer = new RangeSkimmer('RangeStream');
    const prefix = Buffer.alloc(PREFIX_BYTES);
    let isOpen = true;
    const end = (error?: LoadError): void => {
      if (isOpen) caller.answered(error, skimmer.reply);
      isOpen = false;
    };
    stream.on('data', (message: Buffer) => {
      try {
        prefix.writeUInt32BE(message.length, 1);
        skimmer.push(prefix);
        skimmer.push(message);
      } catch (error) {
        end(loadError(GrpcCode.INTERNAL, `cannot decode the response: ${errorMessage(error)}`));
        stream.cancel();
      }
    });
    stream.on('error', (error: ServiceError) => end(loadError(error.code, error.details)));
    stream.on('end', () =>
      end(skimmer.isComplete ? undefined : loadError(GrpcCode.INTERNAL, 'the stream ended before its last chunk')),
    );
  };

  return {
    call: (request, connection, _nowMs, caller) => {
      if (request.method === 'leaseKeepAlive') {
        keepAlive(request, connection, caller);
        return;
      }
      if (request.method === 'range' && request.isStreamed) {
        streamRange(request, connection, caller);
        return;
      }
      pickClient(connection).makeUnaryRequest(
        METHODS[request.method].path,
        raw,
        raw,
        encode(request),
        metadata,
        { deadline: Date.now() + options.timeoutMs },
        (error, response) => {
          if (error === null && response !== undefined)
            caller.answered(undefined, decodeReply(request.method, response));
          else caller.answered(loadError(error?.code ?? 2, error?.details ?? 'no response'), NO_REPLY);
        },
      );
    },
    watch: (createRequest, connection, handlers) => {
      const stream = pickClient(connection).makeBidiStreamRequest(
        METHODS.watch.path,
        raw,
        raw,
        watchMetadata(metadata),
      );
      let closed = false;
      stream.on('data', (response: Buffer) => {
        if (!closed && !dispatchWatchResponse(response, handlers)) closed = true;
      });
      stream.on('error', (error: ServiceError) => {
        if (!closed) handlers.onEnd(error.details, 'disconnected');
        closed = true;
      });
      stream.write(codecs.WatchRequest.encode({ createRequest }));
      return {
        requestProgress: () => void stream.write(codecs.WatchRequest.encode({ progressRequest: {} })),
        pause: () => void stream.pause(),
        resume: () => void stream.resume(),
        close: () => {
          closed = true;
          stream.cancel();
        },
      };
    },
    close: () => clients.forEach((client) => client.close()),
  };
}

function stateOf(client: Client): connectivityState {
  return client.getChannel().getConnectivityState(false);
}

function encode(request: LoadRequest): Buffer {
  const { size, write } = new RequestMessage().of(request);
  const bytes = Buffer.allocUnsafe(size);
  write(bytes, 0);
  return bytes;
}

/** kube-apiserver sets this header on its watches. */
function watchMetadata(metadata: Metadata): Metadata {
  const own = metadata.clone();
  own.set('hasleader', 'true');
  return own;
}
