/**
 * Tests extracting lost writes, which the new primary never received, from a former primary's AOF.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { stringCommands } from '../../../database/commands/string/string.ts';
import { transactionCommands } from '../../../database/commands/transactions/transactions.ts';
import { ChangeFeed, FeedStream } from '../../../database/engine/feed.ts';
import { Registry } from '../../../database/engine/registry/registry.ts';
import type { Lineage } from '../lineage.ts';
import { lostInLog } from './lost-log.ts';

const [first, second] = ['a', 'b'].map((letter) => letter.repeat(40));
const registry = new Registry([stringCommands, transactionCommands]);

/** Propagates commands to an AOF and to a replication stream that starts at offset 5000. */
class Feeding {
  readonly feed = new ChangeFeed();
  readonly log = new FeedStream({ nowMs: 0 });
  readonly stream = new FeedStream({ nowMs: 0 });
  id = first;

  constructor() {
    this.log.annotatesOffset = true;
    this.feed.add(this.log);
    this.feed.add(this.stream);
    this.feed.position = this;
  }

  get offset(): number {
    return 5000 + this.stream.length;
  }

  /** Propagates the commands as one atomic write, and returns the replication offset after it. */
  unit(database: number, ...commands: readonly (readonly string[])[]): number {
    for (const words of commands) this.feed.command(database, words);
    this.feed.unitEnds(true);
    return this.offset;
  }

  /** Adds a PING, which goes to the replication stream but not to the AOF. */
  ping(): void {
    this.stream.addParts(this.stream.database, ['PING']);
    this.stream.unitEnds(false);
  }

  tail(from = 0): { readonly bytes: Uint8Array; readonly isWhole: boolean } {
    return { bytes: this.log.bytes.slice(from, this.log.length), isWhole: from === 0 };
  }
}

function divergedAt(offset: number): Lineage {
  return { id: second, offset: 90_000, secondId: first, secondOffset: offset + 1 };
}

function words(text: string | undefined): string | undefined {
  return text?.replace(/\*\d+\r\n|\$\d+\r\n/g, '').replaceAll('\r\n', ' ');
}

test('the result has the commands after any divergence offset, in their databases', () => {
  const feeding = new Feeding();
  const positions = [feeding.unit(0, ['SET', 'a', '1'])];
  feeding.ping();
  positions.push(feeding.unit(2, ['SET', 'b', '2'], ['SET', 'c', '3']));
  positions.push(feeding.unit(2, ['SET', 'd', '4']));
  feeding.ping();
  positions.push(feeding.unit(0, ['SET', 'e', '5']));
  const reported = positions.map((offset) =>
    lostInLog(registry, feeding.tail(), divergedAt(offset)),
  );
  assert.deepEqual(
    reported.map((lost) => words(lost?.text)),
    [
      'SELECT 2 MULTI SET b 2 SET c 3 EXEC SET d 4 SELECT 0 SET e 5 ',
      'SELECT 2 SET d 4 SELECT 0 SET e 5 ',
      'SELECT 0 SET e 5 ',
      '',
    ],
  );
  assert.deepEqual(
    reported.map((lost) => [lost?.divergedAt, lost?.firstOffset, lost?.commands]),
    positions.map((offset, index) => [offset, offset, [4, 2, 1, 0][index]]),
  );
});

test('a write is not lost because the new primary lacks a later mark of the backup', () => {
  const feeding = new Feeding();
  const diverged = feeding.unit(0, ['INCR', 'a']);
  feeding.ping();
  feeding.log.note('#CUT:c0ffee012345:1000\r\n');
  feeding.log.annotateOffset(feeding.id, feeding.offset);
  assert.equal(lostInLog(registry, feeding.tail(), divergedAt(diverged))?.commands, 0);
  assert.equal(lostInLog(registry, feeding.tail(), divergedAt(diverged - 1))?.commands, 1);
});

test('the result gives its first known offset, and excludes other histories', () => {
  const feeding = new Feeding();
  feeding.unit(0, ['SET', 'a', '1']);
  const lost = lostInLog(registry, feeding.tail(), divergedAt(3000));
  assert.deepEqual([lost?.divergedAt, lost?.commands], [3000, 1]);
  assert.equal(lost?.firstOffset, 5000);
  const strange = { ...divergedAt(3000), secondId: 'c'.repeat(40) };
  assert.equal(lostInLog(registry, feeding.tail(), strange), undefined);
});

test('the tail of a long file is read from a full offset annotation', () => {
  const feeding = new Feeding();
  const big = 'v'.repeat(600_000);
  feeding.unit(3, ['SET', 'big', `\n#REPL:1:0:${first}\r\n${big}`]);
  feeding.unit(3, ['SET', 'big', big]);
  const diverged = feeding.unit(3, ['SET', 'c', '3']);
  feeding.unit(3, ['SET', 'd', '4']);
  const text = latin1(feeding.log.bytes, 0, feeding.log.length);
  for (const from of [10, text.indexOf('vvv') + 5]) {
    const lost = lostInLog(registry, feeding.tail(from), divergedAt(diverged));
    assert.equal(words(lost?.text), 'SELECT 3 SET d 4 ');
  }
  const broken = { bytes: latin1Bytes('garbage'), isWhole: false };
  assert.equal(lostInLog(registry, broken, divergedAt(diverged)), undefined);
});
