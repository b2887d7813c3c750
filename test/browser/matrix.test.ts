/**
 * Sends the requests of the command matrix (`test/matrix`) to `starling/browser` in Chromium, and
 * compares the replies with those of a standalone server on Node.js. Each command meets each shape
 * of data. As in the matrix, commands that describe the server itself are not compared.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bundleIfOld } from '../../scripts/bundle.ts';
import { Prng } from '../../src/common/base/prng.ts';
import type { Reply } from '../../src/common/resp/reply.ts';
import type { Words } from '../compat/differential/wire.ts';
import { openPage, skip } from '../console/browser.ts';
import { code, indexes } from '../matrix/case.ts';
import type { Client } from '../matrix/client.ts';
import { commandsOf, earlyMs, limits, shapeCount, shapeOf, startMs } from '../matrix/data.ts';
import { drawRequest, type Request } from '../matrix/requests.ts';
import { Stage } from '../matrix/stage.ts';
import { table } from '../matrix/table.ts';
import { Verdict } from '../matrix/verdict.ts';
import { sampleCode, sampleNames } from '../system/module-samples.ts';
import { listen, scriptPage, withLibrary } from './site.ts';

/** The order matters: a query must not depend on an unspecified result, and a sweep comes last. */
const entries = ['query', 'keys', 'definition', 'sweep']
  .flatMap((reach) => table.filter((entry) => entry.reach === reach))
  .filter(({ name }) => !/subscribe|^watch$/.test(name));

interface Batch {
  readonly setup: readonly Words[];
  readonly requests: readonly (readonly Words[])[];
  readonly directives: Readonly<Record<string, string>>;
  readonly modules: readonly string[];
  readonly timesMs: readonly number[];
}

/** Runs in the page. Returns the last reply of each request, with bytes as arrays. */
async function runBatch({ directives, modules, requests, setup, timesMs }: Batch): Promise<string> {
  const replyOf = (value: unknown): unknown => {
    if (value === null) return { is: 'null' };
    if (value instanceof Error) return { is: 'error', text: value.message };
    if (value instanceof Uint8Array) return { is: 'bulk', bytes: [...value] };
    if (Array.isArray(value)) return { is: 'array', items: value.map(replyOf) };
    return typeof value === 'string'
      ? { is: 'simple', text: value }
      : { is: 'integer', value: `${value}` };
  };
  const load = (text: string) =>
    new Function('module', `${text}; return module.exports.default`)({});
  Date.now = () => timesMs[0];
  const db = await Starling.open({ directives, modules: modules.map(load) });
  const connection = db.connection();
  const sendAll = async (commands: readonly Words[]): Promise<unknown> => {
    const replies = commands.map(([name, ...words]) => {
      const bytes = words.map((word) => Uint8Array.from(word, (char) => char.charCodeAt(0)));
      return connection.callBuffer(name, ...bytes).catch((error) => error);
    });
    return replyOf((await Promise.all(replies)).at(-1));
  };
  await sendAll(setup);
  Date.now = () => timesMs[1];
  const replies: unknown[] = [];
  for (const commands of requests) replies.push(await sendAll(commands));
  await db.close();
  return JSON.stringify(replies);
}

function linesOf({ entry, isTransaction, words }: Request): Words[] {
  const prelude = entry.name === 'himport|set' ? commandsOf('HIMPORT PREPARE fields 7 z') : [];
  return [...prelude, ...(isTransaction ? [['MULTI'], words, ['EXEC']] : [words])];
}

function revived(name: string, value: unknown): unknown {
  if (name === 'bytes') return Uint8Array.from(value as number[]);
  if (name === 'text') return Buffer.from(value as string).toString('latin1');
  return name === 'value' ? BigInt(value as string) : value;
}

test("the replies to the matrix's requests are those of Node.js", { skip }, async (t) => {
  await bundleIfOld();
  const page = await openPage(t, await listen(t, withLibrary({ 'index.html': scriptPage })));
  const directives: Record<string, string> = { databases: '4', 'enable-debug-command': 'yes' };
  for (let i = 0; i < limits.length; i += 2) directives[limits[i].slice(2)] = limits[i + 1];
  const modules = sampleNames.map(sampleCode);
  for (let round = 0; round < shapeCount; round++) {
    const prng = new Prng(round + 1);
    const requests = entries.map((entry, i): Request => {
      const request = drawRequest(entry, shapeOf(i + round, i), prng);
      // The clock stands still, so a blocking command would never time out.
      const isTransaction = request.isTransaction || entry.flags.includes('blocking');
      return { ...request, protocol: 2, isTransaction };
    });
    const data = requests.flatMap((request) => request.setup);
    const setup = [...code, ...commandsOf(`DEBUG SET-ACTIVE-EXPIRE 0; ${indexes}`), ...data];
    const timesMs = [startMs, earlyMs + 1];
    const batch = { setup, requests: requests.map(linesOf), directives, modules, timesMs };
    const replies: Reply[] = JSON.parse(await page.evaluate(runBatch, batch), revived);

    const stage = new Stage(round);
    const node = stage.add('standalone').boot();
    node.askAll(setup);
    stage.wallMs = timesMs[1];
    const verdict = new Verdict(requests);
    for (const [i, request] of requests.entries()) {
      const expected = node.send(linesOf(request));
      stage.until(`${request.words[0]} returns`, () => expected.isDone, 1);
      expected.close();
      const all = [...expected.replies.slice(0, -1), replies[i]];
      const client = { replies: all, pushes: [], isLost: false } as unknown as Client;
      verdict.compareReplies({ request, node, client, expected, hops: 0 });
    }
    assert.deepEqual(verdict.problems, []);
  }
});
