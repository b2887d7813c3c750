/**
 * The doctor's promises about real processes: Redis 8.8, or the program in STARLING_DOCTOR_SERVER.
 * Most of a case is waiting, so several run at once.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { socketTransport } from '../../src/tools/doctor/transport.ts';
import type { Hosts } from '../system/inspection/promises/deployment.ts';
import { runTrial, seeds } from '../system/inspection/promises/trial.ts';
import { configFile, password } from '../system/inspection/site.ts';
import { freePort } from '../system/ports.ts';
import { Program, scratchDirectory } from '../system/program.ts';
import { until } from '../until.ts';
import { redisLatest, skipWithoutLatest } from './redis-latest.ts';

const peer = process.env.STARLING_DOCTOR_SERVER ?? redisLatest;

describe('the doctor makes no false promise', { concurrency: 12, skip: skipWithoutLatest }, () => {
  for (const seed of seeds(12)) {
    test(`with seed ${seed}`, async (t) => t.diagnostic(await runTrial(processes(t), seed)));
  }
});

function processes(t: TestContext): Hosts {
  const machines: { args: string[]; directory: string; program?: Program }[] = [];
  const kill = async (machine: number): Promise<void> => {
    machines[machine].program?.signal('SIGKILL');
    await machines[machine].program?.end();
  };
  const restart = async (machine: number): Promise<void> => {
    await kill(machine);
    const { args, directory } = machines[machine];
    const program = new Program(t, args, { directory, peer });
    machines[machine].program = program;
    // After a change, a server may be unable to start. The trial notices that itself.
    await program
      .line(args.includes('--sentinel') ? 'Sentinel ID' : 'Ready to accept')
      .catch(() => kill(machine));
  };
  return {
    address: async () => `127.0.0.1:${await freePort()}`,
    closedPort: freePort,
    async start(members) {
      for (const { address, config, isSentinel, machine } of members) {
        const directory = scratchDirectory(t);
        const text = configFile(`${config} bind 127.0.0.1; port ${address.split(':')[1]}`);
        writeFileSync(join(directory, 'node.conf'), text);
        machines[machine] = {
          args: ['node.conf', ...(isSentinel ? ['--sentinel'] : [])],
          directory,
        };
        await restart(machine);
      }
    },
    transport: (user) => socketTransport({ user, password }),
    kill,
    restart,
    freeze: (machine) => machines[machine].program?.signal('SIGSTOP'),
    breakDisk(machine) {
      const path = join(machines[machine].directory, 'dump.rdb');
      rmSync(path, { force: true, recursive: true });
      mkdirSync(path);
      // A Redis replica that cannot save exits on purpose at the next write.
      void machines[machine].program?.end().catch(() => {});
    },
    eventually: (holds) => until(holds).catch(() => false),
  };
}
