/**
 * Measures the throughput of several workloads on the same Redis server and Starling server. If a
 * measurement fails, for example because a server crashed, both servers are restarted for the next
 * workload.
 */
import type { Attempt } from './attempt.ts';
import { type BenchOptions, isWanted } from './options.ts';
import type { RowResult } from './report.ts';
import { type Server, type ServerOptions, startBoth, stopBoth } from './server.ts';
import type { Pair } from './statistics.ts';
import { measureThroughput } from './throughput.ts';
import { shareOf, type Workload } from './workloads.ts';

export async function measureRates(
  options: BenchOptions,
  workloads: readonly Workload[],
  attempt: Attempt,
  serverOptions: ServerOptions = {},
): Promise<RowResult[]> {
  const rows = workloads
    .filter((row) => isWanted(options.rows, row.name, row.pipeline))
    .map((row) => ({
      ...row,
      client: options.client ?? row.client,
      requests: shareOf(row.requests, options.requestShare),
    }));
  const results: RowResult[] = [];
  let servers: Pair<Server> | undefined;
  for (const row of rows) {
    const result = await attempt(`${row.name}, P=${row.pipeline}`, async () => {
      servers ??= await startBoth(serverOptions);
      return { is: 'rate', row, pairs: await measureThroughput(servers, row, options.pairs) };
    });
    results.push(result);
    if (result.is === 'failed' && servers !== undefined) {
      await stopBoth(servers);
      servers = undefined;
    }
  }
  if (servers !== undefined) await stopBoth(servers);
  return results;
}
