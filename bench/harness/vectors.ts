/**
 * The vector set workloads of `bench/cpu.ts`: VADD and VSIM with 768 dimensions and default
 * options. Each server builds one set per kind of data, which is measured at two sizes. Recall is
 * measured too, because search speeds are comparable only at similar recall.
 */
import { type Measurement, sized } from '../figures/measurement.ts';
import { encode, randomSequence } from './commands.ts';
import { Connection } from './connection.ts';
import {
  type Clients,
  cpuMeasurement,
  inRounds,
  measureCold,
  startAll,
  stopAll,
} from './cpu-time.ts';
import type { Peers } from './peers.ts';
import type { Server } from './server.ts';

const dimension = 768;
const clusters = 50;
const latentDimension = 32;
const noise = 0.3;
const sizes = sized([1500, 10_000], [40, 80]);
/** VADD is measured on the last insertions before each size. */
const insertions = sized({ rounds: 15, operations: 20 }, { rounds: 3, operations: 5 });
const searches = sized({ rounds: 15, operations: 40 }, { rounds: 3, operations: 5 });
const warmUpBuilds = 4;
const queries = sized(500, 20);
const recalls = sized({ rounds: 5, operations: 10 }, { rounds: 2, operations: 2 });

export const vectorKinds = ['clustered', 'uniform'] as const;
type Kind = (typeof vectorKinds)[number];

/** Returns a generator of vectors. Every component of a uniform vector is independent. */
function generatorOf(kind: Kind): () => Float32Array {
  const random = randomSequence();
  const number = (): number => (random() % 20_001) / 10_000 - 1;
  const uniform = (length = dimension): Float32Array => Float32Array.from({ length }, number);
  if (kind === 'uniform') return uniform;
  // Like text embeddings, the clusters lie near a subspace with far fewer dimensions.
  const basis = uniform(latentDimension * dimension);
  const centers = Array.from({ length: clusters }, () => uniform(latentDimension));
  return () => {
    const center = centers[random() % clusters];
    const vector = uniform().map((component) => noise * component);
    for (let axis = 0; axis < latentDimension; axis++) {
      const weight = center[axis] + number() / 2;
      for (let i = 0; i < dimension; i++) vector[i] += weight * basis[axis * dimension + i];
    }
    return vector;
  };
}

interface Requests {
  vadd(number: number): string[];
  vsim(number: number): string[];
}

/** The requests are the same for every server. The queries are never added to the set. */
function requestsOf(kind: Kind): Requests {
  const next = generatorOf(kind);
  const blob = (): string => Buffer.from(next().buffer).toString('latin1');
  const blobs = Array.from({ length: queries + Math.max(...sizes) }, blob);
  return {
    vadd: (number) => ['VADD', 'v', 'FP32', blobs[queries + number], `e${number}`],
    // NOTHREAD saves Redis the cost of starting a thread.
    vsim: (number) => ['VSIM', 'v', 'FP32', blobs[number % queries], 'NOTHREAD'],
  };
}

/** Returns a client that sends `command(0)`, `command(1)` and so on. */
async function clientOf({ port }: Server, command: (n: number) => string[]): Promise<Clients> {
  const connection = await Connection.open(port);
  let next = 0;
  const request = () => Buffer.from(encode(command(next++)), 'latin1');
  return {
    run: (operations) => connection.send(Array.from({ length: operations }, request)),
    close: () => connection.close(),
  };
}

/** Returns, for each round of queries, the percentage of the 10 nearest that VSIM finds. */
async function recall({ port }: Server, { vsim }: Requests): Promise<number[]> {
  const connection = await Connection.open(port);
  const names = async (command: string[]) => (await connection.ask(command)).match(/e\d+/g) ?? [];
  const found = new Array<number>(recalls.rounds).fill(0);
  for (let i = 0; i < recalls.rounds * recalls.operations; i++) {
    const truth = new Set<string>(await names([...vsim(i), 'TRUTH']));
    for (const name of await names(vsim(i))) found[i % recalls.rounds] += Number(truth.has(name));
  }
  connection.close();
  return found.map((count) => (10 * count) / recalls.operations);
}

/** Building the smaller set once is too little work for V8 to finish compiling. */
async function warmUp(server: Server, { vadd, vsim }: Requests): Promise<void> {
  const connection = await Connection.open(server.port);
  for (let build = 0; build < warmUpBuilds; build++) {
    for (const command of [vadd, vsim]) {
      const client = await clientOf(server, command);
      await client.run(sizes[0]);
      await client.close();
    }
    await connection.run(['FLUSHALL', 'SYNC']);
  }
  connection.close();
}

export async function* measureVectors(kind: Kind, peers: Peers): AsyncGenerator<Measurement> {
  const requests = requestsOf(kind);
  const open = (server: Server): Promise<Clients> => clientOf(server, requests.vadd);
  const titled = (size: number): string => `${size.toLocaleString('en-US')} ${kind} vectors`;
  const name = `VADD, first ${titled(sizes[0])}, new server`;
  const cold = await measureCold({ name, operations: sizes[0], pipeline: 1, open }, peers);
  yield cpuMeasurement(name, cold, peers);

  const servers = await startAll(peers);
  await warmUp(servers[0], requests);
  const adders = await Promise.all(servers.map(open));
  const searchers = await Promise.all(servers.map((server) => clientOf(server, requests.vsim)));
  for (const [step, size] of sizes.entries()) {
    const unmeasured = size - (sizes[step - 1] ?? 0) - insertions.rounds * insertions.operations;
    for (const adder of adders) await adder.run(unmeasured);
    const added = await inRounds(servers, adders, insertions);
    yield cpuMeasurement(`VADD, ${titled(size)}`, added, peers);
    for (const searcher of searchers) await searcher.run(queries);
    const searched = await inRounds(servers, searchers, searches);
    yield cpuMeasurement(`VSIM, ${titled(size)}`, searched, peers);
  }
  const found: number[][] = [];
  for (const server of servers) found.push(await recall(server, requests));
  const last = cpuMeasurement(`Recall of VSIM, ${titled(Math.max(...sizes))}`, found, peers);
  yield { ...last, unit: '%', better: 'higher' };
  for (const client of [...adders, ...searchers]) await client.close();
  await stopAll(servers);
}
