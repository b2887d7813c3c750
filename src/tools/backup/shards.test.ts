import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { slotCount } from '../../common/base/crc16.ts';
import { Failure } from '../../common/platform/failure.ts';
import { backupFiles } from '../../server/services/backup/catalog.ts';
import { slotsName } from '../../server/services/backup/names.ts';
import type { BackupSource } from '../../server/services/backup/source.ts';
import { type Claim, isUnusedShard, planShards, type Shard } from './shards.ts';

const half = slotCount / 2;

function claim(second: number, epoch: number, from: number, to: number): Claim {
  const slots = Array.from({ length: to - from }, (_, i) => from + i);
  return { atMs: second * 1000, epoch, slots };
}

function shard(directory: string, ...claims: Claim[]): Shard {
  return { directory, claims };
}

function planned(shards: readonly Shard[], second: number | undefined): string {
  const parts = planShards(shards, second);
  if (parts instanceof Failure) return parts.message;
  return parts.map(({ directory, slots }) => `${directory}:${slots.size}`).join(' ');
}

test('every slot must be covered by a shard', () => {
  const a = shard('a', claim(9, 1, 0, half));
  const b = shard('b', claim(9, 2, half, slotCount));
  assert.equal(planned([a, b], undefined), 'a:8192 b:8192');
  assert.equal(planned([a, b], 30), 'a:8192 b:8192');
  assert.equal(planned([b], 30), 'No shard in the backup covers the slots 0-8191');
});

test('slots belong to the shard that owned them at the target time', () => {
  const a = shard('a', claim(9, 1, 0, slotCount), claim(30, 1, 0, half));
  const b = shard('b', claim(9, 0, 0, 0), claim(29, 3, half, slotCount));
  // This shard was partitioned and never learned that its slots had moved.
  const old = shard('old', claim(9, 0, 0, 9));
  assert.equal(planned([a, b, old], 20), 'a:16384');
  assert.equal(planned([a, b, old], 40), 'a:8192 b:8192');
  assert.match(planned([a, b, old], 30), /^Slots were migrating .*:30Z.* is .*:27Z$/);
});

test('a directory that was started later takes over only from then on', () => {
  const first = shard('first', claim(9, 1, 0, slotCount));
  for (const epoch of [1, 2]) {
    const second = shard('second', claim(50, epoch, 0, slotCount));
    assert.equal(planned([first, second], 20), 'first:16384');
    assert.equal(planned([first, second], 60), 'second:16384');
  }
});

test('a directory without a snapshot is ignored only if its node never had a slot', async () => {
  const withClaim = (text: string): BackupSource => {
    const name = slotsName({ atMs: 9000, stream: 'aaaa0001', number: 0 });
    return {
      directory: 'shard-a',
      files: backupFiles([{ name, sizeBytes: text.length }]),
      store: { readAt: (_directory, _name, _range, done) => done(latin1Bytes(text)) },
    };
  };
  assert.equal(await isUnusedShard(withClaim('\n')), true);
  assert.equal(await isUnusedShard(withClaim('0-9\n')), false);
  assert.equal(await isUnusedShard(withClaim('damaged')), false);
});
