/** A command that is usually short takes long once, in each way that a command can be run. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../common/base/bytes.ts';
import type { Context } from '../database/engine/context.ts';
import type { RequestBatch } from '../database/engine/request-batch.ts';
import { requestOf, TestServer } from './testing.ts';

const slowUs = 500_000;
const short = ['ZPOPMIN', 'z', '1'];
const slow = ['ZPOPMIN', 'z', '99'];
const pops = [...Array.from({ length: 40 }, () => short), slow, short, short];
const lua = pops.map((words) => `redis.call('${words.join("', '")}')`).join('\n');

function zpopminOf({ server }: TestServer) {
  const command = server.engine.registry.find(latin1Bytes('zpopmin'), 0, 'zpopmin'.length);
  assert.ok(command !== undefined);
  return command;
}

const textOf = (requests: readonly string[][]): string =>
  requests.map((words) => requestOf(...words)).join('');

/** The writes that a client makes. */
const ways: Readonly<Record<string, readonly string[]>> = {
  'on its own': pops.map((words) => requestOf(...words)),
  'in a pipeline of the same command': [textOf(pops)],
  'in a mixed pipeline': [textOf(pops.flatMap((words) => [words, ['GET', 'k']]))],
  'in a transaction': [textOf([['MULTI'], ...pops, ['EXEC']])],
  'in a script': [requestOf('EVAL', lua, '0')],
};

for (const [way, writes] of Object.entries(ways)) {
  test(`a slow call of a fast command is logged and counted ${way}`, () => {
    const subject = new TestServer();
    const command = zpopminOf(subject);
    const { run } = command;
    const slowRun = (ctx: Context): void => {
      if (ctx.args.is(2, slow[2])) subject.stall(slowUs);
      run?.(ctx);
    };
    Object.assign(command, { run: slowRun });
    const client = subject.connect();
    for (const text of writes) client.send(text);
    client.heard();
    const entries = subject.server.engine.logs.slow.latest(9);
    assert.deepEqual(
      entries.filter(({ words }) => words[0] !== 'EVAL').map(({ value, words }) => [value, words]),
      [[slowUs, slow]],
    );
    const line = `cmdstat_zpopmin:calls=${pops.length},usec=${slowUs},`;
    assert.match(client.ask('INFO', 'commandstats'), new RegExp(line));
  });
}

test('a slow batch of pops is logged once', () => {
  const subject = new TestServer();
  const command = zpopminOf(subject);
  const { runSimilar } = command;
  const slowBatch = (ctx: Context, batch: RequestBatch, first: number, count: number) => {
    subject.stall(slowUs);
    return runSimilar?.(ctx, batch, first, count);
  };
  Object.assign(command, { runSimilar: slowBatch });
  const client = subject.connect();
  client.ask('ZADD', 'z', ...'1 a 2 b 3 c 4 d'.split(' '));
  client.send(requestOf('ZPOPMIN', 'z').repeat(3));
  const entries = subject.server.engine.logs.slow.latest(9);
  assert.deepEqual(
    entries.map(({ value, words }) => [value, words]),
    [[slowUs, ['ZPOPMIN', 'z']]],
  );
});
