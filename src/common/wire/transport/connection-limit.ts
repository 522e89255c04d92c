/**
 * Limits the open connections of a process. Otherwise a client could exhaust the file descriptors just by connecting,
 * and the process could no longer open its own files.
 */
import type { Socket } from 'node:net';

/** A connection counter that several `ConnectionLimit`s can share. */
export interface OpenConnections {
  count: number;
}

export class ConnectionLimit {
  readonly #maxOpen: number;
  readonly #open: OpenConnections;
  readonly #onFull: () => void;
  #isFull = false;

  /**
   * `onFull` is called when the limit first rejects a connection, and not again until half of the open connections have
   * closed.
   */
  constructor(maxOpen: number, open: OpenConnections, onFull: () => void) {
    this.#maxOpen = maxOpen;
    this.#open = open;
    this.#onFull = onFull;
  }

  /** Returns true if the connection is accepted. Closes it and returns false if the limit has been reached. */
  admit(socket: Socket): boolean {
    if (this.#open.count >= this.#maxOpen) {
      socket.destroy();
      if (!this.#isFull) this.#onFull();
      this.#isFull = true;
      return false;
    }
    this.#open.count++;
    socket.once('close', () => {
      this.#open.count--;
      if (this.#open.count <= this.#maxOpen / 2) this.#isFull = false;
    });
    return true;
  }
}
