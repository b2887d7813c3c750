/** Consumer groups on a replica and after an AOF replay must equal those of the primary. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import type { Feed } from '../../engine/feed.ts';
import { type Part, type Plain, type TestEngine, testEngine } from '../../engine/testing.ts';
import { connectionCommands } from '../connection/connection.ts';
import { streamCommands } from './stream.ts';

const newEngine = (): TestEngine => testEngine([streamCommands, connectionCommands]);

/** Returns a primary, its replica, and a server that replays its AOF. */
function servers(): [TestEngine, TestEngine, TestEngine] {
  const [primary, replica, log] = [newEngine(), newEngine(), newEngine()];
  const [toReplica, toLog] = [replica, log].map((copy) => {
    const link = copy.session();
    link.session.isPrimary = true;
    return (parts: readonly Part[]): void => {
      // A copy applies each command a little later.
      copy.nowMs = primary.nowMs + 7;
      assert.doesNotMatch(link.wire(...parts), /^-/);
    };
  });
  const recorder = primary.engine.feed as Feed;
  const feedOf = (...links: (typeof toLog)[]): Feed => {
    const command = (_: number, parts: readonly Part[]): void => {
      for (const link of links) link(parts);
    };
    return {
      ...recorder,
      command,
      verbatim: (db, args) =>
        command(
          db,
          Array.from({ length: args.count }, (_, i) => args.slice(i)),
        ),
      part: (to) => (to === 'redis8' ? undefined : feedOf(to === 'log' ? toLog : toReplica)),
    };
  };
  primary.engine.feed = feedOf(toReplica, toLog);
  return [primary, replica, log];
}

/** Returns the stream and its groups. As in Redis, each server has its own times of consumers. */
function stateOf({ run }: TestEngine): Plain {
  const withoutTimes = (reply: Plain): Plain =>
    Array.isArray(reply)
      ? reply.map((item, i) => (/^(seen|active)-time$/.test(reply[i - 1]) ? 0 : withoutTimes(item)))
      : reply;
  return withoutTimes(run('XINFO', 'STREAM', 's', 'FULL', 'COUNT', 0));
}

test('an entry that is released after it was deleted stays pending everywhere', () => {
  for (const removal of ['XDEL s 1', 'XTRIM s MAXLEN 0']) {
    const [primary, ...copies] = servers();
    const requests = ['XADD s 1 f v', 'XGROUP CREATE s g 0', 'XREADGROUP GROUP g c STREAMS s >'];
    for (const request of [...requests, removal, 'XNACK s g FAIL IDS 1 1']) {
      primary.run(...request.split(' '));
    }
    for (const { run } of [primary, ...copies]) {
      assert.deepEqual(run('XPENDING', 's', 'g', '-', '+', 9), [['1-0', '', -1, 1]]);
    }
  }
});

slowTest('trimming with DELREF stops at its threshold, inside a node or between two', () => {
  const ids = [1, 2, 3, 4, 6, 7, 8, 9, 10];
  for (let count = 0; count <= ids.length; count++) {
    const kept = ids.slice(count).map((id) => `${id}-0`);
    for (const threshold of [`MAXLEN ${kept.length}`, `MINID ${kept[0] ?? 11}`]) {
      const [primary, replica] = servers();
      const run = (request: string) => primary.run(...request.split(' '));
      const idsOf = (request: string) => (run(request) as Plain[][]).map(([id]) => id);
      for (const { keyspace } of [primary, replica]) keyspace.values.streams.maxNodeEntries = 4;
      for (let id = 1; id <= 10; id++) run(`XADD s ${id} f v`);
      run('XDEL s 5');
      run('XGROUP CREATE s g 0');
      run('XREADGROUP GROUP g c STREAMS s >');
      assert.equal(run(`XTRIM s ${threshold} DELREF`), count);
      assert.deepEqual(idsOf('XRANGE s - +'), kept);
      assert.deepEqual(idsOf('XPENDING s g - + 99'), kept);
      // The replica deletes the entries one at a time.
      assert.deepEqual(stateOf(primary), stateOf(replica));
    }
  }
});

/** A word in parentheses is one of its alternatives, with `_` for a space or for nothing. */
const requests = [
  'XADD s NEXT f v',
  'XADD s NEXT f v',
  'XADD s (KEEPREF|DELREF|ACKED) MAXLEN (_|~) 6 NEXT f v',
  'XREADGROUP GROUP G C COUNT N (_|_|NOACK|CLAIM_N) STREAMS s >',
  'XREADGROUP GROUP G C COUNT N STREAMS s (>|0|ID)',
  'XNACK s G (SILENT|FAIL|FATAL) IDS 2 ID ID (_|RETRYCOUNT_N) (_|FORCE)',
  'XCLAIM s G C N ID ID (_|IDLE_N) (_|RETRYCOUNT_N) (_|FORCE) (_|JUSTID) (_|_|LASTID_ID)',
  'XAUTOCLAIM s G C N (0|ID) COUNT N (_|JUSTID)',
  '(XACK_s_G|XDEL_s) ID',
  '(XACKDEL_s_G|XDELEX_s) (KEEPREF|DELREF|ACKED) IDS 2 ID ID',
  'XTRIM s (MAXLEN_N|MINID_ID|MINID_~_ID) (KEEPREF|DELREF|ACKED)',
  'XGROUP (CREATE|CREATE|SETID) s G (0|$|ID) (_|ENTRIESREAD_N)',
  'XGROUP (CREATECONSUMER_s_G_C|DELCONSUMER_s_G_C|DELCONSUMER_s_G_C|DESTROY_s_G)',
];

slowTest('random stream commands leave the same groups on a replica and in the AOF', () => {
  for (let seed = 1; seed <= repetitions(12); seed++) {
    const prng = new Prng(seed);
    const pick = (choices: readonly string[]): string => choices[prng.below(choices.length)];
    const [primary, replica, log] = servers();
    let last = 0;
    const words: Readonly<Record<string, () => string | number>> = {
      NEXT: () => ++last,
      ID: () => Math.max(1, last - prng.below(8)),
      N: () => prng.below(5),
      G: () => pick(['g', 'g', 'h']),
      C: () => pick(seed % 3 === 0 ? ['a', 'b', ''] : ['a', 'b']),
    };
    for (const { keyspace } of [primary, replica, log]) keyspace.values.streams.maxNodeEntries = 4;
    primary.run('XGROUP', 'CREATE', 's', 'g', 0, 'MKSTREAM');
    for (let step = 0; step < 400; step++) {
      const request = pick(requests)
        .replace(/\((.*?)\)/g, (_, choices: string) => pick(choices.split('|')))
        .split(/[ _]+/)
        .filter(Boolean)
        .map((word) => words[word]?.() ?? word);
      primary.nowMs += prng.below(3);
      primary.run(...request);
      const where = `seed ${seed}, step ${step}: ${request.join(' ')}`;
      const state = stateOf(primary);
      assert.deepEqual(stateOf(replica), state, `replica, ${where}`);
      assert.deepEqual(stateOf(log), state, `AOF, ${where}`);
    }
  }
});
