/** Each topology of the simulator, by its command-line option. The first is the default. */
import { cluster } from './cluster/stage.ts';
import { lastingConditions } from './conditions/topology.ts';
import type { Topology } from './harness/topology.ts';
import { maintenance } from './maintenance/stage.ts';
import { operations } from './operations/stage.ts';
import { raftGroup } from './raft/stage.ts';
import { replication } from './replication/stage.ts';
import { sentinels } from './sentinel/stage.ts';
import { shards } from './shards/stage.ts';
import { single } from './single.ts';

export const topologies = Object.entries<Topology>({
  '--replication': replication,
  '--sentinels': sentinels,
  '--cluster': cluster,
  '--raft': raftGroup,
  '--shards': shards,
  '--single': single,
  '--conditions': lastingConditions,
  '--maintenance': maintenance,
  '--operations': operations,
});
