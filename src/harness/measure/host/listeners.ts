/** Lists listening TCP sockets. Source: kernel Documentation/networking/proc_net_tcp.rst. */
import type { Tree } from './tree.ts';

export interface Listener {
  /** The address in URL form, such as `127.0.0.1` or `[::]`. */
  readonly host: string;
  readonly port: number;
  readonly uid: number;
  /** The link target of the socket's file descriptor, such as `socket:[12345]`. */
  readonly socket: string;
}

const LISTEN = '0A';

/** Returns all listeners in the network namespace of `pid`. Any user can read them. */
export function readListeners(tree: Tree, pid: number | 'self'): Listener[] {
  const lines = ['tcp', 'tcp6'].flatMap((file) => (tree.text(`/proc/${pid}/net/${file}`) ?? '').split('\n'));
  return lines.flatMap((line) => {
    const [, local = '', , state, , , , uid, , inode] = line.trim().split(/\s+/);
    if (state !== LISTEN) return [];
    const [address = '', port = ''] = local.split(':');
    return [{ host: decodeAddress(address), port: parseInt(port, 16), uid: Number(uid), socket: `socket:[${inode}]` }];
  });
}

/** The kernel prints addresses as 32-bit words in host byte order. */
function decodeAddress(hex: string): string {
  const words = Uint32Array.from(hex.match(/.{8}/g) ?? [], (word) => parseInt(word, 16));
  const bytes = Buffer.from(words.buffer);
  if (bytes.length === 4) return bytes.join('.');
  return new URL(`http://[${bytes.toString('hex').match(/.{4}/g)!.join(':')}]`).hostname;
}

/** Returns the listeners that could accept a connection to a local URL. */
export function listenersAt(listeners: readonly Listener[], { hostname, port, protocol }: URL): Listener[] {
  const named = hostname === 'localhost' ? ['127.0.0.1', '[::1]'] : [hostname];
  const hosts = [...named, '[::]', ...(hostname.startsWith('[') ? [] : ['0.0.0.0'])];
  const wanted = Number(port) || (protocol === 'https:' ? 443 : 80);
  return listeners.filter((listener) => listener.port === wanted && hosts.includes(listener.host));
}

/** Returns false if there is no evidence either way. */
export function isInOtherNetwork(tree: Tree, pid: number): boolean {
  const namespace = tree.link(`/proc/${pid}/ns/net`);
  if (namespace !== undefined) return namespace !== tree.link('/proc/self/ns/net');
  // The namespace of another user's process is unreadable, but each socket belongs to exactly one namespace.
  const ownSockets = new Set(readListeners(tree, 'self').map(({ socket }) => socket));
  const processListeners = readListeners(tree, pid);
  return processListeners.length > 0 && !processListeners.some(({ socket }) => ownSockets.has(socket));
}
