/** Helpers for untrusted HTTP requests: parsing the request target, and responding if the listener throws. */
import type { IncomingMessage, RequestListener } from 'node:http';

/** Gets an error that a listener has thrown, and the target of the request. */
export type RequestFailureListener = (error: unknown, target: string) => void;

export interface RequestTarget {
  readonly path: string;
  readonly query: URLSearchParams;
}

/**
 * The path and the query of a request. `new URL` cannot be used for this, because it throws for targets such as `//` and
 * `http://[`, and Node's HTTP server accepts them.
 */
export function requestTarget({ url = '/' }: IncomingMessage): RequestTarget {
  const target = url.replace(/^[a-z][a-z0-9+.-]*:\/\/[^/?]*/i, '');
  const queryAt = target.indexOf('?');
  if (queryAt < 0) return { path: target || '/', query: new URLSearchParams() };
  return { path: target.slice(0, queryAt) || '/', query: new URLSearchParams(target.slice(queryAt + 1)) };
}

/** Wraps a request listener so that an exception fails the request instead of crashing the process. */
export function guardListener(listener: RequestListener, onFailure: RequestFailureListener): RequestListener {
  return (request, response) => {
    try {
      listener(request, response);
    } catch (error) {
      onFailure(error, request.url ?? '');
      if (response.headersSent) response.destroy();
      else response.writeHead(500, { 'Content-Type': 'text/plain; charset=utf-8' }).end('Internal Server Error\n');
    }
  };
}
