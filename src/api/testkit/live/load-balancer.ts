/**
 * The single address of an in-process Raft group: a plain TCP proxy on the loopback interface. A
 * connection stays with its member, and closes when the member closes it.
 */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { PortInUse } from '../../../host/ports.ts';
import type { Endpoint } from '../groups/group-host.ts';
import { alsoOnIpv6 } from './ipv6-loopback.ts';

/** Listens at `at`, and calls `choose` for each connection. Returns a function that stops it. */
export async function openLoadBalancer(
  at: Endpoint,
  choose: () => Endpoint,
  { hasIpv6, keepsProcess }: { readonly hasIpv6: boolean; readonly keepsProcess: boolean },
): Promise<() => void> {
  const how = { allowHalfOpen: true, noDelay: true };
  const sockets = new Set<Socket>();
  const relay = (from: Socket, to: Socket): void => {
    sockets.add(from);
    if (!keepsProcess) from.unref();
    from.pipe(to);
    from.on('error', () => to.destroy());
    from.on('close', () => {
      sockets.delete(from);
      to.destroySoon();
    });
  };
  const server = createServer(how, (client) => {
    const { host, port } = choose();
    const member = connect({ ...how, host, port });
    relay(client, member);
    relay(member, client);
  });
  if (!keepsProcess) server.unref();
  try {
    await once(server.listen(at.port, at.host), 'listening');
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new (code === 'EADDRINUSE' ? PortInUse : Error)(`the group could not start: ${message}`);
  }
  if (hasIpv6) await alsoOnIpv6(server);
  return () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
}
