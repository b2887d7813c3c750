/**
 * The process of one application, which `main.ts` starts and sends requests to.
 *
 *   application.js WORKLOAD [PORT | DIRECTORY]
 *
 * Without either, it connects to REDIS_URL.
 */
import { writeFileSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { createRequire } from 'node:module';
import type { Clients } from '../../harness/cpu-time.ts';
import { libraries } from '../libraries.ts';
import { floorShare } from './floor.ts';
import { workloads } from './workloads.ts';

export interface Request {
  readonly operations: number;
  /** If set, the round is profiled. The profile is saved there unless the path is empty. */
  readonly profilePath?: string | undefined;
}

export interface Round {
  readonly elapsedMs: number;
  /** See `floorShare`. It is NaN without a profile. */
  readonly floorShare: number;
}

interface Lmdb {
  open(path: string): { get(key: string): unknown; put(key: string, value: string): unknown };
}

const samplingUs = 200;
const keys = Array.from({ length: 1000 }, (_, i) => `key:${i}`);
const value = 'x'.repeat(64);
const [name, where] = process.argv.slice(2);

async function openInline() {
  const entry: string = 'starling/embedded';
  // This directory is a package of its own, in which that name means nothing.
  const own = createRequire(new URL('../../../package.json', import.meta.url))(entry);
  return (own as typeof import('../../../src/api/embedded/index.ts')).open(where, { inline: true });
}

async function start(): Promise<Clients['run']> {
  if (name === 'lmdb') {
    const db = (createRequire(import.meta.url)('lmdb') as Lmdb).open(where);
    await Promise.all(keys.map((key) => db.put(key, value)));
    return async (count) => {
      for (let i = 0; i < count; i++) db.get(keys[i % keys.length]);
    };
  }
  if (name === 'call') {
    const db = await openInline();
    await Promise.all(keys.map((key) => db.call('SET', key, value)));
    return async (count) => {
      for (let i = 0; i < count; i++) await db.call('GET', keys[i % keys.length]);
    };
  }
  const at =
    where === undefined
      ? new URL(String(process.env.REDIS_URL))
      : Number(where) || (await openInline()).ioredis.path;
  return (await (workloads[name] ?? libraries[name]).open(at)).run;
}

async function timed(operations: number): Promise<number> {
  const startMs = performance.now();
  await run(operations);
  return performance.now() - startMs;
}

async function round({ operations, profilePath }: Request): Promise<Round> {
  if (profilePath === undefined) return { elapsedMs: await timed(operations), floorShare: NaN };
  const inspector = new Session();
  inspector.connect();
  await inspector.post('Profiler.enable');
  await inspector.post('Profiler.setSamplingInterval', { interval: samplingUs });
  await inspector.post('Profiler.start');
  const elapsedMs = await timed(operations);
  const { profile } = await inspector.post('Profiler.stop');
  if (profilePath !== '') writeFileSync(profilePath, JSON.stringify(profile));
  return { elapsedMs, floorShare: floorShare(profile) };
}

const run = await start();
process.on('message', async (request: Request) => process.send?.(await round(request)));
process.on('disconnect', () => process.exit());
process.send?.('ready');
