/**
 * The injectable network interface. A duplex is a TCP socket, a TLS socket or an in-memory connection.
 *
 * Buffers are not copied. A chunk passed to `onData` is valid only during that call. Bytes passed to `write` are sent in
 * order, and the last `pendingBytes` of them must not be changed yet.
 */

/** Receives the events of a duplex. No method is called from inside `write`. */
export interface DuplexHandler {
  /** `chunk` is valid only during the call. */
  onData(chunk: Uint8Array): void;
  /** Called when writing can resume, after `write` returned false. */
  onDrain(): void;
  /** The other end will send nothing more. */
  onEnd(): void;
  /** The last event: both directions are closed. `error` is undefined after a clean close. */
  onClose(error: Error | undefined): void;
}

export interface Duplex {
  /** Sets the handler and starts to deliver events. Call it once. */
  attach(handler: DuplexHandler): void;
  /** Sends bytes. If it returns false, wait for `onDrain` before the next call. Does nothing after `end` or `destroy`. */
  write(bytes: Uint8Array): boolean;
  /** The number of bytes passed to `write` whose memory is still in use. */
  readonly pendingBytes: number;
  /** Sends the bytes already written, then ends this direction. */
  end(): void;
  /** Closes both directions at once. Unsent bytes are lost. */
  destroy(): void;
  /** Stops reading. One more chunk may still be delivered. */
  pause(): void;
  resume(): void;
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Opens connections. A duplex may be written to before it is connected. A failure to connect is reported by `onClose`. */
export interface Network {
  connect(address: Address, onConnected: () => void): Duplex;
  /**
   * Accepts connections until the listener is closed. `onReady` gets the bound address, or the error if binding failed.
   */
  listen(
    address: Address,
    onConnection: (duplex: Duplex, remoteAddress: string) => void,
    onReady: (bound: Address | Error) => void,
  ): Listener;
}

export interface Listener {
  /** Accepts no more connections. Existing ones stay open. */
  close(): void;
}

/** `host:port`, with brackets around an IPv6 host. */
export function formatAddress({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
