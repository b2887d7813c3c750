/**
 * Many concurrent clients are closed, blocked, muted and sent messages at random moments. In every
 * interleaving, each client gets one well-formed reply per request, in order, until it closes. A
 * closed client receives nothing and leaves no state.
 *
 * All clients use RESP3, which separates pushes from replies. MONITOR lines are recognized by their
 * prefix.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../common/base/bytes.ts';
import { repetitions } from '../common/base/extent.conformance.ts';
import { fc } from '../common/base/fast-check.conformance.ts';
import type { Reply } from '../common/resp/reply.ts';
import { ReplyParser } from '../common/resp/reply-parser.ts';
import { requestOf, type TestClient, TestServer } from './testing.ts';

const clientCount = 5;
const password = 'secret';

const requests: readonly (readonly string[])[] = [
  ['PING'],
  ['ECHO', 'a\r\nb'],
  ['NO\r\nSUCH', 'x'],
  ['GET'],
  ['INCR', 'n'],
  ['RPUSH', 'l', 'x', 'y'],
  ['LPUSH', 'm', 'x'],
  ['BLPOP', 'l', 'm', '0'],
  ['BLPOP', 'l', '0.2'],
  ['BLMOVE', 'l', 'm', 'LEFT', 'LEFT', '1'],
  ['MULTI'],
  ['EXEC'],
  ['DISCARD'],
  ['WATCH', 'n'],
  ['SUBSCRIBE', 'c'],
  ['UNSUBSCRIBE', 'c'],
  ['PUBLISH', 'c', 'message'],
  ['MONITOR'],
  ['CLIENT', 'LIST'],
  ['CLIENT', 'KILL', 'ID', '1'],
  ['CLIENT', 'KILL', 'ID', '2'],
  ['CLIENT', 'KILL', 'TYPE', 'pubsub'],
  ['CLIENT', 'UNBLOCK', '3'],
  ['CLIENT', 'UNBLOCK', '4', 'ERROR'],
  ['CLIENT', 'PAUSE', '300', 'WRITE'],
  ['CLIENT', 'PAUSE', '100', 'ALL'],
  ['CLIENT', 'UNPAUSE'],
  ['AUTH', 'wrong'],
  ['AUTH', password],
  ['SELECT', '1'],
  ['SWAPDB', '0', '1'],
  ['ECHO', 'x'.repeat(30_000)],
  ['QUIT'],
];

/** Commands that reply with pushes. */
const repliesAreMessages: ReadonlySet<string> = new Set(['SUBSCRIBE', 'UNSUBSCRIBE']);

type Step =
  | { readonly do: 'say'; readonly who: number; readonly what: readonly number[] }
  | { readonly do: 'wait'; readonly ms: number }
  | { readonly do: 'read'; readonly who: number; readonly room: number }
  | { readonly do: 'hangUp'; readonly who: number };

const who = fc.nat({ max: clientCount - 1 });
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      do: fc.constant('say' as const),
      who,
      what: fc.array(fc.nat({ max: requests.length - 1 }), { minLength: 1, maxLength: 6 }),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ do: fc.constant('wait' as const), ms: fc.nat({ max: 400 }) }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ do: fc.constant('read' as const), who, room: fc.nat({ max: 50_000 }) }),
  },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('hangUp' as const), who }) },
);

/** A client that records its requests and everything it receives. */
class Witness {
  readonly client: TestClient;
  readonly asked: string[] = [];
  heard = '';
  readonly #isSubscriber: boolean;
  #sent = '';

  constructor(client: TestClient, isSubscriber: boolean) {
    this.client = client;
    this.#isSubscriber = isSubscriber;
    this.ask(['HELLO', '3', 'AUTH', 'default', password]);
  }

