/** Makes a Raft member with `cluster-enabled` the member of a shard. */

import { noCarrier } from '../engine/no-carrier.ts';
import type { Raft } from '../raft/raft.ts';
import type { ShardHost } from '../shards/host.ts';
import { Shard } from '../shards/shard.ts';
import { aclFileOf, readUsers } from './acl-file.ts';
import { clientViewOf } from './cluster/client-view.ts';
import { releaseSlots } from './cluster/slot-data.ts';
import { cleanSlots } from './cluster/slot-migration/slot-cleaner.ts';
import { SlotCopy } from './cluster/slot-migration/slot-copy.ts';
import { SlotIntake } from './cluster/slot-migration/slot-intake.ts';
import type { Server } from './server.ts';

export function openShard(server: Server, raft: Raft): void {
  const { clients, config, engine, log, platform, replication, runId, scripting } = server;
  const host: ShardHost = {
    ...{ clients, config, engine, log, platform, replication, runId, scripting },
    event: (work) => server.event(work),
    randomId: () => server.randomId(),
    viewOf: (session) => clientViewOf(server, session),
    aclFileOf: (session) => aclFileOf(server, session),
    readUsers: (file) => readUsers(server, file),
    copySlots: (slots, listener) => new SlotCopy(server, slots, listener),
    receiveSlots: () => new SlotIntake(server, noCarrier),
    cleanSlots: (cleaning) => cleanSlots(server, cleaning),
    releaseSlots: (slots) => releaseSlots(engine, slots),
  };
  server.shard = new Shard(host, raft);
  raft.sharding = server.shard;
}
