/**
 * gRPC over HTTP/2 for client and server, over any byte duplex. It is fast enough for a server that is limited by its disk and
 * for a load generator that must not be the bottleneck.
 *
 * - `ConnectionLimits` limit the memory and work that a peer can cost. A protocol error ends the stream or the connection.
 * - Received messages are not copied, so they are valid only until the handler returns.
 * - Everything written in one turn of the event loop is sent by one write.
 *
 * Server: create a `GrpcServer`, add its methods with `unary` and `stream`, and open a port with `listen`.
 * Client: create a `ClientPool` and a `PreparedMethod` for each method, and call `unary` or `stream`. For hundreds of thousands
 * of calls, extend `UnaryClientCall` and start the calls on `connectionAt`.
 *
 * The path of a Put: `transport/sockets` → `http2/connection` → `http2/frame-reader` → `grpc/server` →
 * `grpc/server-call` → the handler → `grpc/server-call` → `grpc/grpc-stream` → `http2/flow-control` → `http2/output` →
 * `transport/sockets`.
 */
export type { Call, MessageWriter, PeerInfo, StreamCall, StreamHandler, UnaryCall, UnaryHandler } from './grpc/call.ts';
export { PreparedMethod, UnaryClientCall } from './grpc/client-call.ts';
export type {
  CallOptions,
  Cancellable,
  ClientStream,
  OutgoingMessage,
  StreamHandlers,
  UnaryDone,
} from './grpc/client-call.ts';
export type { ClientConnection } from './grpc/client-connection.ts';
export { ClientPool, type PoolOptions } from './grpc/client-pool.ts';
export { Metadata } from './grpc/metadata.ts';
export { GrpcServer, type CallObserver, type ServerOptions } from './grpc/server.ts';
export { GrpcError } from './grpc/status.ts';
export type { ConnectionLimits } from './http2/limits.ts';
export { memoryPair } from './transport/memory-duplex.ts';
export type { Port, PortOptions } from './transport/port.ts';
export { tcpNetwork } from './transport/sockets.ts';
export { tlsNetwork, type ClientTlsFiles, type RejectedConnection, type ServerTlsFiles } from './transport/tls.ts';
