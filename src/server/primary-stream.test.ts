/** Tests how a replica applies its primary's stream, however it is split into reads. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../common/base/bytes.ts';
import { fc } from '../common/base/fast-check.conformance.ts';
import { Digester } from '../database/engine/digest.ts';
import { fakeSession } from '../database/persistence/aof/fake-session.ts';
import { PrimaryStream } from '../topologies/replication/replica/stream.ts';
import { requestOf, TestServer } from './testing.ts';

interface Applied {
  readonly bytes: string;
  readonly digest: string;
  readonly complaints: readonly string[];
  readonly pendingBytes: number;
}

/**
 * Feeds the stream to a replica in reads that end at the offsets in `cuts`. The buffer of each read
 * is overwritten once the replica has processed it.
 */
function apply(text: string, cuts: readonly number[]): Applied {
  const { server } = new TestServer();
  const { engine } = server;
  const session = fakeSession(engine.keyspace.nowMs);
  let bytes = '';
  const complaints: string[] = [];
  const stream = new PrimaryStream(engine, session, server.batch, {
    applied: (source, start, end) => {
      bytes += latin1(source, start, end);
    },
    reportError: (line) => complaints.push(line),
  });
  const all = latin1Bytes(text);
  const ends = [...cuts.map((cut) => cut % (all.length + 1)), all.length].sort((a, b) => a - b);
  let at = 0;
  for (const end of ends) {
    const read = all.slice(at, end);
    if (!stream.take(read, 0, read.length)) break;
    read.fill(0xa5);
    at = end;
  }
  const digest = new Digester(engine.keyspace).dataSet();
  return { bytes, digest, complaints, pendingBytes: stream.pendingBytes };
}

const key = fc.constantFrom('a', 'b', 'c');
const simple = fc.oneof(
  fc.tuple(key, fc.string({ maxLength: 30 })).map(([name, value]) => requestOf('SET', name, value)),
  key.map((name) => requestOf('INCR', `n${name}`)),
  fc.nat(3).map((db) => requestOf('SELECT', `${db}`)),
  fc.constant(requestOf('PING')),
);
const unit = fc.oneof(
  { weight: 4, arbitrary: simple },
  {
    weight: 1,
    arbitrary: fc
      .array(simple, { maxLength: 4 })
      .map((all) => requestOf('MULTI') + all.join('') + requestOf('EXEC')),
  },
);
const cuts = fc.array(fc.nat(1000), { maxLength: 15 });

test('a stream is applied and forwarded identically however it is split', async () => {
  await fc.assert(
    fc.property(fc.array(unit, { maxLength: 12 }), cuts, fc.nat(40), (units, at, missing) => {
      const text = units.join('');
      const whole = apply(text, []);
      assert.equal(whole.bytes, text);
      assert.deepEqual(apply(text, at), whole);
      // If the stream is cut short, only complete commands and transactions are applied.
      const short = text.slice(0, Math.max(0, text.length - missing));
      const applied = apply(short, at);
      let good = '';
      for (const next of units) {
        if (good.length + next.length > short.length) break;
        good += next;
      }
      assert.equal(applied.bytes, good);
      assert.equal(applied.pendingBytes, short.length - good.length);
      assert.equal(applied.digest, apply(good, []).digest);
    }),
    { numRuns: 40 },
  );
});

test('newlines between units are not counted as part of the stream', () => {
  const set = requestOf('SET', 'a', 'b');
  const { bytes, complaints } = apply(`\n\n${set}\n${set}\n`, [1, 5, 40]);
  assert.equal(bytes, set + set);
  assert.deepEqual(complaints, []);
});

test('the stream stops before a command that cannot be run', () => {
  const good = requestOf('SET', 'a', 'b');
  const inUnit = requestOf('MULTI') + good + requestOf('NO-SUCH', 'x') + requestOf('EXEC');
  for (const bad of [requestOf('NO-SUCH', 'x'), requestOf('SET', 'a'), inUnit]) {
    for (const at of [[], [good.length + 5], [good.length, good.length + bad.length - 3]]) {
      const { bytes, complaints, digest } = apply(good + bad + requestOf('SET', 'a', 'c'), at);
      assert.equal(bytes, good);
      assert.deepEqual(complaints, []);
      assert.equal(digest, apply(good, []).digest);
    }
  }
});

test('a protocol error ends the stream', () => {
  const { bytes, complaints } = apply(`${requestOf('SET', 'a', 'b')}SET a c\r\n`, []);
  assert.equal(bytes, requestOf('SET', 'a', 'b'));
  assert.match(complaints[0], /master stream corruption/);
});
