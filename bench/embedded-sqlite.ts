/**
 * The part of `embedded.ts` that compares Starling with `node:sqlite`, in WAL mode with
 * `synchronous=normal`: the time to the first write, and one command at a time.
 */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import type { open as Open } from '../src/api/embedded/index.ts';
import { record, sized } from './figures/measurement.ts';
import { temporaryDirectory } from './harness/server.ts';
import { median } from './harness/statistics.ts';

interface Sqlite {
  readonly DatabaseSync: new (
    path: string,
  ) => {
    exec(sql: string): void;
    prepare(sql: string): Record<'run' | 'get', (...values: string[]) => unknown>;
    close(): void;
  };
}

const rounds = sized(9, 1);
const roundMs = sized(200, 5);
const keys = Array.from({ length: 1000 }, (_, i) => `key:${i}`);
const schema =
  'PRAGMA journal_mode = WAL; PRAGMA synchronous = normal; ' +
  'CREATE TABLE kv (key TEXT PRIMARY KEY, value TEXT) WITHOUT ROWID';
const upsert = 'INSERT OR REPLACE INTO kv VALUES (?, ?)';

const opening = (options: string): string =>
  `const db = await (await import('starling/embedded')).open(process.argv[1], ${options});`;
const firstWrites = {
  'first write, call': `${opening('{}')} await db.call('SET', 'a', '1');`,
  'first write, call, inline': `${opening('{ inline: true }')} await db.call('SET', 'a', '1');`,
  'first write, ioredis': `${opening('{}')}
    await new (await import('ioredis')).Redis(db.ioredis).set('a', '1');`,
};
const firstSqliteWrite = `
  const db = new (await import('node:sqlite')).DatabaseSync(process.argv[1] + '/kv.db');
  db.exec('${schema}');
  db.prepare('${upsert}').run('a', '1');`;

/** Returns no rows on a version of Node without `node:sqlite`. */
export async function sqliteRows(open: typeof Open): Promise<string[][]> {
  const sqlite = process.getBuiltinModule?.('node:sqlite') as Sqlite | undefined;
  if (sqlite === undefined) return [];
  return [...firstWriteRows(), ...(await commandRows(open, sqlite))];
}

function firstWriteRows(): string[][] {
  const cwd = join(import.meta.dirname, '..');
  const time = (work: string): number => {
    const directory = temporaryDirectory();
    const code = `const startMs = performance.now(); ${work}
      const ms = performance.now() - startMs;
      process.stdout.write(String(ms), () => process.exit());`;
    const args = ['--no-warnings', '--input-type=module', '-e', code, directory];
    const output = execFileSync(process.execPath, args, { cwd, encoding: 'utf8' });
    rmSync(directory, { recursive: true });
    return Number(output);
  };
  return Object.entries(firstWrites).map(([name, work]) => {
    // The first start on this version of Node makes its code cache.
    time(work);
    const pairs = Array.from({ length: rounds }, () => [time(work), time(firstSqliteWrite)]);
    return row(name, 'ms', pairs);
  });
}

async function commandRows(open: typeof Open, { DatabaseSync }: Sqlite): Promise<string[][]> {
  const directory = temporaryDirectory();
  const peer = new DatabaseSync(join(directory, 'kv.db'));
  peer.exec(schema);
  const [write, read] = [peer.prepare(upsert), peer.prepare('SELECT value FROM kv WHERE key = ?')];
  const rows: string[][] = [];
  for (const inline of [true, false]) {
    const db = await open(join(directory, String(inline)), { inline });
    const redis = new Redis(db.ioredis);
    const mode = inline ? ', inline' : '';
    const [setPeer, getPeer]: Step[] = [
      (key, value) => write.run(key, value),
      (key) => read.get(key),
    ];
    const steps: Record<string, readonly [Step, Step]> = {
      [`SET, call${mode}`]: [(key, value) => db.call('SET', key, value), setPeer],
      [`GET, call${mode}`]: [(key) => db.call('GET', key), getPeer],
      [`SET, ioredis${mode}`]: [(key, value) => redis.set(key, value), setPeer],
      [`GET, ioredis${mode}`]: [(key) => redis.get(key), getPeer],
    };
    for (const [name, [own, theirs]] of Object.entries(steps)) {
      const pairs: number[][] = [];
      while (pairs.length < rounds + 2) pairs.push([await timeUs(own), await timeUs(theirs)]);
      rows.push(row(name, 'µs', pairs.slice(2)));
    }
    await redis.quit();
    await db.close();
  }
  peer.close();
  rmSync(directory, { recursive: true });
  return rows;
}

type Step = (key: string, value: string) => unknown;

let values = 0;

/** Every write has a new value, because SQLite skips a write that changes nothing. */
async function timeUs(step: Step): Promise<number> {
  const startMs = performance.now();
  let count = 0;
  for (; performance.now() - startMs < roundMs; count += keys.length) {
    const value = String(values++).padEnd(64, 'x');
    for (const key of keys) {
      const result = step(key, value);
      if (result instanceof Promise) await result;
    }
  }
  return (1000 * (performance.now() - startMs)) / count;
}

function row(name: string, unit: string, pairs: readonly number[][]): string[] {
  const [own, SQLite] = [0, 1].map((i) => pairs.map((pair) => pair[i]));
  record({ name, unit, better: 'lower', own, peers: { SQLite } });
  const [ours, theirs] = [median(own), median(SQLite)];
  return [
    name,
    `${ours.toFixed(1)} ${unit}`,
    `${theirs.toFixed(1)} ${unit}`,
    (ours / theirs).toFixed(2),
  ];
}
