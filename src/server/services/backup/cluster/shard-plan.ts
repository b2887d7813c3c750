/**
 * Plans the restore of a cluster of Raft groups: a recovery point for each shard, and the slots to
 * take from it.
 *
 * (1) A slot comes from the shard that the latest claim in any of the backups names. That shard's
 *     own record must have the claim, because only then does its data have all keys of the slot.
 * (2) Otherwise the backup of a move's source is ahead of the target's. The shards that know of the
 *     move are set back to before it, if that is not far. If it is, the restore is refused.
 * (3) A gap matters only in a backup that slots come from. That of a removed shard just ends.
 * (4) A shard that is restored alone has the slots of its own record, despite any later claim.
 */

import { type Done, Failure } from '../../../../common/platform/failure.ts';
import { compactRangesText } from '../../../../topologies/cluster/slot-migration/slot-ranges.ts';
import {
  type Claim,
  claimOfEachSlot,
  mergeClaims,
} from '../../../../topologies/shards/map/shard-map.ts';
import { hasChangeLog, type RestorePlan, recoveryPointMs } from '../catalog.ts';
import { skewMsMax } from '../change-log/change-buffer.ts';
import { ambiguityOf } from '../history/ambiguity.ts';
import { type BackupSource, idleMsMax, planFor, pointText, secondText } from '../source.ts';
import { OwnershipReader, type OwnershipRecord } from './ownership.ts';

/** The code of the Failure for a destination that has the backups of several clusters. */
export const manyClustersCode = 'ECLUSTERS';

export interface ShardRestore {
  readonly source: BackupSource;
  readonly plan: RestorePlan;
  readonly slots: readonly number[];
  /** Why the plan ends before the time that was asked for; see (3). */
  readonly gap: Failure | undefined;
}

export interface ClusterRestore {
  /** The one with the latest data comes first. */
  readonly shards: readonly ShardRestore[];
  readonly warnings: readonly string[];
}

export interface ClusterTarget {
  /** Undefined for the latest data. */
  readonly second: number | undefined;
  /** If set, this directory decides which of the destination's clusters is meant. */
  readonly named: string | undefined;
  /** The ID of the only shard to restore; see (4). */
  readonly shard?: string | undefined;
  /** The plans that the caller has chosen, by directory. */
  readonly plans?: ReadonlyMap<string, RestorePlan>;
}

interface Candidate {
  readonly source: BackupSource;
  readonly reader: OwnershipReader;
  readonly gap: Failure | undefined;
  /** The recovery point before any step back. */
  readonly wantedMs: number;
  plan: RestorePlan;
  record?: OwnershipRecord | undefined;
}

type Shard = Candidate & { record: OwnershipRecord };

/** The result is undefined if the backups are not those of a cluster at that time. */
export function planCluster(
  sources: readonly BackupSource[],
  target: ClusterTarget,
  done: Done<ClusterRestore | undefined>,
): void {
  const { named } = target;
  const wanted = sources.find(({ directory }) => directory === named)?.clusters;
  const related = sources.filter(({ clusters = [] }) =>
    clusters.some((id) => wanted?.includes(id) ?? true),
  );
  const ambiguity = ambiguityOf(related);
  if (ambiguity !== undefined) {
    done(ambiguity);
    return;
  }
  const candidates = related.flatMap((source) => candidateOf(source, target) ?? []);
  readRecords(candidates, (failed) => {
    const shards = failed ?? shardsOf(candidates, named);
    if (shards instanceof Failure) done(shards);
    else if (target.shard !== undefined) done(planAlone(shards, target.shard));
    else if (shards.length === 0) done(undefined);
    else assignSlots(shards, target.second === undefined ? idleMsMax : skewMsMax, done);
  });
}

function candidateOf(source: BackupSource, target: ClusterTarget): Candidate | undefined {
  const { directory, files } = source;
  const exact = target.plans?.get(directory) ?? planFor(files, target.second);
  const plan = exact instanceof Failure ? planFor(files, target.second, true) : exact;
  if (plan instanceof Failure) return undefined;
  // Without a change log, the shards have no second in common.
  const gap = exact instanceof Failure && hasChangeLog(plan.snapshot) ? exact : undefined;
  const reader = new OwnershipReader(source);
  return { source, reader, gap, plan, wantedMs: recoveryPointMs(plan) };
}

function readRecords([one, ...rest]: readonly Candidate[], done: Done<undefined>): void {
  if (one === undefined) {
    done(undefined);
    return;
  }
  one.reader.read(one.plan, (record) => {
    if (record instanceof Failure) {
      done(new Failure(record.code, `${one.source.directory}: ${record.message}`));
      return;
    }
    one.record = record;
    readRecords(rest, done);
  });
}

/** Returns the shards of the cluster that is meant, those with the latest data first. */
function shardsOf(candidates: readonly Candidate[], named: string | undefined): Shard[] | Failure {
  const all = candidates
    .filter((one): one is Shard => one.record !== undefined)
    .sort((a, b) => b.wantedMs - a.wantedMs);
  const chosen = candidates.find(({ source }) => source.directory === named);
  const meant = chosen
    ? all.filter(({ record }) => record.cluster === chosen.record?.cluster)
    : all.filter((one) => !isSuperseded(one.record.cluster, all));
  const clusters = new Map(meant.map(({ record, source }) => [record.cluster, source.directory]));
  if (clusters.size > 1) {
    const advice = `Specify the directory of one of its shards: ${[...clusters.values()].join(', ')}`;
    return new Failure(manyClustersCode, `The destination holds several clusters. ${advice}`);
  }
  // After RAFT RECOVER, a shard may continue in another directory.
  return meant.filter((one) => one === meant.find(({ record }) => record.id === one.record.id));
}

