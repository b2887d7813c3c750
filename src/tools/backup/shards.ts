/**
 * Finds the shards in a cluster's backup that together owned all slots at one point in time. Each
 * shard has its own directory, where it records claims. A claim lists the slots that the shard
 * owned from a given time.
 *
 * (1) A slot belongs to the claim with the highest epoch, as in the cluster itself. A key in a
 *     shard's backup is restored only if the key's slot belongs to that shard.
 * (2) A time within one second of a slot migration cannot be restored, because the shards did not
 *     learn of the migration at the same instant.
 * (3) Without a target time, each shard is restored to its own latest data. If the cluster was shut
 *     down cleanly, the restore therefore includes its last writes.
 */

import { latin1 } from '../../common/base/bytes.ts';
import { slotCount } from '../../common/base/crc16.ts';
import { Failure } from '../../common/platform/failure.ts';
import { damagedFile, misplacedFile } from '../../server/services/backup/file-faults.ts';
import type { SlotsFile } from '../../server/services/backup/names.ts';
import { nameLine } from '../../server/services/backup/segment.ts';
import { type BackupSource, secondText } from '../../server/services/backup/source.ts';
import { readWholeFile } from '../../server/services/backup/whole-file.ts';
import {
  rangesOfSlots,
  readSlotRanges,
  slotRangesText,
  slotsOfRanges,
} from '../../topologies/cluster/slot-migration/slot-ranges.ts';
import { required } from '../client/refusal.ts';
import { outcome } from './outcome.ts';

/** The slots that a shard owned from a given time. */
export interface Claim {
  readonly atMs: number;
  readonly epoch: number;
  readonly slots: readonly number[];
}

export interface Shard {
  readonly directory: string;
  /** In chronological order. */
  readonly claims: readonly Claim[];
}

/** The slots to restore from one shard. */
export interface ShardPart {
  readonly directory: string;
  readonly slots: ReadonlySet<number>;
}

export function isShard({ files }: BackupSource): boolean {
  return files.some(({ is }) => is === 'slots');
}

/**
 * Returns true for the directory of a node that has neither a snapshot nor ever had a slot. Earlier
 * releases left one behind for each node that became a replica during its first snapshot.
 */
export async function isUnusedShard(source: BackupSource): Promise<boolean> {
  if (!isShard(source) || source.files.some(({ is }) => is === 'snapshot')) return false;
  for (const file of source.files.filter((one) => one.is === 'slots')) {
    const claim = await readClaim(source, file);
    if (claim instanceof Failure || claim.slots.length > 0) return false;
  }
  return true;
}

/** Throws if a claim cannot be read: skipping it could silently leave out keys. */
export async function readShard(source: BackupSource): Promise<Shard> {
  const claims: Claim[] = [];
  for (const file of source.files) {
    if (file.is === 'slots') claims.push(required(await readClaim(source, file)));
  }
  return { directory: source.directory, claims };
}

async function readClaim(
  { directory, store }: BackupSource,
  file: SlotsFile,
): Promise<Claim | Failure> {
  const bytes = await outcome<Uint8Array>((done) => readWholeFile(store, directory, file, done));
  if (bytes instanceof Failure) return bytes;
  const path = `${directory}/${file.name}`;
  // Files written by earlier releases have no second line with the file's name.
  const [, text, rest] = /^(.*)\n(#.*\r\n)?$/.exec(latin1(bytes, 0, bytes.length)) ?? [];
  if (text === undefined) return damagedFile(path);
  if (rest !== undefined && rest !== nameLine(file.name)) return misplacedFile(path);
  const ranges = text === '' ? [] : readSlotRanges(text);
  if (ranges === undefined) return damagedFile(path);
  return { atMs: file.atMs, epoch: file.number, slots: slotsOfRanges(ranges) };
}

/**
 * Returns the slots to restore from each shard as of `second`. If `second` is undefined, the latest
 * claims are used.
 */
export function planShards(
  shards: readonly Shard[],
  second: number | undefined,
): readonly ShardPart[] | Failure {
  if (second === undefined) return ownersAt(shards, Number.POSITIVE_INFINITY);
  const quiet = quietSecond(shards, second);
  if (quiet === second) return ownersAt(shards, second);
  const why = `Slots were migrating between shards around ${secondText(second)}`;
  return new Failure('EAGAIN', `${why}. The nearest earlier point is ${secondText(quiet)}`);
}

/** Returns the latest second, up to `second`, that is not next to a slot migration; see (2). */
function quietSecond(shards: readonly Shard[], second: number): number {
  const moves = shards.flatMap(({ claims }) => movesOf(claims));
  const seconds = moves.map(({ atMs }) => Math.floor(atMs / 1000)).sort((a, b) => b - a);
  let at = second;
  for (const moved of seconds) if (Math.abs(at - moved) <= 1) at = moved - 2;
  return at;
}

/** Returns the claims of a shard that change its slots. */
export function movesOf(claims: readonly Claim[]): Claim[] {
  return claims.filter((claim, i) => i > 0 && !isSame(claim.slots, claims[i - 1].slots));
}

function isSame(one: readonly number[], other: readonly number[]): boolean {
  return one.length === other.length && one.every((slot, i) => slot === other[i]);
}

/** Returns the slots that each shard owned at `second`; see (1). */
export function ownersAt(shards: readonly Shard[], second: number): ShardPart[] | Failure {
  const endMs = (second + 1) * 1000;
  const claims = shards.flatMap(({ claims: all, directory }) => {
    const claim = all.findLast(({ atMs }) => atMs < endMs) ?? all[0];
    return claim === undefined ? [] : [{ ...claim, directory }];
  });
  // Sort the claims so that the winning claim for a slot is applied last. A claim recorded after
  // `second` sorts first, so it gets only the slots that no other claim covers.
  const isMade = ({ atMs }: Claim): number => (atMs < endMs ? 1 : 0);
  claims.sort((a, b) => isMade(a) - isMade(b) || a.epoch - b.epoch || a.atMs - b.atMs);
  const owners = new Array<string | undefined>(slotCount).fill(undefined);
  for (const { directory, slots } of claims) for (const slot of slots) owners[slot] = directory;
  const slotsOf = (directory: string | undefined): number[] =>
    owners.flatMap((owner, slot) => (owner === directory ? [slot] : []));
  const orphans = slotsOf(undefined);
  if (orphans.length > 0) {
    const ranges = slotRangesText(rangesOfSlots(orphans));
    return new Failure('ENOENT', `No shard in the backup covers the slots ${ranges}`);
  }
  return shards
    .map(({ directory }) => ({ directory, slots: new Set(slotsOf(directory)) }))
    .filter(({ slots }) => slots.size > 0);
}
