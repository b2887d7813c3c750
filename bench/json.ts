/**
 * Measures the speed and memory usage of JSON documents. The baseline for speed is Redis without a
 * module, which stores the same documents as strings, and reads or changes a part in a script.
 * Paths in a large document are compared with those in a small one.
 *
 *   node bench/json.ts [FILE.json ...]
 *
 * Each file is measured as one large document, for example `data.json` of the npm package
 * `@mdn/browser-compat-data`. Speed is the server's CPU time per request at a pipeline depth of 16,
 * as the median of interleaved rounds. Memory is the growth of `used_memory_dataset`.
 */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { sized } from './figures/measurement.ts';
import { report } from './figures/summary.ts';
import { LoopClients } from './harness/closed-loop.ts';
import { type Command, encode, randomSequence } from './harness/commands.ts';
import { Connection } from './harness/connection.ts';
import { startAll, stopAll } from './harness/cpu-time.ts';
import { usualPeers } from './harness/peers.ts';
import { cpuSeconds } from './harness/process-stats.ts';
import { moveToClientCore, type Server } from './harness/server.ts';

/** A server, and a function that builds a request from a random number. */
type Workload = readonly [server: Server, request: (i: number) => Command];

interface Shape {
  readonly name: string;
  readonly entry: (i: number) => string;
  readonly wrap: (entries: string) => string;
  /**
   * `number` returns the JSONPath of a number in entry `i`. `array` returns the JSONPath of the
   * array to append to.
   */
  readonly number: (i: number) => string;
  readonly array: (i: number) => string;
}

const pipeline = 16;
const recordCount = sized(10_000, 100);
const rounds = sized(9, 2);
const warmUpRounds = sized(6, 0);
/** Each connection cycles through this many prepared batches. */
const batchCount = 64;
const connections = 8;

const shapes: readonly Shape[] = [
  {
    name: 'array of records',
    entry: (i) =>
      `{"id":${i},"name":"user ${i}","visits":${i % 97},"tags":["a","b"],"active":true}`,
    wrap: (entries) => `{"users":[${entries}]}`,
    number: (i) => `$.users[${i}].visits`,
    array: () => '$.users',
  },
  {
    name: 'array of numbers',
    entry: (i) => String(100_000 + (i % 800_000)),
    wrap: (entries) => `[${entries}]`,
    number: (i) => `$[${i}]`,
    array: () => '$',
  },
  {
    name: 'object of members',
    entry: (i) => `"member${i}":[${100 + (i % 800)}]`,
    wrap: (entries) => `{${entries}}`,
    number: (i) => `$.member${i}[0]`,
    array: (i) => `$.member${i}`,
  },
];

/** Returns a JSON document of about 1 KB that describes a customer's order. */
function record(i: number): string {
  return JSON.stringify({
    id: 1_000_000 + i,
    createdAt: '2026-03-14T09:26:53.589Z',
    status: 'shipped',
    paid: true,
    coupon: null,
    customer: { name: `Customer ${i}`, email: `customer${i}@example.com`, visits: i % 500 },
    address: { street: `${i % 900} Harbour Road`, city: 'Wellington', lat: -41.2865, lon: 174.776 },
    items: Array.from({ length: 6 }, (_, item) => ({
      sku: `SKU-${10_000 + ((i * 7 + item) % 90_000)}`,
      title: 'Stainless steel bottle, 750 ml',
      quantity: 1 + item,
      price: 19.25 + item,
      tags: ['home', 'sale'],
    })),
    note: 'Please leave the parcel with the neighbour.',
  });
}

moveToClientCore();
const [server, redis] = await startAll(
  new Map([...usualPeers].filter(([name]) => name === 'Redis')),
);
const control = await Connection.open(server.port);
const random = randomSequence();

async function datasetBytes(): Promise<number> {
  return Number(/used_memory_dataset:(\d+)/.exec(await control.ask(['INFO', 'memory']))?.[1]);
}

/** Stores the documents, and reports their memory usage relative to the size of their text. */
async function store(name: string, key: string, texts: readonly string[]): Promise<void> {
  const before = await datasetBytes();
  const requests = texts.map((text, i) => encode(['JSON.SET', `${key}${i}`, '$', text]));
  await control.send(requests.map((request) => Buffer.from(request, 'latin1')));
  const textBytes = texts.reduce((sum, text) => sum + text.length, 0);
  const ratio = ((await datasetBytes()) - before) / textBytes;
  if (name === '') return;
  report({ name: `Memory: ${name}`, unit: '× the text', better: 'lower', own: [ratio] });
}

