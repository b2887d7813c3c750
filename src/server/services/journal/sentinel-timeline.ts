/**
 * Translates the events of a Sentinel's journal into timeline events, the format that is shared
 * with cluster nodes. An event's subject is the server that it is about, and its witness is the
 * Sentinel that recorded it.
 *
 *   +odown  master mymaster 10.0.0.1 6379 #quorum 2/2   ──▶   failed  mymaster (10.0.0.1:6379)
 *
 * (1) Some events, such as a discovery or an intermediate state, have no timeline equivalent.
 *     `sentinelTimeline` leaves them out, and `observedEvent` passes them through unchanged.
 * (2) A server counts as down until it replies. After a failover, a Sentinel resets its state. It
 *     then repeats +sdown for servers that are still unreachable, and reports -odown for the old
 *     primary even though the old primary has not replied. `sentinelTimeline` drops both of these
 *     events.
 */
import type { ObservedEvent } from './timeline.ts';

export interface SentinelEntry {
  readonly atMs: number;
  readonly event: string;
  readonly detail: string;
}

/** Maps a Sentinel event to its timeline name and the node that it is about. */
const words: ReadonlyMap<string, readonly [event: string, about: 'subject' | 'witness']> = new Map([
  ['+sdown', ['suspected', 'subject']],
  ['-sdown', ['reachable', 'subject']],
  ['+odown', ['failed', 'subject']],
  ['-odown', ['recovered', 'subject']],
  ['+try-failover', ['election-started', 'witness']],
  ['+elected-leader', ['election-won', 'witness']],
  ['+selected-slave', ['chosen', 'subject']],
  ['+promoted-slave', ['promoted', 'subject']],
  ['+convert-to-slave', ['converted', 'subject']],
  ['+slave-reconf-done', ['repointed', 'subject']],
  ['+fix-slave-config', ['repointed', 'subject']],
  ['+failover-state-send-failover', ['handover-asked', 'subject']],
  ['+tilt', ['clock-jumped', 'witness']],
  ['+failover-requested', ['failover-asked', 'subject']],
  ['+failover-without-handover', ['handover-missed', 'subject']],
  ['+lost-writes', ['writes-lost', 'subject']],
  ['+master-rollback', ['rollback-found', 'subject']],
  ['+unsaved-writes', ['writes-unsaved', 'subject']],
]);
/** Events which show that a server has replied. */
const answers: ReadonlySet<string> = new Set([
  '-sdown',
  '+convert-to-slave',
  '+fix-slave-config',
  '+slave-reconf-done',
  '+promoted-slave',
]);
/**
 * For this long after a failover, a repeated +sdown is dropped; see (2). A later +sdown is
 * reported, because the server may have been up in between.
 */
const rediscoveryMs = 35_000;
const givenUp = '-failover-abort-';
/**
 * This suffix of an event's detail means that the primary is reachable, but counts as down because
 * it reports the replica role.
 */
const liveReplica = ' #role slave';
const liveWords: ReadonlyMap<string, string> = new Map([
  ['suspected', 'silent-role'],
  ['failed', 'unseated'],
]);

/** Returns the timeline events of one Sentinel's journal. `entries` must be sorted oldest first. */
export function sentinelTimeline(
  entries: readonly SentinelEntry[],
  witness: string,
): ObservedEvent[] {
  /** The addresses of servers that are down; see (2). */
  const silent = new Set<string>();
  let switchedMs = Number.NEGATIVE_INFINITY;
  const isNews = ({ atMs, detail, event }: SentinelEntry): boolean => {
    const server = detail.split(' ').slice(2, 4).join(' ');
    const wasSilent = silent.has(server);
    if (event === '+switch-master') switchedMs = atMs;
    if (event === '-odown') return !wasSilent;
    if (event !== '+sdown' || detail.endsWith(liveReplica)) {
      if (answers.has(event)) silent.delete(server);
      return true;
    }
    silent.add(server);
    return !wasSilent || atMs - switchedMs > rediscoveryMs;
  };
  return entries
    .filter((entry) => isTimelineEvent(entry.event) && isNews(entry))
    .map((entry) => observedEvent(entry, witness));
}

export function observedEvent(
  { atMs, detail, event }: SentinelEntry,
  witness: string,
): ObservedEvent {
  const parts = detail.split(' ');
  if (event === '+vote-for-leader') {
    return { atMs, event: 'vote-granted', node: parts[0], detail: '', witness };
  }
  if (event === '+switch-master') {
    const [name, ...addresses] = parts;
    const [oldHost, oldPort, host, port] = addresses;
    const move = `${oldHost}:${oldPort} -> ${host}:${port}`;
    return { atMs, event: 'switched', node: name, detail: move, witness };
  }
  const subject = subjectOf(parts);
  if (event.startsWith(givenUp)) {
    const reason = event.slice(givenUp.length).replaceAll('-', ' ');
    return { atMs, event: 'given-up', node: subject, detail: reason, witness };
  }
  const [word, about] = words.get(event) ?? [];
  if (word === undefined) return { atMs, event, node: witness, detail, witness };
  const isLive = detail.endsWith(liveReplica);
  return {
    atMs,
    event: (isLive ? liveWords.get(word) : undefined) ?? word,
    node: about === 'witness' ? witness : subject,
    detail: addedTo(event, detail),
    witness,
  };
}

/** Returns the event's details other than its subject. */
function addedTo(event: string, detail: string): string {
  const quorum = / #quorum (\d+)\/(\d+)/.exec(detail);
  if (quorum !== null) return `${quorum[1]} agree, the quorum is ${quorum[2]}`;
  const [, , , , ...added] = detail.split(' ');
  if (event === '+failover-requested') return added.slice(1).join(' ');
  if (event === '+failover-without-handover') return added.join(' ');
  return event.endsWith('-writes') ? added.slice(-2).reverse().join(' ') : '';
}

/** Returns true if the event belongs in the timeline; see (1). */
function isTimelineEvent(event: string): boolean {
  const isNamed = words.has(event) || event.startsWith(givenUp);
  return isNamed || event === '+vote-for-leader' || event === '+switch-master';
}

/**
 * Returns the name of the server that an event is about. The event's detail has the form
 * `master NAME HOST PORT ...`, `slave NAME HOST PORT @ ...` or `sentinel ID HOST PORT @ ...`.
 */
function subjectOf([kind, name, host, port]: readonly string[]): string {
  return kind === 'master' ? `${name} (${host}:${port})` : `${host}:${port}`;
}
