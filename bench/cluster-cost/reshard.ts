/** `redis-cli --cluster reshard` moves slots back and forth while BullMQ's queues in them work. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { createIORedisClient, Queue, Worker } from 'bullmq';
import { Cluster } from 'ioredis';
import { latin1Bytes } from '../../src/common/base/bytes.ts';
import { keySlot } from '../../src/common/base/crc16.ts';
import { sized } from '../figures/measurement.ts';
import { ask } from '../harness/deployments.ts';
import type { Server } from '../harness/server.ts';

const host = '127.0.0.1';
const slotCount = sized(300, 3);
const queueCount = 3;
const jobPeriodMs = 10;

/** Returns the seconds that it takes to move the first slots of one primary to another. */
export async function reshard(from: Server, to: Server): Promise<number> {
  const ids = await Promise.all([from, to].map((node) => ask(node, 'CLUSTER MYID')));
  const [fromId, toId] = ids.map((reply) => reply.split('\r\n')[1]);
  const stops = await Promise.all(queueNames().map((name) => work(name, from.port)));
  const startMs = performance.now();
  await promisify(execFile)('redis-cli', [
    ...['--cluster', 'reshard', `${host}:${from.port}`, '--cluster-yes'],
    ...['--cluster-from', fromId, '--cluster-to', toId, '--cluster-slots', `${slotCount}`],
  ]);
  const seconds = (performance.now() - startMs) / 1000;
  for (const stop of stops) await stop();
  return seconds;
}

function queueNames(): string[] {
  const names: string[] = [];
  for (let i = 0; names.length < queueCount; i++) {
    const name = `{mail${i}}`;
    if (keySlot(latin1Bytes(name), 0, name.length) < slotCount) names.push(name);
  }
  return names;
}

/** Adds and processes jobs until the returned function is called. */
async function work(name: string, port: number): Promise<() => Promise<void>> {
  const cluster = new Cluster([{ host, port }], { redisOptions: { maxRetriesPerRequest: null } });
  const connection = createIORedisClient(cluster as never);
  const queue = new Queue(name, { connection });
  const worker = new Worker(name, async () => 'sent', { connection });
  // A script fails while only some of its keys have moved, on every server.
  const ignore = (): void => {};
  worker.on('error', ignore);
  await worker.waitUntilReady();
  const add = () => queue.add('send', {}, { removeOnComplete: 100 }).catch(ignore);
  const timer = setInterval(add, jobPeriodMs);
  return async () => {
    clearInterval(timer);
    await worker.close(true);
    await queue.close();
    cluster.disconnect();
  };
}
