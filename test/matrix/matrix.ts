/**
 * Divides the matrix into cases, which are named `state/batch`. In the batches `data0` to `data4`,
 * each command that uses keys meets each shape once. A command that can end a state has a batch to
 * itself, with a few other requests whose data it must delete or spare.
 */
import { createHash } from 'node:crypto';
import { Prng } from '../../src/common/base/prng.ts';
import { type Outcome, runCase } from './case.ts';
import { reachedByRedirect } from './cluster-states.ts';
import { shapeCount, shapeOf } from './data.ts';
import { drawRequest, type Request } from './requests.ts';
import { states } from './states.ts';
import { type Entry, type Reach, table } from './table.ts';

/** Draws a request whose data has the shape with this number. */
type Draw = (entry: Entry, shape: number) => Request;
type Batch = (draw: Draw) => Request[];

const hash = (text: string): number => createHash('sha1').update(text).digest().readUInt32BE();
const withReach = (...all: Reach[]): Entry[] => table.filter(({ reach }) => all.includes(reach));
const rounds = Array.from({ length: shapeCount }, (_, round) => round);

function dataBatch(round: number): Batch {
  return (draw) => withReach('keys', 'query').map((entry) => draw(entry, hash(entry.name) + round));
}

function batchOf(entries: readonly Entry[]): Batch {
  const bystanders = table.filter(({ name }) => /^(persist|hset|zadd)$/.test(name));
  // After a pause, a pipeline would be overtaken by the single commands behind it.
  const single = (request: Request): Request => ({ ...request, protocol: 2, isTransaction: false });
  return (draw) => [
    ...bystanders.flatMap((one) => rounds.map((i) => single(draw(one, i)))),
    ...entries.map((entry) => draw(entry, 0)),
  ];
}

const batches: Readonly<Record<string, Batch>> = {
  ...Object.fromEntries(rounds.map((round) => [`data${round}`, dataBatch(round)])),
  server: batchOf(withReach('definition', 'server')),
  ...Object.fromEntries(withReach('sweep').map((entry) => [entry.name, batchOf([entry])])),
};

export const caseNames = Object.keys(batches).flatMap((batch) =>
  Object.keys(states)
    .filter((state) => !(batch.startsWith('data') && reachedByRedirect.test(state)))
    .map((state) => `${state}/${batch}`),
);

/** A request does not depend on the other commands, so leaving some out does not change it. */
export function runNamed(name: string, seed = 1, commands = /^/): Outcome {
  const [state, batch] = name.split('/');
  const requests = batches[batch]((entry, shape) => {
    const pairing = hash(`${seed} ${state} ${entry.name}`);
    const prng = new Prng(hash(`${seed} ${name} ${entry.name} ${shape}`));
    return drawRequest(entry, shapeOf(shape, pairing), prng);
  });
  const chosen = requests.filter(({ entry }) => commands.test(entry.name));
  return runCase(states[state], chosen, hash(`${seed} ${name}`));
}
