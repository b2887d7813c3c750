/**
 * Compares Starling with recorded replies of Redis 8 with its modules, because no package registry
 * provides that server. The recordings and the program that replays them are not part of the
 * repository. `STARLING_RECORDINGS` names their directory. If that variable is unset,
 * `../shared/redis8` is used, and the tests are skipped if it does not exist.
 *
 * Every reply must agree, except those in `transcript-differences.tsv`, and each of those must
 * still differ. Scenarios named `quirk` record bugs in Redis and are left out.
 */
import assert from 'node:assert/strict';
import { copyFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { freePort } from '../system/ports.ts';
import { scratchDirectory } from '../system/program.ts';
import { Peer, starling } from './peer.ts';

interface Transcript {
  readonly file: string;
  /** An RDB file to load first. If it is set, the scenarios only read data. */
  readonly rdb?: string;
}

const transcripts: readonly Transcript[] = [
  { file: 'json.jsonl.gz' },
  { file: 'timeseries.jsonl.gz' },
  { file: 'probabilistic.jsonl.gz' },
  { file: 'files/modules-reads.jsonl.gz', rdb: 'files/modules.rdb' },
  { file: 'search-own.jsonl.gz' },
  { file: 'search-stack.jsonl.gz' },
  { file: 'files/search-reads.jsonl.gz', rdb: 'files/search.rdb' },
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

const chosenDirectory = process.env.STARLING_RECORDINGS;
const directory = chosenDirectory ?? join(import.meta.dirname, '../../../shared/redis8');
const playerPath = join(directory, 'transcript.mjs');
const skip = chosenDirectory === undefined && !existsSync(playerPath) && 'no recordings';

const listUrl = new URL('transcript-differences.tsv', import.meta.url);
const knownDifferences = readFileSync(listUrl, 'utf8')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'))
  .map((line) => line.split('\t'));

/** Identifies a reply: the scenario, the index of the step and the protocol. */
function replyId(scenario: string, step: number, protocol: number): string {
  return `${scenario}\t${step}/${protocol}`;
}

function knownIn(file: string): Set<string> {
  const ids = knownDifferences
    .filter(([recording]) => recording === file)
    .flatMap(([, scenario, steps]) =>
      steps.split(' ').flatMap((text) => {
        const [step, protocol] = text.split('/').map(Number);
        return (protocol === undefined ? [2, 3] : [protocol]).map((each) =>
          replyId(scenario, step, each),
        );
      }),
    );
  return new Set(ids);
}

/** Search was recorded with version 8.0. These are the errors that 8.8 has reworded. */
const rewordings: readonly (readonly [RegExp, string])[] = [
  [/^-No such parameter/, '-Parameter not found'],
  [/^-Property (`.*`) not loaded nor in pipeline/, '-Property not loaded nor in pipeline: $1'],
  [/^-Property is not present in document or pipeline/, '-Property not loaded nor in pipeline'],
  [/^(-.* is irrelevant for )'ADHOC_BF'/, '$1the selected'],
  [/^-(Error parsing vector similarity parameters): (.*)/, '-$2 ($1)'],
];

function reworded(reply: string): string {
  return rewordings.reduce((text, [old, current]) => text.replace(old, current), reply);
}

/** The errors of version 8.0 also have no codes, such as `SEARCH_SYNTAX`. */
function withoutCodes(reply: string): string {
  return reply.replace(/^([-+])SEARCH_[A-Z_]+ /gm, '$1');
}

/** Plays a recording and returns a description of each reply that differs, by its ID. */
async function replay(t: TestContext, { file, rdb }: Transcript): Promise<Map<string, string>> {
  const player: Player = await import(pathToFileURL(playerPath).href);
  const dir = scratchDirectory(t);
  if (rdb !== undefined) copyFileSync(join(directory, rdb), join(dir, 'dump.rdb'));
  const port = await freePort();
  await Peer.start(t, starling, dir, ['--port', `${port}`, '--bind', '127.0.0.1']);
  const differences = new Map<string, string>();
  let count = 0;
  for (const { name, steps } of player.read(join(directory, file))) {
    if (name.startsWith('quirk')) continue;
    for (const protocol of [2, 3] as const) {
      const field = `r${protocol}` as const;
      if (!steps.some((step) => field in step)) continue;
      const client = await player.connect(port, protocol);
      if (rdb === undefined) await client.ask(['FLUSHALL']);
      for (const [index, step] of steps.entries()) {
        const [actual, expected] = [withoutCodes(await client.ask(step.c)), step[field]];
        if (expected === undefined) continue;
        count++;
        if (player.agrees(reworded(expected), actual, step.m)) continue;
        const parts = [step.c, expected, actual].map((part) => JSON.stringify(part).slice(0, 300));
        differences.set(replyId(name, index, protocol), parts.join('\n    '));
      }
      client.close();
    }
  }
  assert.ok(count > 0, 'the recording is empty');
  t.diagnostic(`${count - differences.size} of ${count} replies agree`);
  return differences;
}

for (const transcript of transcripts) {
  test(`replies agree with the recording ${transcript.file}`, { skip }, async (t) => {
    const differences = await replay(t, transcript);
    const known = knownIn(transcript.file);
    const added = [...differences].filter(([id]) => !known.has(id));
    const problems = [
      ...added.map(([id, text]) => `differs, but is not listed: ${id}\n    ${text}`),
      ...[...known].filter((id) => !differences.has(id)).map((id) => `listed, but agrees: ${id}`),
    ];
    assert.ok(problems.length === 0, problems.join('\n'));
  });
}

test('each known difference names a recording, a scenario, steps and a reason', () => {
  assert.ok(knownDifferences.length > 0);
  for (const row of knownDifferences) {
    const [recording, , steps, reason] = row;
    const isRecording = transcripts.some(({ file }) => file === recording);
    const hasSteps = /^\d+(\/[23])?( \d+(\/[23])?)*$/.test(steps);
    assert.ok(row.length === 4 && isRecording && hasSteps && reason !== '', row.join('\t'));
  }
});
