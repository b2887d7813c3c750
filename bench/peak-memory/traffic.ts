/** Runs a workload against a server on this machine. Throws if a command or a job fails. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { encode } from '../harness/commands.ts';
import { Connection } from '../harness/connection.ts';
import { Requests } from './requests.ts';
import type { Workload } from './workloads.ts';

/** Many clients with small values would take minutes, so one client does most of such a phase. */
const batchesMax = 30_000;
const pollMs = 100;
const jobMsMax = 600_000;
/** Far above the longest stop of the writers during a snapshot, which is 32 seconds. */
const replyMsMax = 300_000;

export async function runWorkload(workload: Workload, port: number, maxmemory: number) {
  const { jobPauseMs = 1000 } = workload;
  const control = await Connection.open(port);
  await control.run(['CONFIG', 'SET', 'maxmemory', `${maxmemory}`]);
  await control.run(['CONFIG', 'SET', 'maxmemory-policy', workload.policy]);
  await control.run(['CONFIG', 'SET', 'repl-diskless-sync-delay', '0']);
  if (workload.phases.some(({ kind }) => kind === 'text')) {
    await control.run('FT.CREATE i PREFIX 1 text: SCHEMA t TEXT SORTABLE n NUMERIC'.split(' '));
  }
  const requests = new Requests(workload.seed);
  for (const phase of workload.phases) {
    const clients: Connection[] = [];
    while (clients.length < phase.clients) clients.push(await Connection.open(port));
    const endBytes = requests.writtenBytes + phase.volume * maxmemory;
    const lasts = (): boolean => requests.writtenBytes < endBytes;
    let batches = 0;
    const write = async (client: Connection, i: number): Promise<void> => {
      while (lasts() && batches++ < batchesMax) await send(client, requests.batch(phase));
      while (lasts() && i === 0) await send(client, requests.batch({ ...phase, clients: 1 }));
    };
    const writeAll = async (): Promise<void> => {
      await Promise.all(clients.map(write));
      // All clients are also active once the cache is full.
      if (batches < batchesMax) return;
      await Promise.all(clients.map((client) => send(client, requests.batch(phase))));
    };
    const repeatJob = async (): Promise<void> => {
      if (phase.job === undefined) return;
      for (let isLast = false; !isLast;) {
        await sleep(jobPauseMs);
        isLast = !lasts();
        await jobs[phase.job](control, port);
      }
    };
    await Promise.all([writeAll(), repeatJob()]);
    for (const client of clients) client.close();
  }
  const info = await control.ask(['INFO']);
  control.close();
  return info;
}

function send(client: Connection, batch: Buffer): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error('a write got no reply')), replyMsMax);
    client
      .send([batch])
      .then(resolve, reject)
      .finally(() => clearTimeout(timer));
  });
}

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
  /** As in Redis, a fast writer can overflow the replica's output buffer. It then tries again. */
  async sync(control: Connection, port: number): Promise<void> {
    const overflows = async (): Promise<string | undefined> =>
      /output_buffer_limit_disconnections:\d+/.exec(await control.ask(['INFO', 'stats']))?.[0];
    for (;;) {
      const before = await overflows();
      if (await syncs(control, port)) return;
      if ((await overflows()) === before) throw new Error('a full sync failed');
    }
  },
};

/** The replica discards what it receives, so that only one data set is in memory. */
async function syncs(control: Connection, port: number): Promise<boolean> {
  const replica = connect({ port, host: '127.0.0.1' });
  replica.write(encode(['REPLCONF', 'capa', 'eof']));
  await once(replica, 'data');
  replica.on('error', () => {});
  replica.resume().write(encode(['PSYNC', '?', '-1']));
  const acks = setInterval(() => replica.write(encode(['REPLCONF', 'ACK', '0'])), pollMs);
  const online = /rdb_bgsave_in_progress:0.*state=online/s;
  await until(control, online, () => replica.destroyed).finally(() => clearInterval(acks));
  const isOnline = !replica.destroyed;
  replica.destroy();
  return isOnline;
}

async function until(control: Connection, wanted: RegExp, isLost = () => false): Promise<void> {
  for (let waitedMs = 0; waitedMs < jobMsMax; waitedMs += pollMs) {
    const info = await control.ask(['INFO', 'persistence', 'replication']);
    const failure = /\w+_status:err/.exec(info);
    if (failure !== null) throw new Error(failure[0]);
    if (wanted.test(info) || isLost()) return;
    await sleep(pollMs);
  }
  throw new Error('a job did not finish');
}
