/**
 * Tests `Link`, a server's outgoing connection, against a complete server: requests, messages,
 * limits and reconnection.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../../../common/base/bytes.ts';
import { Link, type LinkOptions } from '../../../common/link/link.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import type { Machine } from '../machine.ts';
import { startServer } from '../server.ts';
import { serverPort } from '../simulation.ts';
import { World } from '../world.ts';

const timeoutUs = 60_000_000;

class Line {
  readonly world = new World(7);
  readonly machine: Machine = this.world.addMachine('server');
  readonly platform: Platform = this.world.addMachine('client').boot();
  /** Everything that the link has reported, in order. */
  readonly events: string[] = [];
  readonly link: Link;

  constructor(options: Partial<LinkOptions> = {}) {
    this.link = new Link({
      platform: this.platform,
      to: { host: this.machine.address, port: serverPort },
      listener: {
        opened: () => this.events.push('opened'),
        lost: (reason) => this.events.push(`lost: ${reason}`),
        pushed: (items) => this.events.push(items.map(textOf).join(' ')),
      },
      refused: (error) => this.events.push(`refused: ${error}`),
      ...options,
    });
  }

  boot(...directives: string[]): void {
    let isUp = false;
    startServer(this.machine.boot(), () => (isUp = true), directives);
    this.until(() => isUp);
  }

  until(isTrue: () => boolean): void {
    assert.ok(this.world.runUntil(isTrue, timeoutUs));
  }

  /** Sends a request and records its reply. */
  ask(...words: string[]): void {
    this.link.send(words, (reply) => this.events.push(reply === undefined ? '-' : textOf(reply)));
  }
}

function textOf(reply: Reply): string {
  if (reply.is === 'bulk') return latin1(reply.bytes, 0, reply.bytes.length);
  if (reply.is === 'simple' || reply.is === 'error') return reply.text;
  if (reply.is === 'integer') return String(reply.value);
  return reply.is === 'array' ? reply.items.map(textOf).join(' ') : reply.is;
}

test('requests sent before the connection opens are answered in order, after AUTH', () => {
  const line = new Line({ password: 'secret', greeting: [['CLIENT', 'SETNAME', 'me']] });
  line.boot('--requirepass', 'secret');
  line.link.open();
  line.ask('SET', 'k', 'v');
  line.ask('GET', 'k');
  line.ask('CLIENT', 'GETNAME');
  line.until(() => line.events.length === 4);
  assert.deepEqual(line.events, ['opened', 'OK', 'v', 'me']);
  assert.equal(line.link.pendingCount, 0);
});

test('batched requests are answered in order, before and after the connection opens', () => {
  const line = new Line();
  line.boot();
  line.link.open();
  const numbers = Array.from({ length: 3000 }, (_, i) => String(i).padEnd(50, 'x'));
  for (const isOpen of [false, true]) {
    assert.equal(line.link.isOpen, isOpen);
    line.events.length = 0;
    line.link.batchWrites(() => {
      for (const number of numbers) line.ask('ECHO', number);
    });
    line.until(() => line.events.at(-1) === numbers.at(-1));
    assert.deepEqual(line.events.slice(isOpen ? 0 : 1), numbers);
  }
});

test('a server without a password refuses AUTH, and the link continues', () => {
  const line = new Line({ password: 'secret' });
  line.boot();
  line.link.open();
  line.ask('PING');
  line.until(() => line.events.length === 3);
  assert.match(line.events[1], /^refused: ERR AUTH <password> called without any password/);
  assert.equal(line.events[2], 'PONG');
});

test('subscription messages are not taken for replies, whatever the channel name', () => {
  const line = new Line();
  line.boot('--rename-command', 'SUBSCRIBE', 'hear');
  const other = new Link({ platform: line.platform, to: addressOf(line), listener: {} });
  line.link.open();
  other.open();
  line.link.subscribe(['hear', 'news'], () => line.events.push('heard'));
  line.until(() => line.events.length === 2);
  other.send(['PUBLISH', 'news', 'hello']);
  line.ask('PING');
  line.until(() => line.events.length === 4);
  assert.deepEqual(line.events.slice(1).sort(), ['heard', 'message news hello', 'pong ']);
});

test('a request timeout closes the connection, which is then reopened', () => {
  const line = new Line({ replyMsMax: 1000, retry: { firstMs: 100, maxMs: 400 } });
  line.boot();
  line.link.open();
  line.ask('PING');
  line.until(() => line.events.length === 2);
  line.machine.pause();
  const askedUs = line.world.nowUs;
  line.ask('PING');
  line.until(() => line.events.length === 4);
  assert.equal(Math.floor((line.world.nowUs - askedUs) / 1000), 1000);
  assert.deepEqual(line.events.slice(2), ['-', 'lost: timed out waiting for a reply']);
  line.machine.resume();
  line.until(() => line.link.isOpen);
  line.ask('PING');
  line.until(() => line.events.at(-1) === 'PONG');
});

test('reconnection attempts back off while the server is down', () => {
  const line = new Line({ retry: { firstMs: 100, maxMs: 400 } });
  const atMs: number[] = [];
  line.machine.boot();
  line.link.open();
  while (line.events.length < 6) {
    const count = line.events.length;
    line.until(() => line.events.length > count);
    atMs.push(line.world.nowUs / 1000);
  }
  const rests = atMs.slice(1).map((at, i) => at - atMs[i]);
  assert.ok(rests[0] < 110 && rests[1] >= 150 && rests[2] >= 300, String(rests));
  assert.ok(rests.every((rest) => rest < 420));
});

test('a closed link fails pending requests, and accepts no new ones', () => {
  const line = new Line();
  line.boot();
  line.link.open();
  line.ask('PING');
  line.link.close();
  line.ask('PING');
  assert.deepEqual(line.events, ['-', '-']);
  assert.ok(line.link.isClosed);
});

test('a reply that is too long ends the connection', () => {
  const line = new Line({ replyBytesMax: 1000 });
  line.boot();
  line.link.open();
  line.ask('SET', 'k', 'v'.repeat(2000));
  line.ask('GET', 'k');
  line.until(() => line.events.length === 4);
  assert.deepEqual(line.events.slice(1), ['OK', '-', 'lost: the reply is too long']);
});

function addressOf({ machine }: Line): { host: string; port: number } {
  return { host: machine.address, port: serverPort };
}
