/** Runs in the guest: `node workload.mjs NAME MAXMEMORY` sends a workload to port 6379. */
import { runWorkload } from '../../bench/peak-memory/traffic.ts';
import { workloadOf } from '../../bench/peak-memory/workloads.ts';

const [name, maxmemory] = process.argv.slice(2);
// The emulated CPU is about 20 times slower, so this keeps the ratio of jobs to writes.
await runWorkload({ ...workloadOf(name), jobPauseMs: 20_000 }, 6379, Number(maxmemory));
