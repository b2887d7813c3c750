/** The doctor's promises about Starling, on simulated machines. */
import { test } from 'node:test';
import { extent } from '../../../../src/common/base/extent.conformance.ts';
import { password, Site } from '../site.ts';
import type { Hosts } from './deployment.ts';
import { runTrial, seeds } from './trial.ts';

const waitUsMax = 180_000_000;
/** A wrong bus port or a network partition breaks a link just before the report. */
const brokenLinkSeeds = [97_950_931, 1_762_092, 5213, 6446, 8426];
/** The disk of a Sentinel is full. */
const fullDiskSeeds = [6048, 6053];
/** A Raft follower has `min-replicas-to-write`. */
const refusingLeaderSeeds = [384_574_214];
const knownSeeds = [...brokenLinkSeeds, ...fullDiskSeeds, ...refusingLeaderSeeds];

for (const seed of new Set([...seeds(extent(10, 200)), ...knownSeeds])) {
  test(`the doctor makes no false promise with seed ${seed}`, async (t) => {
    t.diagnostic(await runTrial(simulatedHosts(), seed));
  });
}

function simulatedHosts(): Hosts {
  let site: Site;
  return {
    address: async (machine, isSentinel) => `10.0.0.${machine}:${isSentinel ? 26_379 : 6379}`,
    closedPort: async () => 7000,
    async start(members) {
      const machines = [...new Set(members.map(({ machine }) => machine))];
      site = new Site(
        ...machines.map((n) =>
          members.filter(({ machine }) => machine === n).map(({ config }) => config),
        ),
      );
      site.replyMsMax = 5000;
    },
    transport(user) {
      site.login = [user, password];
      return site.transport();
    },
    kill: async (machine) => site.machine(machine).stop(),
    freeze: (machine) => site.machine(machine).pause(),
    restart: async (machine) => site.restart(machine),
    breakDisk(machine) {
      site.machine(machine).disk.quotaBytes = 0;
    },
    partition(one, other) {
      site.world.wire.cut(site.machine(one), site.machine(other));
      site.world.wire.cut(site.machine(other), site.machine(one));
    },
    async eventually(holds) {
      const endUs = site.world.nowUs + waitUsMax;
      for (; site.world.nowUs < endUs; site.world.advance(2000)) if (await holds()) return true;
      return false;
    },
  };
}
