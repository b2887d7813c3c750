/**
 * Measures the clients that the scheduler makes wait, while another client keeps the server
 * busy. slow-commands.ts measures the client that it protects.
 *
 *   node bench/mixed-load.ts [--rounds 5] [--only PATTERN] [--previous]
 *
 * `--previous` compares with the release in STARLING_RELEASED instead of Redis.
 */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { record, sized } from './figures/measurement.ts';
import { type Command, encode } from './harness/commands.ts';
import { usualPeers } from './harness/peers.ts';
import { table } from './harness/report.ts';
import { exitOnSignals, Server, starlingProgram } from './harness/server.ts';

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: sized('5', '1') },
    only: { type: 'string', default: '' },
    previous: { type: 'boolean' },
  },
});

const numbered = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i));
const bytesOf = (commands: readonly Command[]): Buffer =>
  Buffer.from(commands.map(encode).join(''));

/** A script that keeps the server busy for this long. */
function script(ms: number): Command {
  const text = 'local stop = os.clock() + ARGV[1] / 1000 while os.clock() < stop do end';
  return ['EVAL', text, '0', `${sized(ms, 1)}`];
}

interface Row {
  readonly name: string;
  /** Run before each round. */
  readonly setup: readonly Command[];
  /** What the busy client repeats, and how many of these it leaves unanswered. */
  readonly load: readonly Command[];
  readonly depth: number;
  /** The pipelines of the measured clients, and of others that start just before them. */
  readonly measured: readonly (readonly Command[])[];
  readonly others?: readonly (readonly Command[])[];
}

const collections: Command[] = [
  ['HSET', 'hash', ...numbered(20_000, (i) => [`field:${i}`, `${i}`]).flat()],
  ['ZADD', 'zset', ...numbered(1000, (i) => [`${i}`, `member:${i}`]).flat()],
];
const readers = numbered(30, (): Command[] => [['HGETALL', 'hash']]);
const scripts = { load: [script(50)], depth: 1 };
const rows: readonly Row[] = [
  {
    name: '30 HGETALLs of 20,000 fields, beside scripts of 50 ms',
    setup: collections,
    ...scripts,
    measured: readers,
  },
  {
    name: 'A ZRANGE of 1,000 members, beside both',
    setup: collections,
    ...scripts,
    others: readers,
    measured: [[['ZRANGE', 'zset', '0', '-1']]],
  },
  {
    name: 'A script of 100 ms and a trivial one, beside a stream of MSETs',
    setup: [],
    // Like a garbage collection, the larger one makes the stream's client wait too.
    load: [
      ['MSET', ...numbered(8000, (i) => `${i}`)],
      ...numbered(4000, (i) => ['MSET', `a:${i}`, '1', `b:${i}`, '2']),
    ],
    depth: 4,
    measured: [[script(100), ['EVAL', 'return 1', '0']]],
  },
  {
    name: '300 DELs of sets with 2,000 members, beside scripts of 50 ms',
    setup: [
      ['SADD', 'set', ...numbered(2000, (i) => `member:${i}`)],
      ...numbered(300, (i) => ['COPY', 'set', `set:${i}`]),
    ],
    ...scripts,
    measured: [numbered(300, (i) => ['DEL', `set:${i}`])],
  },
];

/** A client that looks only for the end of its replies, so that large ones cost it little. */
class Sender {
  readonly #socket: Socket;
  readonly #waiting: (() => void)[] = [];
  #tail = '';

  constructor(port: number) {
    const buffer = Buffer.alloc(256 * 1024);
    const callback = (length: number): boolean => {
      const text = this.#tail + buffer.toString('latin1', 0, length);
      if (/(^|\n)-[A-Z]+ /.test(text.slice(0, 200))) throw new Error(text.slice(0, 200));
      for (let ends = text.split('\nend\r').length - 1; ends > 0; ends--) this.#waiting.shift()?.();
      this.#tail = text.slice(-4);
      return true;
    };
    this.#socket = connect({
      port,
      host: '127.0.0.1',
      noDelay: true,
      onread: { buffer, callback },
    });
  }

  /** Returns the time until the last reply, in milliseconds. */
  async send(requests: Buffer): Promise<number> {
    const startMs = performance.now();
    await new Promise<void>((resolve) => {
      this.#waiting.push(resolve);
      this.#socket.write(Buffer.concat([requests, bytesOf([['ECHO', 'end']])]));
    });
    return performance.now() - startMs;
  }

  async close(): Promise<void> {
    await once(this.#socket.end(), 'close');
  }
}

async function longestWaitMs({ port }: Server, row: Row): Promise<number> {
  const pipelines = [...(row.others ?? []), ...row.measured].map(bytesOf);
  const [busy, ...senders] = numbered(1 + pipelines.length, () => new Sender(port));
  await busy.send(bytesOf([['FLUSHALL', 'SYNC'], ...row.setup]));
  await Promise.all(senders.map((sender) => sender.send(Buffer.alloc(0))));
  let isOver = false;
  const load = bytesOf(row.load);
  const loading = numbered(row.depth, async () => {
    while (!isOver) await busy.send(load);
  });
  await sleep(sized(125, 1));
  const waits = await Promise.all(senders.map((sender, i) => sender.send(pipelines[i])));
  isOver = true;
  await Promise.all(loading);
  await Promise.all([busy, ...senders].map((sender) => sender.close()));
  return Math.max(...waits.slice(-row.measured.length));
}

async function measure(program: readonly string[], chosen: readonly Row[]): Promise<number[][]> {
  const name = program === starlingProgram ? 'starling' : 'redis';
  const server = await Server.start(name, { program, usesBothCores: true });
  const waits = chosen.map((): number[] => []);
  // The first round lets V8 compile the commands.
  for (let round = 0; round <= Number(values.rounds); round++) {
    for (const [i, row] of chosen.entries()) {
      const ms = await longestWaitMs(server, row);
      if (round > 0) waits[i].push(ms);
    }
  }
  await server.stop();
  return waits;
}

exitOnSignals();
const chosen = rows.filter(({ name }) => new RegExp(values.only).test(name));
const peerName = values.previous ? 'Previous release' : 'Redis';
const peerProgram = usualPeers.get(peerName) ?? [
  process.execPath,
  `${process.env.STARLING_RELEASED}`,
];
const [own, peer] = [await measure(starlingProgram, chosen), await measure(peerProgram, chosen)];
const cells = chosen.map(({ name }, i) => {
  record({ name, unit: 'ms', better: 'lower', own: own[i], peers: { [peerName]: peer[i] } });
  return [name, ...[own[i], peer[i]].map((all) => all.map((ms) => ms.toFixed(0)).join(' '))];
});
console.log(table(['', 'Longest wait, ms', peerName], cells));
