/** Finds out which of the nodes' addresses a client should be given. */

import { addressBytes } from '../../common/base/ip-address.ts';
import type { Session } from '../../database/engine/session.ts';
import type { ClientView, EndpointType } from '../../topologies/cluster/topology.ts';
import { addressFor } from '../../topologies/cluster/views.ts';
import type { Server } from '../server.ts';

export function clientViewOf({ clients, config, engine }: Server, asker: Session): ClientView {
  // A script's commands run in a session that has no connection.
  const session = asker.isScript ? (engine.running ?? asker) : asker;
  const { remoteAddress } = session.carrier;
  const isTls = clients.connectionOf(session)?.isTls ?? false;
  const host = remoteAddress.slice(0, remoteAddress.lastIndexOf(':')).replace(/^\[|\]$/g, '');
  const client = addressBytes(host);
  return {
    prefers: config.enumeration('cluster-preferred-endpoint-type') as EndpointType,
    isTls,
    addressOf: ({ address, views }) => addressFor(client, address, views, isTls),
  };
}
