/**
 * A connection that is silent at first is accepted as a client. It is a member's after all if its
 * greeting was only delayed, by a lost packet or a stalled process. Its session, which has run
 * nothing, is then closed, and its socket goes to the transport.
 */

import type { InputRoute, RoutedConnection } from '../../../database/engine/clients/input-route.ts';
import { isGreeting } from '../transport/handshake.ts';
import type { ClientsHost } from './host.ts';

/** Returns the route of a new client, which `route` replaces when the first bytes arrive. */
export function firstRoute(
  raft: ClientsHost,
  connection: RoutedConnection,
  route: InputRoute,
): InputRoute {
  const reclassify = (): void => {
    const { isLocal, link, session } = connection;
    if (session.isClosing) return;
    link.handler.closed('');
    link.giveShortReads?.((_token, bytes, start, end) => {
      link.handler.received(bytes.subarray(start), end - start);
    }, 0);
    raft.transport.peers.accept(link, isLocal);
  };
  return {
    isDirect: false,
    isAway: false,
    takes(bytes, start, end) {
      connection.route = route;
      if (!isGreeting(bytes, start, end)) return route.takes(bytes, start, end);
      raft.host.platform.clock.soon(reclassify);
      return true;
    },
    finished: () => route.finished(),
    resumed: () => route.resumed(),
  };
}
