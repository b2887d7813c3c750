/** Runs a lab test outside the simulator, with in-process nodes, real sockets and real time. */
import { randomInt } from 'node:crypto';
import { Prng } from '../../../common/base/prng.ts';
import type { RunningGroup, RunningServer, StartRaftOptions } from '../index.ts';
import { startCluster, startRaft, startReplicas, startSentinel, startServer } from '../index.ts';
import type { Lab, LabTest } from './index.ts';
import { randomOf } from './lab-world.ts';

const seedMax = 2 ** 32;

type Started = Pick<RunningServer | RunningGroup, 'close' | 'journal'>;

/**
 * Runs the test once and closes all nodes that it started. If the test fails, prints the nodes'
 * event logs.
 */
export async function runReal(test: LabTest): Promise<void> {
  const started: Started[] = [];
  const kept = async <One extends Started>(starting: Promise<One>): Promise<One> => {
    const one = await starting;
    started.push(one);
    return one;
  };
  const world: Lab = {
    startServer: (options) => kept(startServer(options)),
    startReplicas: (options) => kept(startReplicas(options)),
    startSentinel: (options) => kept(startSentinel(options)),
    startRaft: ((options?: StartRaftOptions): Promise<Started> =>
      kept(startRaft(options))) as Lab['startRaft'],
    startCluster: (options) => kept(startCluster(options)),
    spawn: (work) => work(),
    random: randomOf(new Prng(randomInt(seedMax))),
    note: (text) => console.log(text),
    stopFaults: () => {},
  };
  try {
    await test(world);
  } catch (error) {
    for (const one of started) world.note(one.journal());
    throw error;
  } finally {
    await Promise.all(started.map((one) => one.close()));
  }
}
