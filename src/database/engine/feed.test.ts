/**
 * Tests the bytes that the change feed buffers for the AOF and for replicas. The feed groups
 * commands into units. A unit holds the changes of one command, transaction or script.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../common/base/bytes.ts';
import { fc } from '../../common/base/fast-check.conformance.ts';
import { RequestParser } from '../../common/resp/request-parser.ts';
import { encodeRequest } from '../../common/resp/request-writer.ts';
import { Args } from './args.ts';
import { ChangeFeed, FeedStream } from './feed.ts';

const clock = { nowMs: 1_700_000_000_000 };

function argsOf(...words: string[]): Args {
  const bytes = latin1Bytes(words.join(''));
  const bounds = new Int32Array(2 * words.length);
  let at = 0;
  for (const [i, word] of words.entries()) {
    bounds[2 * i] = at;
    at += word.length;
    bounds[2 * i + 1] = at;
  }
  const args = new Args();
  args.set(bytes, bounds, words.length);
  return args;
}

function request(...words: string[]): string {
  const bytes = encodeRequest(words);
  return latin1(bytes, 0, bytes.length);
}

function textOf(stream: FeedStream): string {
  return latin1(stream.bytes, 0, stream.length);
}

function make(): { feed: ChangeFeed; stream: FeedStream } {
  const feed = new ChangeFeed();
  const stream = new FeedStream(clock);
  feed.add(stream);
  return { feed, stream };
}

test('a command is written as a request, after a SELECT if the database changes', () => {
  const { feed, stream } = make();
  feed.verbatim(0, argsOf('set', 'k', 'a value of more than nine bytes'));
  feed.unitEnds(true);
  feed.command(12, ['DEL', latin1Bytes('k'), 7]);
  feed.unitEnds(true);
  feed.verbatim(12, argsOf('incr', 'n'));
  feed.unitEnds(true);
  assert.equal(
    textOf(stream),
    request('SELECT', '0') +
      request('set', 'k', 'a value of more than nine bytes') +
      request('SELECT', '12') +
      request('DEL', 'k', '7') +
      request('incr', 'n'),
  );
});

test('a request is written in canonical form, whatever separated its arguments', async () => {
  const parser = new RequestParser({ maxBulkBytes: 1000 });
  const lengths = fc.array(fc.nat(120), { minLength: 1, maxLength: 12 });
  const change = fc.option(fc.tuple(fc.nat(), fc.constantFrom(...'\r\n $*019x')));
  await fc.assert(
    fc.property(lengths, change, fc.nat(9), (given, changed, before) => {
      const bytes = latin1Bytes(
        '$'.repeat(before) + request(...given.map((length, i) => `${i % 10}`.repeat(length))),
      );
      if (changed !== null) {
        const [at, byte] = changed;
        bytes[before + (at % (bytes.length - before))] = byte.charCodeAt(0);
      }
      const count = parser.next(bytes, before, bytes.length);
      parser.forget();
      if (count <= 0) return;
      const args = new Args();
      args.set(parser.source, parser.bounds, count);
      const { feed, stream } = make();
      feed.verbatim(0, args);
      assert.equal(textOf(stream), request('SELECT', '0') + request(...args.texts(0)));
    }),
    { numRuns: 2000 },
  );
});

test('several commands of a unit are a transaction, with the SELECT inside', () => {
  const { feed, stream } = make();
  feed.command(3, ['DEL', 'k']);
  feed.verbatim(3, argsOf('set', 'k', 'v'));
  feed.unitEnds(true);
  assert.equal(
    textOf(stream),
    request('MULTI') +
      request('SELECT', '3') +
      request('DEL', 'k') +
      request('set', 'k', 'v') +
      request('EXEC'),
  );
});

test('unrelated consecutive commands are not wrapped in a transaction', () => {
  const { feed, stream } = make();
  feed.command(0, ['DEL', 'a']);
  feed.command(0, ['DEL', 'b']);
  feed.unitEnds(false);
  feed.command(0, ['DEL', 'c']);
  feed.unitEnds(true);
  assert.equal(
    textOf(stream),
    request('SELECT', '0') + request('DEL', 'a') + request('DEL', 'b') + request('DEL', 'c'),
  );
});

test('a timestamped stream annotates each second once, never within a transaction', () => {
  const { feed, stream } = make();
  stream.isStamped = true;
  feed.command(0, ['DEL', 'a']);
  feed.command(0, ['DEL', 'b']);
  feed.unitEnds(true);
  feed.command(0, ['DEL', 'c']);
  feed.unitEnds(true);
  const text = textOf(stream);
  assert(text.startsWith('#TS:1700000000\r\n*1\r\n$5\r\nMULTI\r\n'));
  assert.equal(text.indexOf('#TS', 1), -1);
});

test('every stream gets the same commands, and tracks its own selected database', () => {
  const { feed, stream } = make();
  feed.verbatim(1, argsOf('set', 'a', 'b'));
  feed.unitEnds(true);
  stream.taken(stream.length);
  const late = new FeedStream(clock);
  feed.add(late);
  feed.verbatim(1, argsOf('set', 'c', 'd'));
  feed.command(1, ['DEL', 'a']);
  feed.unitEnds(true);
  const unit = request('set', 'c', 'd') + request('DEL', 'a') + request('EXEC');
  assert.equal(textOf(stream), request('MULTI') + unit);
  assert.equal(textOf(late), request('MULTI') + request('SELECT', '1') + unit);
  feed.remove(stream);
  feed.remove(late);
  assert.equal(feed.isEmpty, true);
});

test('a stream accepts requests of any size, and drops the bytes that were consumed', () => {
  const { feed, stream } = make();
  const long = 'x'.repeat(3_000_000);
  feed.verbatim(0, argsOf('set', 'k', long));
  feed.unitEnds(true);
  const whole = request('SELECT', '0') + request('set', 'k', long);
  assert.equal(textOf(stream), whole);
  stream.taken(10);
  assert.equal(textOf(stream), whole.slice(10));
  stream.taken(stream.length);
  assert.deepEqual([stream.length, stream.bytes.length], [0, 16 * 1024]);
});

test('after a change of file the database is selected again', () => {
  const { feed, stream } = make();
  feed.command(0, ['DEL', 'a']);
  feed.unitEnds(true);
  stream.taken(stream.length);
  stream.forgetDatabase();
  feed.command(0, ['DEL', 'b']);
  feed.unitEnds(true);
  assert.equal(textOf(stream), request('SELECT', '0') + request('DEL', 'b'));
});

test('a suspended unit is not part of the stream until it has ended', () => {
  const feed = new ChangeFeed();
  const stream = new FeedStream({ nowMs: 0 });
  feed.add(stream);
  feed.command(1, ['SET', 'a', 1]);
  feed.holdUnit();
  assert.equal(stream.length, 0);
  feed.command(2, ['DEL', 'x']);
  feed.unitEnds(true);
  feed.resumeUnit();
  feed.command(1, ['SET', 'b', 2]);
  feed.unitEnds(true);
  const words = latin1(stream.bytes, 0, stream.length).match(/[A-Za-z]+|(?<=\$1\r\n)\d/g);
  assert.equal(words?.join(' '), 'SELECT 2 DEL x MULTI SELECT 1 SET a 1 SET b 2 EXEC');
});

test('a long unit is not copied back into the stream in each slice', () => {
  const { feed, stream } = make();
  const { length: capacity } = stream.bytes;
  feed.command(0, ['DEL', 'before']);
  feed.unitEnds(true);
  let others = request('SELECT', '0') + request('DEL', 'before');
  let unit = request('MULTI') + request('SELECT', '0');
  for (let slice = 0; slice < 2000; slice++) {
    const before = stream.length;
    feed.resumeUnit();
    assert.equal(stream.length, before);
    if (slice === 1000) unit += request('SELECT', '3');
    feed.command(slice < 1000 ? 0 : 3, ['INCR', `key:${slice}`]);
    unit += request('INCR', `key:${slice}`);
    feed.holdUnit();
    if (slice !== 500) continue;
    feed.command(7, ['DEL', 'between']);
    feed.unitEnds(true);
    others += request('SELECT', '7') + request('DEL', 'between');
  }
  assert.equal(stream.bytes.length, capacity);
  feed.resumeUnit();
  feed.unitEnds(true);
  feed.command(3, ['DEL', 'after']);
  feed.unitEnds(true);
  assert.equal(textOf(stream), others + unit + request('EXEC') + request('DEL', 'after'));
});

test('a part of the feed goes to the log or to replicas alone', () => {
  const feed = new ChangeFeed();
  const log = new FeedStream({ nowMs: 0 });
  const replicas = new FeedStream({ nowMs: 0 });
  replicas.takesMessages = true;
  assert.equal(feed.part('log'), undefined);
  feed.add(log);
  feed.add(replicas);
  feed.part('log')?.command(0, ['SET', 'a', 1]);
  feed.part('replicas')?.command(0, ['SET', 'b', 2]);
  feed.unitEnds(true);
  assert.equal(textOf(log), request('SELECT', '0') + request('SET', 'a', '1'));
  assert.equal(textOf(replicas), request('SELECT', '0') + request('SET', 'b', '2'));
});
