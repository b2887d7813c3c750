/**
 * Reserves the port of a stopped server, so that the system does not assign it to another socket.
 *
 * (1) The port is held by one end of a connection. Every system then refuses clients, whereas macOS
 *     leaves them waiting if a socket is only bound.
 * (2) The caller releases the port before it listens on it again.
 */
import { onWindows } from '../working-directory.ts';
import { findParts, type HandleAddress } from './socket-internals.ts';

/**
 * Returns a function that releases the port. Does nothing without Node's internal socket API, or on
 * Windows, where libuv binds without SO_REUSEADDR.
 */
export function holdPort(host: string, port: number): () => void {
  const parts = findParts();
  if (parts === undefined || onWindows) return () => {};
  const [bind, connect] = host.includes(':')
    ? (['bind6', 'connect6'] as const)
    : (['bind', 'connect'] as const);
  const holder = new parts.Tcp(parts.socketKind);
  const listener = new parts.Tcp(parts.socketKind);
  // The listener gives way to the connection's other end.
  let other: Pick<typeof holder, 'close' | 'unref'> = listener;
  listener.onconnection = (_error, accepted) => {
    if (accepted === undefined) return;
    other.close(() => {});
    other = accepted;
    other.unref();
  };
  holder.unref();
  listener.unref();
  const release = (): void => {
    other.close(() => {});
    holder.close(() => {});
  };
  const address: HandleAddress = {};
  const request = new parts.ConnectRequest();
  request.oncomplete = () => {};
  const error =
    holder[bind](host, port, 0) ||
    listener[bind](host, 0, 0) ||
    listener.listen(1) ||
    listener.getsockname?.(address) ||
    holder[connect](request, host, address.port ?? 0);
  if (error === 0) return release;
  release();
  return () => {};
}
