/**
 * Compares Starling with recorded replies of Redis 8 with its modules, because no package registry
 * provides that server. The recordings and the program that replays them are not part of the
 * repository. `STARLING_RECORDINGS` names their directory. If that variable is unset,
 * `../shared/redis8` is used if it exists.
 */
import assert from 'node:assert/strict';
import { copyFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { freePort, scratchDirectory } from '../system/program.ts';
import { Peer, starling } from './peer.ts';

interface Transcript {
  readonly file: string;
  /**
   * The fraction of replies that must agree. Scenarios named `quirk` record bugs in Redis and are
   * left out.
   */
  readonly agreementMin: number;
  /** An RDB file to load first. If it is set, the scenarios only read data. */
  readonly rdb?: string;
}

const transcripts: readonly Transcript[] = [
  { file: 'json.jsonl.gz', agreementMin: 0.996 },
  { file: 'timeseries.jsonl.gz', agreementMin: 0.999 },
  { file: 'probabilistic.jsonl.gz', agreementMin: 0.9975 },
  { file: 'files/modules-reads.jsonl.gz', agreementMin: 0.99, rdb: 'files/modules.rdb' },
  { file: 'search-own.jsonl.gz', agreementMin: 0.99 },
  { file: 'search-stack.jsonl.gz', agreementMin: 0.998 },
  { file: 'files/search-reads.jsonl.gz', agreementMin: 1, rdb: 'files/search.rdb' },
];

interface Step {
  readonly c: readonly string[];
  readonly r2?: string;
  readonly r3?: string;
  readonly m?: string;
}

interface Player {
  read(path: string): { readonly name: string; readonly steps: readonly Step[] }[];
  agrees(expected: string, actual: string, mode?: string): boolean;
  connect(
    port: number,
    protocol: number,
  ): Promise<{ ask(words: readonly string[]): Promise<string>; close(): void }>;
}

const directory =
  process.env.STARLING_RECORDINGS ??
  fileURLToPath(new URL('../../../../shared/redis8', import.meta.url));
const playerPath = join(directory, 'transcript.mjs');

async function replay(t: TestContext, { agreementMin, file, rdb }: Transcript): Promise<void> {
  const player: Player = await import(pathToFileURL(playerPath).href);
  const dir = scratchDirectory(t);
  if (rdb !== undefined) copyFileSync(join(directory, rdb), join(dir, 'dump.rdb'));
  const port = await freePort();
  await Peer.start(t, starling, dir, ['--port', `${port}`, '--bind', '127.0.0.1']);
  const differences: string[] = [];
  let count = 0;
  for (const { name, steps } of player.read(join(directory, file))) {
    if (name.startsWith('quirk')) continue;
    for (const field of ['r2', 'r3'] as const) {
      if (!steps.some((step) => field in step)) continue;
      const client = await player.connect(port, field === 'r2' ? 2 : 3);
      if (rdb === undefined) await client.ask(['FLUSHALL']);
      for (const step of steps) {
        const [actual, expected] = [await client.ask(step.c), step[field]];
        if (expected === undefined) continue;
        count++;
        if (player.agrees(expected, actual, step.m)) continue;
        differences.push(JSON.stringify([name, step.c, expected, actual]).slice(0, 500));
      }
      client.close();
    }
  }
  const summary = `${count - differences.length} of ${count} replies agree`;
  t.diagnostic(summary);
  const isEnough = count > 0 && count - differences.length >= agreementMin * count;
  assert.ok(isEnough, [summary, ...differences.slice(0, 10)].join('\n'));
}

for (const transcript of existsSync(playerPath) ? transcripts : []) {
  test(`replies agree with the recording ${transcript.file}`, (t) => replay(t, transcript));
}