  ask(...words: readonly string[][]): void {
    for (const request of words) {
      const [name] = request;
      // Skip requests whose replies cannot be counted. A repeated MONITOR gets no reply, and a
      // subscription inside a transaction is answered with pushes instead of a reply.
      if (name === 'MONITOR' && this.asked.includes(name)) continue;
      if (this.#isSubscriber ? name === 'MULTI' : repliesAreMessages.has(name)) continue;
      if (!repliesAreMessages.has(name)) this.asked.push(name);
      this.#sent += requestOf(...request);
    }
    this.client.send(this.#sent);
    this.#sent = '';
  }

  replies(): Reply[] {
    const bytes = latin1Bytes(this.heard);
    const parser = new ReplyParser();
    const replies: Reply[] = [];
    for (let at = 0; at < bytes.length; at = parser.position) {
      const reply = parser.next(bytes, at, bytes.length);
      // A connection that is destroyed may end within a reply.
      if (reply === undefined) break;
      assert.ok(reply.is !== 'broken', 'replies follow the protocol');
      const isLine = reply.is === 'simple' && /^\d+\.\d+ \[/.test(reply.text);
      if (reply.is !== 'push' && !isLine) replies.push(reply);
    }
    return replies;
  }
}

function play(steps: readonly Step[]): void {
  const server = new TestServer({ requirepass: password });
  const { engine } = server.server;
  const witnesses = Array.from({ length: clientCount }, (_, i) => {
    return new Witness(server.connect(), i % 2 === 1);
  });
  for (const one of steps) {
    if (one.do === 'wait') {
      server.advance(one.ms);
      continue;
    }
    const witness = witnesses[one.who];
    const { client } = witness;
    if (one.do === 'hangUp') client.link.hangUp();
    else if (one.do === 'read') witness.heard += client.link.read(one.room);
    else witness.ask(...one.what.map((index) => [...requests[index]]));
    for (const { client: any } of witnesses) any.link.settle();
  }
  finish(server, witnesses);
  assert.equal(engine.sessions.size, witnesses.filter(({ client }) => client.isOpen).length);
  for (const witness of witnesses) checkReplies(witness);
  for (const { client } of witnesses) client.link.hangUp();
  const { blocking, monitors, pubsub, sessions, watched } = engine;
  assert.deepEqual(
    [sessions.size, blocking.count, blocking.keyCount, engine.waits.count(), monitors.count],
    [0, 0, 0, 0, 0],
  );
  assert.deepEqual([watched.watchers, pubsub.count('channels')], [0, 0]);
}

/** Ends all waits and reads all output. */
function finish(server: TestServer, witnesses: readonly Witness[]): void {
  const helper = server.connect();
  helper.ask('AUTH', password);
  for (let round = 0; round < 30; round++) {
    server.advance(1000);
    for (const key of ['l', 'm']) helper.ask('RPUSH', key, 'x', 'x', 'x', 'x');
    helper.ask('SWAPDB', '0', '1');
    for (const witness of witnesses) witness.heard += witness.client.heard();
  }
  helper.link.hangUp();
}

/**
 * Checks that each request got one reply, in order. Replies can be missing only if the connection
 * was closed.
 */
function checkReplies(witness: Witness): void {
  const { asked, client } = witness;
  const replies = witness.replies();
  assert.ok(replies.length <= asked.length, 'no more replies than requests');
  if (client.isOpen) assert.equal(replies.length, asked.length);
  for (const [i, reply] of replies.entries()) {
    const name = asked[i];
    const isPossible = reply.is === 'error' || isQueued(reply) || fits(name, reply);
    assert.ok(isPossible, `${name} is not answered by ${JSON.stringify(reply)}`);
  }
}

function isQueued(reply: Reply): boolean {
  return reply.is === 'simple' && reply.text === 'QUEUED';
}

/** Returns true if this is a possible reply to the command. */
function fits(name: string, reply: Reply): boolean {
  switch (name) {
    case 'PING':
      return reply.is === 'simple' && reply.text === 'PONG';
    case 'ECHO':
      return reply.is === 'bulk';
    case 'INCR':
    case 'RPUSH':
    case 'LPUSH':
    case 'PUBLISH':
      return reply.is === 'integer';
    case 'BLPOP':
    case 'EXEC':
      return reply.is === 'array' || reply.is === 'null';
    case 'BLMOVE':
      return reply.is === 'bulk' || reply.is === 'null';
    case 'CLIENT':
      return reply.is !== 'array' && reply.is !== 'null';
    case 'HELLO':
      return reply.is === 'map';
    default:
      return reply.is === 'simple' && reply.text === 'OK';
  }
}

test('interleaved clients each get their own replies, in order', async () => {
  await fc.assert(fc.property(fc.array(step, { maxLength: 60, size: 'max' }), play), {
    numRuns: repetitions(80),
  });
});
