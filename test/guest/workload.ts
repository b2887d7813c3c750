/** Runs in the guest: `node workload.mjs NAME MAXMEMORY` sends a workload to port 6379. */
import { runWorkload } from '../../bench/peak-memory/traffic.ts';
import { workloadOf } from '../../bench/peak-memory/workloads.ts';

const [name, maxmemory] = process.argv.slice(2);
await runWorkload(workloadOf(name), 6379, Number(maxmemory));
