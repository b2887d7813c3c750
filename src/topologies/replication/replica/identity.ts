/**
 * Collects the credentials, address and node IDs that a replica sends to its primary in the
 * handshake.
 */

import type { ReplicationHost } from '../host.ts';
import type { HandshakePlan } from './handshake.ts';

type Identity = Pick<HandshakePlan, 'user' | 'password' | 'port' | 'address' | 'nodeIds'>;

export function identityOf(
  server: Pick<ReplicationHost, 'cluster' | 'config' | 'ownPort'>,
): Identity {
  const { cluster, config, ownPort } = server;
  const myself = cluster?.cluster.myself;
  return {
    user: config.text('masteruser'),
    password: config.text('masterauth'),
    port: config.integer('replica-announce-port') || ownPort,
    address: config.text('replica-announce-ip'),
    nodeIds: myself?.primary && { own: myself.id, primary: myself.primary.id },
  };
}
