/**
 * Finds the history of a data set whose origin the server was not told: data files without a
 * record, the data of a primary that makes no backups or is no Starling server, and a Raft group
 * that was recovered or has no history yet.
 *
 * (1) All servers with the same data arrive at the same ID, because it is derived from the
 *     replication ID or the group's tag.
 * (2) Nothing tells a replica whether a primary with a new replication ID has loaded its former
 *     data. The new history has a parent only if it has at least half of the parent's keys.
 *     Otherwise a restore has to be told which is meant.
 * (3) A lone primary begins a history beside a backup without records. Nothing shows that it has
 *     written that backup, and that its directory is no copy.
 */
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import { settingsFiles } from '../group-files.ts';
import type { BackupHost, GroupOrigin } from '../host.ts';
import type { BackupDirectory } from '../listing.ts';
import { listOutline } from '../pruning/outline.ts';
import type { StoredFile } from '../store.ts';
import { groupOf, type Membership } from './membership.ts';
import { idDigits, none, type Origin, type Records, unrecorded } from './records.ts';
import { HistoryTree } from './tree.ts';

export interface Question {
  /** The data that this server had before. `keys` is absent after a restart. */
  readonly former: { readonly id: string; readonly keys?: number | undefined } | undefined;
  /** The ID that the primary has given to data of unknown origin. */
  readonly announced: string | undefined;
  /** True if the data is still that of `former`. */
  readonly isUnchanged: boolean;
}

type Directory = BackupDirectory & { readonly history: Membership };

const recentMs = 120_000;

export function lookUpHistory(
  server: BackupHost,
  { question, target }: { readonly question: Question; readonly target: Directory },
  done: Done<Origin>,
): void {
  const { directory, history, store } = target;
  const { nowMs } = server.engine.keyspace;
  const { announced, former, isUnchanged } = question;
  const answer = (origin: Origin): void => {
    if (announced === undefined || announced === origin.id) done(origin);
    else if (history.records.originOf(origin.id) === undefined && origin !== unrecorded)
      done({ ...origin, id: announced });
    else
      done({
        id: announced,
        kind: 'copied',
        parent: origin.id,
        seenMs: server.engine.keyspace.nowMs,
      });
  };
  const decide = (outline: readonly StoredFile[] | undefined): void => {
    const { records } = history;
    const known =
      (isUnchanged && former && records.originOf(former.id)) || recorded(server, records);
    const group = server.raft?.settings.backup.origin;
    if (announced !== undefined && records.originOf(announced))
      done(records.originOf(announced) as Origin);
    else if (known !== undefined) answer(known);
    else if (outline === undefined) {
      listOutline({ directory, store }, nowMs - recentMs, (files) =>
        files instanceof Failure ? done(files) : withRecords(files),
      );
    } else if (group !== undefined) done(ofGroup(group, { records, outline, nowMs }));
    else answer(ofServer(server, question, { records, outline, nowMs }));
  };
  // A record precedes its server's files, so only a later listing of the records covers them all.
  const withRecords = (outline?: readonly StoredFile[]): void =>
    history.list((unlisted) => (unlisted === undefined ? decide(outline) : done(unlisted)));
  withRecords();
}

function keysOf({ engine }: BackupHost): number {
  return engine.keyspace.databases.reduce((sum, { size }) => sum + size, 0);
}

interface Listing {
  readonly records: Records;
  readonly outline: readonly StoredFile[];
  readonly nowMs: number;
}

/** Returns the history that another server with the same data has recorded. */
function recorded(server: BackupHost, records: Records): Origin | undefined {
  const { history, id, isRaftMember, isReplica } = server.replication;
  const ofStream = (stream: string): string | undefined =>
    records.all.find((one) => stream.startsWith(one.replicationId) && !records.isSetAside(one.id))
      ?.id;
  if (isRaftMember) return records.originOf(records.ofGroup(groupOf(server)) ?? ofStream(id) ?? '');
  const former = ofStream(history.secondId);
  // A copy of a primary's RDB file has the same former ID as the primary after its upgrade.
  const mayContinue = isReplica || former === unrecorded.id;
  return records.originOf(ofStream(id) ?? (mayContinue ? former : undefined) ?? '');
}

function ofGroup({ source, tag }: GroupOrigin, { nowMs, outline, records }: Listing): Origin {
  const old = outline.filter(({ name }) => records.ownerOf(name) === unrecorded.id);
  const owner = settingsFiles(old).at(-1)?.group;
  const hasSnapshot = old.some(({ name }) => name.endsWith('.rdb'));
  if (owner === tag || (owner === undefined && hasSnapshot && source !== 'empty'))
    return unrecorded;
  const parent = records.ofGroup(source) ?? (source === owner ? unrecorded.id : none);
  const kind = source === 'empty' ? 'empty' : parent === none ? 'data' : 'copied';
  return { id: tag, kind, parent, seenMs: nowMs };
}

function ofServer(
  server: BackupHost,
  { former }: Question,
  { nowMs, outline, records }: Listing,
): Origin {
  const { replication } = server;
  const group = groupOf(server);
  const stored = new HistoryTree(records).add(outline).stored;
  const related = stored.filter(({ shard = group }) => shard === group);
  const keys = keysOf(server);
  const latest = related.sort((a, b) => a.lastMs - b.lastMs).at(-1);
  const parent = related.find(({ id }) => id === former?.id) ?? latest;
  const formerKeys = parent?.id === former?.id ? former?.keys : undefined;
  const isKept = 2 * keys >= (formerKeys ?? Math.max(1, parent?.keys ?? 0));
  const isUpgrade = parent?.id === unrecorded.id && records.originOf(unrecorded.id) === undefined;
  const id = replication.id.slice(0, idDigits);
  // See (3).
  const isAlone = !replication.isReplica && replication.replicas.count === 0;
  if (isUpgrade && !isAlone && (keys > 0 || !replication.isReplica || parent.keys === 0))
    return unrecorded;
  if (parent === undefined || !replication.isReplica || !isKept)
    return { id, kind: 'data', parent: none, seenMs: nowMs };
  return { id, kind: 'copied', parent: parent.id, seenMs: nowMs };
}
