/**
 * Collects the credentials, address and node IDs that a replica sends to its primary in the
 * handshake.
 */
import type { HandshakePlan } from '../../replication/handshake.ts';
import { ownPort } from '../clients/tls.ts';
import type { Server } from '../server.ts';

type Identity = Pick<HandshakePlan, 'user' | 'password' | 'port' | 'address' | 'nodeIds'>;

export function identityOf({ cluster, config }: Server): Identity {
  const myself = cluster?.cluster.myself;
  return {
    user: config.text('masteruser'),
    password: config.text('masterauth'),
    port: config.integer('replica-announce-port') || ownPort(config),
    address: config.text('replica-announce-ip'),
    nodeIds: myself?.primary && { own: myself.id, primary: myself.primary.id },
  };
}
