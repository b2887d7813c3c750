/**
 * Tells the deletions that a slot migration makes from those of clients. Both are a DEL or an
 * UNLINK in the change log, but a restore that stopped at the former would lack all later writes.
 *
 * (1) The log of a Raft shard records its slots. Clients cannot delete a key of any other slot.
 * (2) In other clusters only the times show it. An atomic migration deletes the keys after the
 *     shard has lost their slot. MIGRATE deletes them earlier, when the target logs a RESTORE.
 */
import { keySlot } from '../../common/base/crc16.ts';
import { Failure } from '../../common/platform/failure.ts';
import { type RestorePlan, recoveryPointMs } from '../../server/services/backup/catalog.ts';
import { skewMsMax } from '../../server/services/backup/change-log/change-buffer.ts';
import {
  type ChangeSearch,
  findChanges,
  type Matcher,
  type SectionStart,
} from '../../server/services/backup/change-search.ts';
import { OwnershipReader } from '../../server/services/backup/cluster/ownership.ts';
import type { LoggedCommand } from '../../server/services/backup/segment.ts';
import { type BackupSource, isRaftShard } from '../../server/services/backup/source.ts';
import { parseJson } from '../../topologies/raft/json-checks.ts';
import {
  isOwnership,
  type Ownership,
  ownershipMark,
} from '../../topologies/shards/map/shard-map.ts';
import { required } from '../client/refusal.ts';
import { outcome } from './outcome.ts';
import { type Claim, isShard, movesOf, readShard } from './shards.ts';

/** A claim is dated up to this long after the start of the second in which the slots changed. */
const claimDelayMs = 2000;
const skewSeconds = skewMsMax / 1000;

export class SlotMoves {
  /** For each shard, the seconds in which a search has met a migration. */
  readonly #seconds = new Map<BackupSource, Set<number>>();
  readonly #claims = new Map<BackupSource, readonly Claim[]>();
  readonly #sources: readonly BackupSource[];

  constructor(sources: readonly BackupSource[]) {
    this.#sources = sources;
  }

  secondsOf(source: BackupSource): Set<number> {
    const seconds = this.#seconds.get(source) ?? new Set();
    this.#seconds.set(source, seconds);
    return seconds;
  }

  /** Returns the `refine` of a search that skips the deletions of migrations. */
  skipping(source: BackupSource): ChangeSearch['refine'] {
    if (!isRaftShard(source) && !isShard(source)) return undefined;
    return (matcher, section, done) => {
      const refined = isRaftShard(source)
        ? this.#byRecords(source, matcher, section.plan)
        : this.#byTimes(source, matcher, section);
      refined.then(done, (error: unknown) => {
        if (!(error instanceof Failure)) throw error;
        done(error);
      });
    };
  }

  /** See (1). */
  async #byRecords(source: BackupSource, matcher: Matcher, plan: RestorePlan): Promise<Matcher> {
    let record = required(
      await outcome<Ownership | undefined>((done) => new OwnershipReader(source).read(plan, done)),
    );
    return (file, command) => {
      const text = command.name === 'ping' ? command.argument(1) : '';
      if (text.startsWith(ownershipMark)) {
        const next = parseJson(text.slice(ownershipMark.length), isOwnership);
        if (next !== undefined && source.clusters?.includes(next.cluster)) record = next;
        this.secondsOf(source).add(command.second);
      }
      const change = matcher(file, command);
      if (change === undefined || record === undefined || !isDeletion(command)) return change;
      const slot = slotOf(command);
      const claim = record.claims.find(([first, last]) => first <= slot && slot <= last);
      return claim?.[2] === record.id ? change : undefined;
    };
  }

  /** See (2). */
  async #byTimes(source: BackupSource, matcher: Matcher, section: SectionStart): Promise<Matcher> {
    const claims = await this.#claimsOf(source);
    const hasArrived = await this.#arrivalTest(source, section);
    const lastWithoutMs: number[] = [];
    const isLeaving = (slot: number, second: number): boolean => {
      if (!hasArrived(slot, second)) return false;
      lastWithoutMs[slot] ??= claims.findLast(({ slots }) => !slots.includes(slot))?.atMs ?? 0;
      return lastWithoutMs[slot] >= second * 1000;
    };
    let current: { readonly claim: Claim; readonly slots: ReadonlySet<number> } | undefined;
    return (file, command) => {
      const change = matcher(file, command);
      if (change === undefined || !isDeletion(command)) return change;
      const { second } = command;
      const slot = slotOf(command);
      const claim = claims.findLast(({ atMs }) => atMs < second * 1000 + claimDelayMs) ?? claims[0];
      if (current?.claim !== claim) current = { claim, slots: new Set(claim.slots) };
      if (current.slots.has(slot) && !isLeaving(slot, second)) return change;
      this.secondsOf(source).add(second);
      return undefined;
    };
  }

  /** Returns a test of whether another shard got keys of a slot at about some second. */
  async #arrivalTest(
    source: BackupSource,
    section: SectionStart,
  ): Promise<(slot: number, second: number) => boolean> {
    const arrivals = new Map<number, number[]>();
    const sinceSecond = Math.floor(recoveryPointMs(section.plan) / 1000) - skewSeconds;
    const toSecond = Math.floor(section.endMs / 1000) + skewSeconds;
    const isRecent = ({ atMs }: Claim): boolean => atMs >= sinceSecond * 1000;
    const note: Matcher = (_, command): undefined => {
      if (command.name !== 'restore' && command.name !== 'restore-asking') return;
      const slot = slotOf(command);
      const seconds = arrivals.get(slot) ?? [];
      if (seconds.at(-1) !== command.second) seconds.push(command.second);
      arrivals.set(slot, seconds);
    };
    const search = { newMatcher: () => note, count: 1, sinceSecond, toSecond };
    const starts: { readonly second: number; readonly slots: ReadonlySet<number> }[] = [];
    const changesSlots = movesOf(await this.#claimsOf(source)).some(isRecent);
    for (const other of changesSlots ? this.#sources : []) {
      const claims = other === source ? [] : await this.#claimsOf(other);
      if (!claims.some(isRecent)) continue;
      required(await outcome<unknown>((done) => findChanges(other, search, done)));
      // The backup of a new shard starts after its first keys have arrived.
      const slots = new Set(claims.find((claim) => claim.slots.length > 0)?.slots);
      starts.push({ second: Math.floor(claims[0].atMs / 1000), slots });
    }
    return (slot, second) => {
      const isNear = (at: number): boolean => Math.abs(at - second) <= skewSeconds;
      if (arrivals.get(slot)?.some(isNear)) return true;
      return starts.some((start) => isNear(start.second) && start.slots.has(slot));
    };
  }

  async #claimsOf(source: BackupSource): Promise<readonly Claim[]> {
    const claims = this.#claims.get(source) ?? (await readShard(source)).claims;
    this.#claims.set(source, claims);
    return claims;
  }
}

function isDeletion({ count, name }: LoggedCommand): boolean {
  return count > 1 && (name === 'del' || name === 'unlink');
}

function slotOf({ bounds, bytes }: LoggedCommand): number {
  return keySlot(bytes, bounds[2], bounds[3]);
}