/** Returns true if a restored cluster has continued this one's backup, and has the later data. */
function isSuperseded(cluster: string, latestFirst: readonly Shard[]): boolean {
  const latest = latestFirst.find(({ record }) => record.cluster === cluster);
  return latestFirst.some(
    ({ source, wantedMs }) =>
      source.clusters?.includes(cluster) && wantedMs > (latest?.wantedMs ?? 0),
  );
}

function planAlone(shards: readonly Shard[], id: string): ClusterRestore | Failure {
  const shard = shards.find(({ record }) => record.id === id);
  if (shard === undefined) {
    const known = shards.map(({ record }) => record.id).join(', ') || 'none';
    return new Failure('ENOENT', `The backup has no shard ${id} at that time. It has: ${known}`);
  }
  const claims = claimOfEachSlot(shard.record.claims);
  return resultOf([shard], [claims.flatMap(([, , owner], slot) => (owner === id ? slot : []))]);
}

function assignSlots(
  shards: readonly Shard[],
  backMsMax: number,
  done: Done<ClusterRestore>,
): void {
  const claims = shards.map(({ record }) => claimOfEachSlot(record.claims));
  const latest = claimOfEachSlot(shards.map(({ record }) => record.claims).reduce(mergeClaims));
  const knows = (i: number, slot: number): boolean => isSame(claims[i][slot], latest[slot]);
  const places = new Map(shards.map(({ record }, i) => [record.id, i]));
  const slots = shards.map((): number[] => []);
  const lacking: number[] = [];
  for (const [slot, [, , owner]] of latest.entries()) {
    const i = places.get(owner);
    (i !== undefined && knows(i, slot) ? slots[i] : lacking).push(slot);
  }
  if (lacking.length === 0) {
    done(resultOf(shards, slots));
    return;
  }
  const ahead = shards.filter((_, i) => lacking.some((slot) => knows(i, slot)));
  const refusal = misfit(shards, ahead[0], { lacking, latest });
  if (!ahead.every((one) => stepBack(one, backMsMax))) {
    done(refusal);
    return;
  }
  readRecords(ahead, (failed) => {
    const { cluster } = shards.find((one) => !ahead.includes(one))?.record ?? {};
    const isOther = ({ record }: Candidate): boolean =>
      record === undefined || record.cluster !== (cluster ?? record.cluster);
    if (failed !== undefined || ahead.some(isOther)) done(failed ?? refusal);
    else assignSlots(shards, backMsMax, done);
  });
}

function isSame(one: Claim, other: Claim): boolean {
  return one[2] === other[2] && one[3] === other[3];
}

/** Moves the shard's plan to before its record. Returns false if that is impossible or too far. */
function stepBack(shard: Shard, backMsMax: number): boolean {
  const plan = planFor(shard.source.files, shard.record.second - 1, true);
  if (plan instanceof Failure) return false;
  const pointMs = recoveryPointMs(plan);
  if (pointMs >= recoveryPointMs(shard.plan) || pointMs < shard.wantedMs - backMsMax) return false;
  shard.plan = plan;
  return true;
}

function misfit(
  shards: readonly Shard[],
  witness: Shard,
  { lacking, latest }: { readonly lacking: readonly number[]; readonly latest: readonly Claim[] },
): Failure {
  const id = latest[lacking[0]][2];
  const ranges = compactRangesText(lacking.filter((slot) => latest[slot][2] === id));
  const owner = shards.find(({ record }) => record.id === id);
  const point = owner && pointText(recoveryPointMs(owner.plan));
  const why =
    owner === undefined
      ? 'which has no backup of that time'
      : `whose data in ${owner.source.directory} is that of ${point}`;
  return new Failure(
    'ENOENT',
    `The backups of the shards do not fit together: slots ${ranges} had moved to shard ${id}, ` +
      `${why}. Restore a time before ${secondText(witness.record.second)}`,
  );
}

function resultOf(shards: readonly Shard[], slots: readonly number[][]): ClusterRestore {
  const used = shards
    .map((shard, i) => ({ ...shard, slots: slots[i] }))
    .filter((shard) => shard.slots.length > 0);
  const warnings = used.flatMap(({ plan, source, wantedMs }) => {
    const pointMs = recoveryPointMs(plan);
    const restored = `${source.directory} is restored to ${pointText(pointMs)}`;
    const why = 'because slots then moved to a shard whose backup lacks them';
    if (pointMs < wantedMs) return `${restored} instead of ${pointText(wantedMs)}, ${why}`;
    const [newest] = used;
    if (pointMs >= newest.wantedMs - idleMsMax) return [];
    return `${restored}, although ${newest.source.directory} reaches ${pointText(newest.wantedMs)}`;
  });
  return { shards: used, warnings };
}