/** Returns the CPU microseconds per request of each workload, in each round. */
async function measure(
  requests: number,
  workloads: Workload[],
  reset: Command = ['PING'],
): Promise<number[][]> {
  const runs: { clients: LoopClients; pid: number; samples: number[] }[] = [];
  for (const [{ pid, port }, workload] of workloads) {
    const request = () => encode(workload(random()));
    const batch = () => Buffer.from(Array.from({ length: pipeline }, request).join(''), 'latin1');
    const batches = () => {
      const prepared = Array.from({ length: batchCount }, batch);
      let next = 0;
      return () => prepared[next++ % batchCount];
    };
    const loop = {
      port,
      connections,
      pipeline,
      batches,
      reply: { replies: pipeline },
    };
    runs.push({ clients: await LoopClients.open(loop), pid, samples: [] });
  }
  for (let round = -warmUpRounds; round < rounds; round++) {
    await control.run(reset);
    for (const { clients, pid, samples } of runs) {
      const before = cpuSeconds(pid);
      await clients.run(requests);
      if (round >= 0) samples.push(((cpuSeconds(pid) - before) * 1e6) / requests);
    }
  }
  for (const { clients } of runs) clients.close();
  return runs.map(({ samples }) => samples);
}

const records = Array.from({ length: recordCount }, (_, i) => record(i));
const keyOf = (i: number) => `order:${i % recordCount}`;
await store('orders of 1 KB', 'order:', records);
const loader = await Connection.open(redis.port);
await loader.send(records.map((text, i) => Buffer.from(encode(['SET', keyOf(i), text]))));

async function scriptCall(body: string): Promise<(i: number) => Command> {
  const text = `local order = cjson.decode(redis.call('GET', KEYS[1])) ${body}`;
  const sha = (await loader.ask(['SCRIPT', 'LOAD', text])).split('\r\n')[1];
  return (i) => ['EVALSHA', sha, '1', keyOf(i)];
}

async function compare(
  name: string,
  requests: number,
  [command, baseline]: Workload[1][],
): Promise<void> {
  const [own, peer] = await measure(sized(requests, 128), [
    [server, command],
    [redis, baseline],
  ]);
  report({ name, unit: 'µs', better: 'lower', own, peers: { Redis: peer } });
}

await compare('`JSON.GET` of an order, against `GET`', 16_000, [
  (i) => ['JSON.GET', keyOf(i), '$'],
  (i) => ['GET', keyOf(i)],
]);
await compare('`JSON.SET` of an order, against `SET`', 16_000, [
  (i) => ['JSON.SET', keyOf(i), '$', records[i % recordCount]],
  (i) => ['SET', keyOf(i), records[i % recordCount]],
]);
await compare('`JSON.GET` of one member, against a script', 6400, [
  (i) => ['JSON.GET', keyOf(i), '$.customer.email'],
  await scriptCall('return order.customer.email'),
]);
await compare('`JSON.GET` with a filter, against a script', 6400, [
  (i) => ['JSON.GET', keyOf(i), '$.items[?(@.quantity>4)].sku'],
  await scriptCall(`local found = {}
    for _, item in ipairs(order.items) do
      if item.quantity > 4 then found[#found + 1] = item.sku end
    end
    return cjson.encode(found)`),
]);
await compare('`JSON.NUMINCRBY`, against a script', 6400, [
  (i) => ['JSON.NUMINCRBY', keyOf(i), '$.customer.visits', '1'],
  await scriptCall(`order.customer.visits = order.customer.visits + 1
    redis.call('SET', KEYS[1], cjson.encode(order))
    return order.customer.visits`),
]);
loader.close();

for (const { array, entry, name, number, wrap } of shapes) {
  const documents: { key: string; count: number; text: string }[] = [];
  for (const bytes of [sized(10_000_000, 20_000), 10_000]) {
    const entries: string[] = [];
    for (let size = 0; size < bytes; size += entries.at(-1)!.length + 1)
      entries.push(entry(entries.length));
    const text = wrap(entries.join());
    await store(bytes > 10_000 ? `${name} of 10 MB` : '', `${name}:${bytes}:`, [text]);
    documents.push({ key: `${name}:${bytes}:0`, count: entries.length, text });
  }
  // Restore the small document before each round, or appending would make it large.
  const reset = ['JSON.SET', documents[1].key, '$', documents[1].text];
  for (const [command, path, ...rest] of [
    ['JSON.GET', number],
    ['JSON.NUMINCRBY', number, '1'],
    ['JSON.ARRAPPEND', array, '7'],
  ] as const) {
    const workloads = documents.map(
      ({ count, key }): Workload => [server, (i) => [command, key, path(i % count), ...rest]],
    );
    const [own, small] = await measure(sized(6400, 128), workloads, reset);
    const peers = { '10 KB document': small };
    report({
      name: `\`${command}\` in an ${name} of 10 MB`,
      unit: 'µs',
      better: 'lower',
      own,
      peers,
    });
  }
}

for (const path of process.argv.slice(2)) {
  const minified = Buffer.from(JSON.stringify(JSON.parse(readFileSync(path, 'utf8'))));
  await store(basename(path), `${path}:`, [minified.toString('latin1')]);
}
control.close();
await stopAll([server, redis]);
