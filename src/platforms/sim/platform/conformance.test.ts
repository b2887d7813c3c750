/** The simulated platform conforms to the platform interfaces for any seed. */
import assert from 'node:assert/strict';
import { clockConformance } from '../../../common/platform/clock.conformance.ts';
import { diskConformance } from '../../../common/platform/disk.conformance.ts';
import { locksConformance } from '../../../common/platform/locks.conformance.ts';
import { networkConformance } from '../../../common/platform/network.conformance.ts';
import type { Connection, Network } from '../../../common/platform/network.ts';
import {
  type ConnectPeer,
  halfCloseConformance,
} from '../../../common/platform/network-half-close.conformance.ts';
import { randomConformance } from '../../../common/platform/random.conformance.ts';
import { threadsConformance } from '../../../common/platform/threads.conformance.ts';
import { success, type Trial } from '../../../common/platform/trial.conformance.ts';
import { snapshotConformance } from '../../../storage/memory/snapshot.conformance.ts';
import { SimConnection } from './connection.ts';
import { simTrial } from './trial.conformance.ts';

/** Returns a test fixture in which I/O threads serve all accepted TCP connections. */
function withThreads(seed: number): Trial {
  const trial = simTrial(seed);
  const { network } = trial.platform;
  network.startThreads?.(
    2,
    () => assert.fail('a thread ended'),
    () => {},
  );
  const threaded: Network = {
    ...network,
    listen: (at, accepted, done) =>
      network.listen('path' in at ? at : { ...at, forClients: true }, accepted, done),
  };
  return { ...trial, platform: { ...trial.platform, network: threaded } };
}

const connectPeer: ConnectPeer = async (trial, to, handler) => {
  const { network } = trial.platform;
  const peer = await success<Connection>(trial, (done) => network.connect(to, handler, done));
  assert.ok(peer instanceof SimConnection);
  return peer;
};

for (const seed of [1, 2, 3]) {
  clockConformance(`sim clock, seed ${seed}`, () => simTrial(seed));
  diskConformance(`sim disk, seed ${seed}`, () => simTrial(seed));
  locksConformance(`sim locks, seed ${seed}`, () => simTrial(seed));
  networkConformance(`sim network, seed ${seed}`, () => simTrial(seed));
  networkConformance(`sim network with I/O threads, seed ${seed}`, () => withThreads(seed));
  halfCloseConformance(`sim network, seed ${seed}`, () => simTrial(seed), connectPeer);
  halfCloseConformance(`sim I/O threads, seed ${seed}`, () => withThreads(seed), connectPeer);
  randomConformance(`sim random, seed ${seed}`, () => simTrial(seed));
  threadsConformance(`sim threads, seed ${seed}`, () => simTrial(seed));
  snapshotConformance(`sim threads, seed ${seed}`, () => simTrial(seed));
}
