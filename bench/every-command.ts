/**
 * Compares the CPU time of every command with that of Redis, at a small and a large size. Ranks the
 * calls by the time lost, and lists those that grow faster than their documented complexity.
 *
 *   node bench/every-command.ts [FAMILY...]
 *     --match REGEXP     only the inputs with a step that matches, such as '^XRANGE'
 *     --size N           the large size; 10,000 elements by default
 *     --effort N         multiplies the time for warming up and measuring
 *     --peer FILE        compare with this `starling-server.js` instead
 *
 * All inputs share one process, so that its code is not optimized for one command. Steps that the
 * peer refuses are left out.
 */
import { parseArgs } from 'node:util';
import { Client } from '../test/sweep/server.ts';
import { commandsOf } from '../test/sweep/template.ts';
import { callNumber, type Input, inputs } from './every-command/inputs.ts';
import { measure } from './every-command/measure.ts';
import { type Call, rankingText } from './every-command/ranking.ts';
import { Trial } from './every-command/trial.ts';
import { record, sized } from './figures/measurement.ts';
import { smallSuffix } from './figures/slowest.ts';
import { cpuMeasurement, startAll } from './harness/cpu-time.ts';
import { usualPeers } from './harness/peers.ts';
import { exitOnSignals, moveToClientCore } from './harness/server.ts';

const text = { type: 'string' } as const;
const { positionals: families, values: options } = parseArgs({
  options: { match: text, size: text, effort: text, peer: text },
  allowPositionals: true,
});
const smallSize = 10;
const largeSize = Number(options.size ?? sized(10_000, 100));
const effort = Number(options.effort ?? sized(1, 0));

exitOnSignals();
moveToClientCore();
const peers = new Map([...usualPeers].filter(([name]) => name === 'Redis'));
if (options.peer !== undefined) peers.set('Redis', [process.execPath, options.peer]);
const servers = await startAll(peers, { server: { args: ['--enable-debug-command', 'local'] } });
const clients = servers.map((server) => new Client(server));
const peerCommands = new Set((await clients[1].run('COMMAND LIST')).toLowerCase().match(/^\w.*/gm));

/** Returns the input without the steps that the peer refuses. */
async function supported(input: Input): Promise<Input> {
  const steps = input.steps.filter((step) => peerCommands.has(commandsOf(step)[0]));
  const trial = new Trial(clients[1], { ...input, steps }, smallSize);
  const outcomes = await trial.prepare();
  return { ...input, steps: steps.filter((_, i) => !outcomes[i].hasFailed) };
}

async function complexityOf(step: string): Promise<string> {
  const name = commandsOf(step).findLast((one) => peerCommands.has(one));
  const docs = await clients[0].run(`COMMAND DOCS ${name}`);
  return /\ncomplexity\r\n.*\r\n(.*)/.exec(docs)?.[1] ?? '';
}

const pattern = new RegExp(options.match ?? '', 'i');
const calls = new Map<string, Call>();
const unmeasured = new Set(peerCommands);
for (const candidate of inputs) {
  if (families.length > 0 && !families.includes(candidate.family)) continue;
  if (!candidate.steps.some((step) => pattern.test(step))) continue;
  const input = await supported(candidate);
  if (input.steps.length === 0) continue;
  const timings: Awaited<ReturnType<typeof measure>>[] = [];
  for (const size of [smallSize, Math.ceil(largeSize / 10), largeSize]) {
    timings.push(await measure({ servers, clients, effort }, input, size));
  }
  for (const [i, step] of input.steps.entries()) {
    const [small, tenth, large] = timings.map((steps) => steps[i]);
    const name = `${input.family}: \`${step.split('\n')[0].replaceAll(callNumber, '')}\``;
    if (!(small || large) || calls.has(name) || step.startsWith('DEBUG')) continue;
    calls.set(name, { name, complexity: await complexityOf(step), small, tenth, large });
    if (large) record(cpuMeasurement(name, [[large.ownUs], [large.peerUs]], peers));
    if (small) record(cpuMeasurement(name + smallSuffix, [[small.ownUs], [small.peerUs]], peers));
    for (const command of commandsOf(step)) unmeasured.delete(command);
  }
}
if (calls.size === 0) throw new Error('no input matches');
console.log(rankingText([...calls.values()]));
if (families.length === 0 && options.match === undefined) {
  const names = [...unmeasured].filter((name) => !/\|help$|^cluster\|/.test(name));
  console.log(`\nNot measured: ${names.sort().join(' ')}`);
}
process.exit(0);
