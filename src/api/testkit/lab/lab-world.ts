/** Implements `Lab`, the test's interface to its simulated run. */

import type { Prng } from '../../../common/base/prng.ts';
import { checkOptions, type OptionTable } from '../../../host/options/check.ts';
import { clusterGroup } from '../groups/cluster.ts';
import type { Group } from '../groups/group.ts';
import type { GroupHost } from '../groups/group-host.ts';
import { raftTopology } from '../groups/raft-cluster.ts';
import { replicaGroup } from '../groups/replicas.ts';
import { sentinelGroup } from '../groups/sentinel-group.ts';
import type {
  RunningGroup,
  StartRaftOptions,
  StartReplicasOptions,
  StartServerOptions,
  WithNumericStrings,
} from '../index.ts';
import {
  clusterOptions,
  raftOptions,
  replicasOptions,
  sentinelOptions,
  serverOptions,
} from '../option-tables.ts';
import { type FaultPlan, Faults } from './faults.ts';
import { SimGroupHost } from './group-host.ts';
import type { Lab, LabRandom } from './index.ts';
import type { Run } from './run.ts';
import type { SimServer } from './server.ts';

export class LabWorld implements Lab {
  readonly random: LabRandom;
  readonly faults: Faults;
  readonly #run: Run;
  #spawned = 0;

  constructor(run: Run, plan: FaultPlan) {
    this.#run = run;
    this.faults = new Faults(run, plan);
    this.random = randomOf(run.world.forkRandom());
  }

  readonly startServer = async (
    given: WithNumericStrings<StartServerOptions> = {},
  ): Promise<SimServer> => {
    const options = check(serverOptions, given);
    const { nodes } = await this.#start(replicaGroup, { ...options, replicas: 0 });
    return nodes[0] as SimServer;
  };

  readonly startReplicas: Lab['startReplicas'] = async (options = {}) => {
    return this.#start(replicaGroup, check(replicasOptions, options));
  };

  readonly startSentinel: Lab['startSentinel'] = async (options = {}) => {
    return this.#start(sentinelGroup, check(sentinelOptions, options));
  };

  readonly startRaft = (async (options: StartRaftOptions = {}): Promise<RunningGroup> => {
    return this.#start(raftTopology, check(raftOptions, options));
  }) as Lab['startRaft'];

  readonly startCluster: Lab['startCluster'] = async (options = {}) => {
    return this.#start(clusterGroup, check(clusterOptions, options));
  };

  async #start<Options extends StartReplicasOptions, Started extends Group>(
    topology: (host: GroupHost, options: Options) => Promise<Started>,
    options: Options,
  ): Promise<Started> {
    const host = new SimGroupHost(this.#run, options, this.startServer);
    const group = await topology(host, options);
    await group.becomeReady();
    for (const node of host.servers) node.onCommand((command) => this.faults.executed(command));
    this.faults.begin(host.members, group.failoverMs);
    return group;
  }

  readonly spawn: Lab['spawn'] = (work, name) => {
    return this.#run.addProgram(name ?? `program-${++this.#spawned}`).run(work);
  };

  readonly note = (text: string): void => this.#run.journal?.record(`“${text}”`);

  readonly stopFaults = (): void => this.faults.stop();
}

/** Options that cannot be enabled in a simulation. */
const realOptions = ['thread', 'console', 'rest'];

function check<Options>(table: OptionTable<Options>, options: object): Options {
  const checked = checkOptions(table, options);
  const wrong = realOptions.find((name) => Reflect.get(options, name) === true);
  if (wrong !== undefined) throw new TypeError(`${wrong} is not supported in a simulation`);
  return checked;
}

export function randomOf(prng: Prng): LabRandom {
  return {
    below: (limit) => prng.below(limit),
    chance: (probability) => prng.chance(probability),
    pick: (items) => items[prng.below(items.length)],
  };
}
