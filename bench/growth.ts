/**
 * Grows each dimension of the server's state by ten, such as its clients or a stream's groups, and
 * compares the CPU time of the related commands with that of Redis.
 *
 *   node bench/growth.ts [DIMENSION...]      regular expressions; by default, all dimensions
 *     --match REGEXP     only the probes that match, such as '^INFO'
 *     --quick            fewer runs, and a third of the connections
 *     --all              print every result, not only the findings
 *     --program FILE     measure this `starling-server.js` instead
 *
 * A finding is a cost that grows by more than twice Redis's factor, or a command that applications
 * repeat and that runs at less than half of Redis's speed. If Redis lacks the command, its factor
 * counts as 1. `growth/results.ts` lists the exceptions. The exit status is 1 if there are
 * findings.
 *
 * The dimensions share one process, so that its code is not optimized for one command.
 */
import { parseArgs } from 'node:util';
import { type Dimension, dimensions } from './growth/dimensions.ts';
import { type Cost, measure } from './growth/measure.ts';
import { faultsOf, type Result, resultsText } from './growth/results.ts';
import { State } from './growth/state.ts';
import { type Probe, probesOf } from './growth/subjects.ts';
import { usualPeers } from './harness/peers.ts';
import { exitOnSignals, moveToClientCore, Server } from './harness/server.ts';

const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
const { positionals: wanted, values: options } = parseArgs({
  options: { match: text, program: text, quick: flag, all: flag },
  allowPositionals: true,
});
const growth = 10;
const effort = options.quick ? 1 : 2;
/** A finding is measured again with this many times the effort, because it may be an outlier. */
const confirmation = 3;
/** V8 may need this many further warm-ups after a change of the workload. */
const retriesMax = 3;

function startServers(directives: readonly string[]): Promise<Server[]> {
  // With a limit, each write checks the used memory.
  const args = ['--maxmemory', '4gb', ...directives];
  const own = options.program === undefined ? {} : { program: [process.execPath, options.program] };
  return Promise.all([
    Server.start(options.program === undefined ? 'starling' : 'redis', { ...own, args }),
    Server.start('redis', { program: usualPeers.get('Redis') ?? [], args }),
  ]);
}

/** Measures the probes at one size. `earlier` holds the results at the smaller size, if any. */
async function measureSize(
  states: readonly State[],
  { dimension, probes }: { readonly dimension: string; readonly probes: readonly Probe[] },
  earlier: ReadonlyMap<string, Cost> | undefined,
): Promise<Map<string, Cost>> {
  const costs = new Map<string, Cost>();
  for (const probe of probes) {
    const isSuspect = (large: Cost): boolean => {
      const small = earlier?.get(large.name) ?? large;
      return faultsOf({ dimension, small, large }, [large]).length > 0;
    };
    let steps = await measure(states, probe, effort);
    for (let i = 0; i < retriesMax && steps.some(isSuspect); i++) {
      steps = await measure(states, probe, confirmation * effort);
    }
    for (const cost of steps) costs.set(cost.name, cost);
  }
  return costs;
}

async function measureDimension(dimension: Dimension, shared: Server[]): Promise<Result[]> {
  const pattern = new RegExp(options.match ?? '', 'i');
  const probes = probesOf(dimension).filter(({ steps }) => steps.some((one) => pattern.test(one)));
  if (probes.length === 0) return [];
  const smallSize = Math.ceil(dimension.size / (options.quick && dimension.client ? 3 : 1));
  const costs: Map<string, Cost>[] = [];
  for (const size of [smallSize, growth * smallSize]) {
    const { directive } = dimension;
    const servers = directive ? await startServers([`--${directive}`, `${size}`]) : shared;
    const states = await Promise.all(servers.map((one) => State.build(one, dimension, size)));
    costs.push(await measureSize(states, { dimension: dimension.name, probes }, costs[0]));
    await Promise.all(states.map((state) => state.clear()));
    if (directive) await Promise.all(servers.map((server) => server.stop()));
  }
  return [...costs[1].values()].flatMap((large) => {
    const small = costs[0].get(large.name);
    return small ? [{ dimension: `${dimension.name} (${smallSize})`, small, large }] : [];
  });
}

exitOnSignals();
moveToClientCore();
const shared = await startServers([]);
const results: Result[] = [];
for (const dimension of dimensions) {
  if (wanted.length > 0 && !wanted.some((one) => new RegExp(one).test(dimension.name))) continue;
  const found = await measureDimension(dimension, shared);
  const faulty = found.filter((result) => faultsOf(result).length > 0);
  console.error(`${dimension.name}: ${found.length} costs, ${faulty.length} findings`);
  const shown = options.all ? found : faulty;
  if (shown.length > 0) console.log(`${resultsText(shown)}\n`);
  results.push(...found);
}
if (results.length === 0) throw new Error('no probe matches');
const findings = results.filter((result) => faultsOf(result).length > 0).length;
console.log(`${results.length} costs, ${findings} findings`);
process.exit(findings > 0 ? 1 : 0);
