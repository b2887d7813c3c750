/** `localhost` can resolve to `::1`, so the listeners of `starling-lab run` accept that too. */
import { type AddressInfo, createServer, type Server } from 'node:net';

/** The value of `bind`. The dash lets a server start on a host that lacks the address. */
export const bothLoopbacks = ['127.0.0.1', '-::1'] as const;

/** Gives a listening server the connections to its port on `::1`, if that address is available. */
export async function alsoOnIpv6(server: Server): Promise<void> {
  const twin = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    server.emit('connection', socket);
  });
  twin.maxConnections = server.maxConnections;
  await new Promise((resolve) => {
    twin
      .on('error', resolve)
      .listen((server.address() as AddressInfo).port, '::1', () => resolve(undefined));
  });
  twin.unref();
  server.once('close', () => twin.close());
}
