/** Upgrades a Raft group and a cluster from the last two releases, and takes them back. */
import { testClusterFrom, testGroupFrom } from './raft-releases.ts';

for (const version of ['0.7.0', '0.6.0'] as const) {
  testGroupFrom(version);
  testClusterFrom(version);
}
