/**
 * Measures the speed and memory usage of JSON documents. The baseline for speed is GET and SET in
 * the same run.
 *
 *   node dist/bench/json.js [FILE.json ...]
 *
 * Each file is measured as one large document, for example `data.json` of the npm package
 * `@mdn/browser-compat-data`. Speed is the server's CPU time per request at a pipeline depth of 16,
 * as the median of interleaved rounds. Memory is the growth of `used_memory_dataset`.
 */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { LoopClients } from './harness/closed-loop.ts';
import { type Command, encode, randomSequence } from './harness/commands.ts';
import { Connection } from './harness/connection.ts';
import { cpuSeconds } from './harness/process-stats.ts';
import { moveToClientCore, Server } from './harness/server.ts';
import { median } from './harness/statistics.ts';

type Workload = (i: number) => Command;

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
const recordCount = 10_000;
const rounds = 5;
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
const server = await Server.start('starling');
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
  const size = Math.round(textBytes / texts.length);
  if (name !== '') console.log(`memory, ${name} (${size} bytes): ${ratio.toFixed(3)} of the text`);
}

/**
 * Returns the CPU microseconds per request of each workload. A workload builds each request from a
 * random number.
 */
async function measure(
  requests: number,
  workloads: Workload[],
  reset: Command = ['PING'],
): Promise<number[]> {
  const runs: { clients: LoopClients; samples: number[] }[] = [];
  for (const workload of workloads) {
    const request = () => encode(workload(random()));
    const batch = () => Buffer.from(Array.from({ length: pipeline }, request).join(''), 'latin1');
    const batches = () => {
      const prepared = Array.from({ length: batchCount }, batch);
      let next = 0;
      return () => prepared[next++ % batchCount];
    };
    const loop = {
      port: server.port,
      connections,
      pipeline,
      batches,
      reply: { replies: pipeline },
    };
    runs.push({ clients: await LoopClients.open(loop), samples: [] });
  }
  // The first two rounds are a warm-up.
  for (let round = -2; round < rounds; round++) {
    await control.run(reset);
    for (const { clients, samples } of runs) {
      const before = cpuSeconds(server.pid);
      await clients.run(requests);
      if (round >= 0) samples.push(((cpuSeconds(server.pid) - before) * 1e6) / requests);
    }
  }
  for (const { clients } of runs) clients.close();
  return runs.map(({ samples }) => median(samples));
}

function report(name: string, [a, b]: readonly number[], meaning: string): void {
  console.log(`${name}: ${a.toFixed(2)} and ${b.toFixed(2)} µs, ${(a / b).toFixed(2)} ${meaning}`);
}

const records = Array.from({ length: recordCount }, (_, i) => record(i));
await store('records', 'json:', records);
await control.send(records.map((text, i) => Buffer.from(encode(['SET', `text:${i}`, text]))));
const setText: Workload = (i) => ['SET', `text:${i % recordCount}`, records[i % recordCount]];
const setJson: Workload = (i) => [
  'JSON.SET',
  `json:${i % recordCount}`,
  '$',
  records[i % recordCount],
];
const getText: Workload = (i) => ['GET', `text:${i % recordCount}`];
const getJson: Workload = (i) => ['JSON.GET', `json:${i % recordCount}`, '$'];
report('GET and JSON.GET $', await measure(32_000, [getText, getJson]), 'of the rate');
report('SET and JSON.SET $', await measure(32_000, [setText, setJson]), 'of the rate');

for (const { array, entry, name, number, wrap } of shapes) {
  const documents: { key: string; count: number; text: string }[] = [];
  for (const bytes of [10_000_000, 10_000]) {
    const entries: string[] = [];
    for (let size = 0; size < bytes; size += entries.at(-1)!.length + 1)
      entries.push(entry(entries.length));
    const text = wrap(entries.join());
    await store(bytes > 10_000 ? name : '', `${name}:${bytes}:`, [text]);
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
      ({ count, key }): Workload =>
        (i) => [command, key, path(i % count), ...rest],
    );
    report(
      `${command}, ${name}, 10 MB and 10 KB`,
      await measure(6400, workloads, reset),
      'times the cost',
    );
  }
}

for (const path of process.argv.slice(2)) {
  const minified = Buffer.from(JSON.stringify(JSON.parse(readFileSync(path, 'utf8'))));
  await store(basename(path), `${path}:`, [minified.toString('latin1')]);
}
control.close();
await server.stop();
