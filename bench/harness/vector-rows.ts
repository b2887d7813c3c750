/**
 * The vector set workloads of the `cpu` benchmark group: VADD and VSIM with 768 dimensions and
 * default options. The recall of each server is printed, because search speeds are comparable only
 * at similar recall.
 */
import { encode, randomSequence } from './commands.ts';
import { Connection } from './connection.ts';
import type { Clients, CpuRow } from './cpu-rows.ts';

const dimension = 768;
/** Like text embeddings, the vectors lie near a subspace with far fewer dimensions. */
const latentDimension = 32;
const noise = 0.3;
/** The number of elements that are added to the vector set before the measurement. */
const elements = Number(process.env.BENCH_VECTORS ?? 10_000);
const queries = 500;
const recallQueries = 100;

const random = randomSequence();
const uniform = (): number => (random() % 20_001) / 10_000 - 1;
const basis = Float32Array.from({ length: latentDimension * dimension }, uniform);
const blobs: string[] = [];

/**
 * Returns the vector with the given number, which is the same for every server. Vectors numbered
 * below `queries` are used only as queries and are never added to the set.
 */
function blob(number: number): string {
  while (blobs.length <= number) {
    const vector = Float32Array.from({ length: dimension }, () => noise * uniform());
    for (let axis = 0; axis < latentDimension; axis++) {
      const weight = uniform();
      for (let i = 0; i < dimension; i++) vector[i] += weight * basis[axis * dimension + i];
    }
    blobs.push(Buffer.from(vector.buffer).toString('latin1'));
  }
  return blobs[number];
}

const vadd = (number: number) => ['VADD', 'v', 'FP32', blob(queries + number), `e${number}`];
/** NOTHREAD saves Redis the cost of starting a thread. */
const vsim = (number: number) => ['VSIM', 'v', 'FP32', blob(number % queries), 'NOTHREAD'];

/** Returns a client that sends `command(first)`, `command(first + 1)` and so on. */
function clientOf(connection: Connection, command: (n: number) => string[], first = 0): Clients {
  let next = first;
  const request = () => Buffer.from(encode(command(next++)), 'latin1');
  return {
    run: (operations) => connection.send(Array.from({ length: operations }, request)),
    close: () => connection.close(),
  };
}

async function filled(port: number): Promise<Connection> {
  const connection = await Connection.open(port);
  await clientOf(connection, vadd).run(elements);
  return connection;
}

/** Returns the share of the 10 nearest elements that VSIM finds. */
async function recall(connection: Connection): Promise<number> {
  const names = async (command: string[]) => (await connection.ask(command)).match(/e\d+/g) ?? [];
  let found = 0;
  for (let i = 0; i < recallQueries; i++) {
    const truth = new Set<string>(await names([...vsim(i), 'TRUTH']));
    for (const name of await names(vsim(i))) found += Number(truth.has(name));
  }
  return found / (10 * recallQueries);
}

const common = { pipeline: 16, target: 0.85, warmUp: 400, needs: 'vadd' } as const;

export const vectorRows: readonly CpuRow[] = [
  {
    name: 'vadd',
    ...common,
    open: async ({ port }) => clientOf(await filled(port), vadd, elements),
  },
  {
    name: 'vsim',
    ...common,
    open: async ({ port }) => {
      const connection = await filled(port);
      console.error(`recall of the server on port ${port}: ${await recall(connection)}`);
      return clientOf(connection, vsim);
    },
  },
];
