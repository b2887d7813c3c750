/** Every kind of deployment under lasting conditions. Each profile is one script. */
import { Prng } from '../../../common/base/prng.ts';
import type { Topology } from '../harness/topology.ts';
import { drawConditions } from './conditions.ts';
import { raftScripts } from './raft-scripts.ts';
import { replicationScripts } from './replication-scripts.ts';
import { type ConditionsScenario, ConditionsStage, type Script } from './stage.ts';

const scripts: Readonly<Record<string, Script>> = { ...raftScripts, ...replicationScripts };
const profiles = Object.keys(scripts);

export const lastingConditions: Topology<ConditionsScenario> = {
  profiles,
  draw(seed, profile = profiles[seed % profiles.length]) {
    const random = new Prng(seed);
    const conditions = drawConditions(random);
    return { seed, profile, conditions, isLarge: random.chance(0.5), steps: [], troubleMs: 0 };
  },
  stage: (scenario) => new ConditionsStage(scenario, scripts[scenario.profile]),
};
