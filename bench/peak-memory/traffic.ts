/** Runs a workload against a server on this machine. Throws if a command or a job fails. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Prng } from '../../src/base/prng.ts';
import { type Command, encode } from '../harness/commands.ts';
import { Connection } from '../harness/connection.ts';
import { drawSize, type Phase, type Workload } from './workloads.ts';

/** What all clients together send before they wait for replies, unless single values are longer. */
const pipelinedBytes = 256 * 1024;
/** About what the server needs for a key, besides its value. */
const keyBytes = 50;
const collectionBytesMax = 20 * 1024 * 1024;
const textBytes = 11 * 1024 * 1024;
const pollMs = 100;
const jobPauseMs = 1000;
const jobMsMax = 600_000;

export async function runWorkload(workload: Workload, port: number, maxmemory: number) {
  const control = await Connection.open(port);
  await control.run(['CONFIG', 'SET', 'maxmemory', `${maxmemory}`]);
  await control.run(['CONFIG', 'SET', 'maxmemory-policy', workload.policy]);
  await control.run(['CONFIG', 'SET', 'repl-diskless-sync-delay', '0']);
  if (workload.phases.some(({ kind }) => kind === 'text')) {
    await control.run('FT.CREATE i PREFIX 1 text: SCHEMA t TEXT SORTABLE n NUMERIC'.split(' '));
  }
  const commands = new Commands(workload.seed);
  for (const phase of workload.phases) {
    const clients: Connection[] = [];
    while (clients.length < phase.clients) clients.push(await Connection.open(port));
    const endBytes = commands.writtenBytes + phase.volume * maxmemory;
    const lasts = (): boolean => commands.writtenBytes < endBytes;
    const write = async (client: Connection): Promise<void> => {
      while (lasts()) await client.send([commands.batch(phase)]);
    };
    const repeatJob = async (): Promise<void> => {
      for (let goesOn = phase.job !== undefined; goesOn; ) {
        await sleep(jobPauseMs);
        goesOn = lasts();
        await jobs[phase.job!](control, port);
      }
    };
    await Promise.all([...clients.map(write), repeatJob()]);
    for (const client of clients) client.close();
  }
  const info = await control.ask(['INFO']);
  control.close();
  return info;
}

class Commands {
  writtenBytes = 0;
  readonly #random: Prng;
  /** Words of very unequal frequency, from which all values are cut. */
  readonly #text: string;
  #keys = 0;

  constructor(seed: number) {
    this.#random = new Prng(seed);
    const word = (): string => `w${drawSize(this.#random, [1, 200_000]).toString(36)} `;
    this.#text = ''.padEnd(textBytes, Array.from({ length: 300_000 }, word).join(''));
  }

  batch(phase: Phase): Buffer {
    const random = this.#random;
    let text = '';
    while (text.length < pipelinedBytes / phase.clients) {
      const [write, read] = this.#next(phase);
      text += encode(write);
      if (random.chance(phase.reads ?? 0)) text += encode(read);
      if (random.chance(phase.deletions ?? 0)) {
        text += encode([random.pick(['DEL', 'UNLINK']), this.#olderKey(phase)]);
      }
    }
    return Buffer.from(text, 'latin1');
  }

  #olderKey({ kind }: Phase): string {
    return `${kind}:${this.#random.below(this.#keys + 1)}`;
  }

  #next(phase: Phase): [write: Command, read: Command] {
    const { bytes, kind } = phase;
    const random = this.#random;
    const size = drawSize(random, bytes);
    const start = random.below(textBytes - size);
    const value = this.#text.slice(start, start + size);
    const isCollection = !['string', 'json', 'text'].includes(kind);
    if (!isCollection || random.chance(Math.max(0.01, size / collectionBytesMax))) this.#keys++;
    const key = random.chance(0.1) ? this.#olderKey(phase) : `${kind}:${this.#keys}`;
    this.writtenBytes += size + keyBytes;
    const fill = (template: string): Command =>
      template.split(' ').map((word) => {
        if (word === 'V') return kind === 'json' ? `{"a":"${value}"}` : value;
        return word === 'K' ? key : word === 'N' ? `${start}` : word;
      });
    return [fill(templates[kind][0]), fill(templates[kind][1])];
  }
}

/** A write and a read. K is the key, V the value, and N a number. */
const templates: Record<Phase['kind'], readonly string[]> = {
  string: ['SET K V', 'GET K'],
  hash: ['HSET K N V', 'HGET K N'],
  list: ['RPUSH K V', 'LINDEX K 0'],
  set: ['SADD K V', 'SRANDMEMBER K'],
  zset: ['ZADD K N V', 'ZRANGE K 0 0'],
  stream: ['XADD K * f V', 'XRANGE K - + COUNT 1'],
  json: ['JSON.SET K $ V', 'JSON.GET K'],
  text: ['HSET K t V n N', 'HGET K t'],
};

const jobs = {
  async save(control: Connection): Promise<void> {
    await control.run(['BGSAVE']);
    await until(control, /rdb_bgsave_in_progress:0.*rdb_last_bgsave_status:ok/s);
  },
  async rewrite(control: Connection): Promise<void> {
    await control.run(['CONFIG', 'SET', 'auto-aof-rewrite-percentage', '0', 'appendonly', 'yes']);
    await until(control, /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/);
    await control.run(['CONFIG', 'SET', 'appendonly', 'no']);
  },
  /** The replica discards what it receives, so that only one data set is in memory. */
  async sync(control: Connection, port: number): Promise<void> {
    const replica = connect({ port, host: '127.0.0.1' });
    replica.write(encode(['REPLCONF', 'capa', 'eof']));
    await once(replica, 'data');
    replica.resume().write(encode(['PSYNC', '?', '-1']));
    const lost = once(replica, 'end').then(() => Promise.reject(new Error('a full sync failed')));
    const acks = setInterval(() => replica.write(encode(['REPLCONF', 'ACK', '0'])), pollMs);
    const online = until(control, /rdb_bgsave_in_progress:0.*state=online/s);
    await Promise.race([lost, online]).finally(() => clearInterval(acks));
    replica.destroy();
  },
};

async function until(control: Connection, wanted: RegExp): Promise<void> {
  for (let waitedMs = 0; waitedMs < jobMsMax; waitedMs += pollMs) {
    const info = await control.ask(['INFO', 'persistence', 'replication']);
    const failure = /\w+_status:err/.exec(info);
    if (failure !== null) throw new Error(failure[0]);
    if (wanted.test(info)) return;
    await sleep(pollMs);
  }
  throw new Error('a job did not finish');
}
