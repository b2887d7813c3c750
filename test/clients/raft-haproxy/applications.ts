/**
 * Five applications that know only one URL. Each produces numbered jobs and works them off, with
 * its library's default settings for connections and retries.
 */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { type Host, loopback } from '../../system/raft/network.ts';

export const python = '/usr/bin/python3';
const program = join(import.meta.dirname, 'jobs.py');
const periodMs = 100;

export class Application {
  readonly name: string;
  readonly acknowledged = new Set<number>();
  readonly done = new Set<number>();
  /** Every distinct error and warning, with its count. */
  readonly errors = new Map<string, number>();
  /** Resolves when the producer has stopped. */
  stop: () => Promise<unknown> = async () => {};

  constructor(name: string) {
    this.name = name;
  }

  readonly failed = (error: unknown): void => {
    const text = String(error).replace(/^\[[^\]]*\] /, '');
    // The frames of a Python traceback are indented.
    if (!/^\S/.test(text)) return;
    this.errors.set(text, (this.errors.get(text) ?? 0) + 1);
  };

  produce(send: (job: number) => Promise<unknown>): void {
    let isStopped = false;
    const running = (async () => {
      for (let job = 1; !isStopped; job++) {
        await send(job).then(() => this.acknowledged.add(job), this.failed);
        await sleep(periodMs);
      }
    })();
    this.stop = () => {
      isStopped = true;
      return running;
    };
  }

  async consume(take: () => Promise<unknown>): Promise<never> {
    for (;;) {
      try {
        this.done.add(Number(await take()));
      } catch (error) {
        this.failed(error);
        await sleep(periodMs);
      }
    }
  }

  countOf(pattern: RegExp): number {
    return [...this.errors].reduce((sum, [text, n]) => sum + (pattern.test(text) ? n : 0), 0);
  }

  get unfinished(): number[] {
    return [...this.acknowledged].filter((job) => !this.done.has(job));
  }

  /** Starts a role of jobs.py. Returns a function that stops its producer. */
  runPython(url: string, role: string, host = loopback): () => Promise<unknown> {
    const [command, ...args] = [...host.prefix, python, '-B', program, url, role];
    const child = spawn(command, args);
    createInterface(child.stderr).on('line', this.failed);
    const stopped = new Promise<void>((resolve) => {
      createInterface(child.stdout).on('line', (line) => {
        const [event, job] = line.split(' ');
        if (event === 'acknowledged' || event === 'done') this[event].add(Number(job));
        else if (event === 'stopped') resolve();
        else if (event === 'error') this.failed(line);
      });
    });
    return () => {
      child.stdin.end();
      return stopped;
    };
  }
}

/** These three push to the list of their own name, and move each job to the list `NAME:taken`. */
export async function startListUsers(url: string): Promise<Application[]> {
  const ioredis = new Application('ioredis');
  const [one, two] = [new Redis(url), new Redis(url)].map((it) => it.on('error', ioredis.failed));
  ioredis.produce((job) => one.rpush('ioredis', job));
  void ioredis.consume(() => two.blmove('ioredis', 'ioredis:taken', 'LEFT', 'RIGHT', 0));

  const nodeRedis = new Application('node-redis');
  const connect = () => createClient({ url }).on('error', nodeRedis.failed).connect();
  const [three, four] = [await connect(), await connect()];
  nodeRedis.produce((job) => three.rPush('node-redis', `${job}`));
  void nodeRedis.consume(() => four.blMove('node-redis', 'node-redis:taken', 'LEFT', 'RIGHT', 0));

  const redisPy = new Application('redis-py');
  redisPy.stop = redisPy.runPython(url, 'redis-py');
  return [ioredis, nodeRedis, redisPy];
}

export function startBullmq(url: string): Application {
  const bullmq = new Application('BullMQ');
  const connection = { url };
  const queue = new Queue('jobs', { connection }).on('error', bullmq.failed);
  // By default, a job whose worker never got it is found only after 30 seconds.
  const stalls = { lockDuration: 4000, stalledInterval: 2000, maxStalledCount: 20 };
  const worker = new Worker('jobs', async ({ data }) => void bullmq.done.add(data.job), {
    connection,
    ...stalls,
  });
  worker.on('error', bullmq.failed);
  bullmq.produce((job) => queue.add('work', { job }));
  return bullmq;
}

/** The load balancer keeps each host on one member, so separate hosts put all members to use. */
export function startCelery(url: string, worker: Host, producer: Host): Application {
  const celery = new Application('Celery');
  celery.runPython(url, 'live', worker);
  celery.stop = celery.runPython(url, 'celery-producer', producer);
  return celery;
}
