/**
 * Merges the failover journals of all nodes into one human-readable timeline. A node that recorded
 * an event is called a witness of that event.
 *
 * (1) Reports of the same event within a short time are merged into one `MergedEvent`, which has
 *     the time of the first report. A report of a role change is merged even if it comes late, as
 *     it does from a node that was partitioned.
 * (2) Timestamps come from each node's clock, so clock skew can change the order.
 */

/** The category of an event. */
export type EventKind =
  | 'failover'
  | 'election'
  | 'reach'
  | 'sync'
  | 'writes'
  | 'slots'
  | 'slow'
  | 'pause'
  | 'eviction'
  | 'save'
  | 'config'
  | 'life'
  | 'state';

export type EventLevel = 'info' | 'warning' | 'error';

export interface ObservedEvent {
  readonly atMs: number;
  readonly event: string;
  /** The ID of the node that the event is about. */
  readonly node: string;
  readonly detail: string;
  /** The ID of the node that recorded the event. */
  readonly witness: string;
}

export interface MergedEvent extends ObservedEvent {
  readonly witnesses: readonly string[];
}

export interface EventText {
  readonly kind: EventKind;
  readonly level: EventLevel;
  readonly text: string;
  /** Empty if the reason is unknown or already in the text. */
  readonly reason: string;
}

const sameEventMs = 5000;
/**
 * The merge window for lost writes. It is long, because Sentinels learn of lost writes only when
 * they poll INFO.
 */
const slowEventMs = 15_000;
/**
 * The merge window for changes of the cluster state. It is short, because the timestamps of these
 * events show how long the cluster was down.
 */
const sameStateMs = 300;
const roleEvents: ReadonlySet<string> = new Set(['promoted', 'demoted', 'follows']);
/** Reports of these events are merged only if their details are equal. */
const distinctDetails: ReadonlySet<string> = new Set([
  ...['vote-refused', 'failover-asked', 'leader-lost', 'leader-elected'],
]);
const shownIdLength = 8;
const idPattern = /\b[0-9a-f]{40}\b/g;

/**
 * A template for an event's text. `{node}` stands for the node that the event is about, `{seen}`
 * for the witnesses, and `{detail}` for the event's detail.
 */
interface EventTemplate {
  readonly kind: EventKind;
  readonly level: EventLevel;
  readonly text: string;
  /** True if the detail is shown as the reason. */
  readonly hasReason: boolean;
}

const template = (kind: EventKind, level: EventLevel, text: string): EventTemplate => ({
  kind,
  level,
  text,
  hasReason: false,
});
const explains = (kind: EventKind, level: EventLevel, text: string): EventTemplate => ({
  kind,
  level,
  text,
  hasReason: true,
});

const templates: ReadonlyMap<string, EventTemplate> = new Map([
  ['suspected', template('reach', 'warning', '{node} is unreachable from {seen}')],
  ['reachable', template('reach', 'info', '{node} is reachable from {seen} again')],
  ['cut-off', template('reach', 'warning', '{node} cannot reach {seen}')],
  ['rejoined', template('reach', 'info', '{node} can reach {seen} again')],
  ['reported', template('reach', 'info', '{seen} received a failure report for {node}: {detail}')],
  ['failed', explains('reach', 'error', '{node} IS MARKED AS FAILED')],
  ['recovered', template('reach', 'info', '{node} is back')],
  ['election-barred', template('election', 'warning', '{node} CANNOT TAKE OVER: {detail}')],
  ['election-planned', explains('election', 'info', '{node} schedules an election')],
  ['election-started', explains('election', 'info', '{node} requests votes')],
  ['election-expired', template('election', 'warning', '{node} did not get enough votes in time')],
  ['election-won', explains('election', 'info', '{node} WON THE ELECTION')],
  ['vote-granted', template('election', 'info', '{node} gets the votes of {seen}')],
  ['vote-refused', template('election', 'info', '{seen} denies its vote to {node}: {detail}')],
  ['vote-received', template('election', 'info', '{seen} got the vote of {node}')],
  ['manual-failover', explains('failover', 'info', 'manual failover to {node} requested')],
  ['promoted', template('failover', 'warning', '{node} is now a primary')],
  ['demoted', explains('failover', 'warning', '{node} is no longer a primary')],
  ['follows', explains('failover', 'info', '{node} is now a replica')],
  ['converted', template('failover', 'warning', '{node} is converted from a primary to a replica')],
  ['repointed', template('failover', 'info', '{node} replicates from the new primary')],
  ['slots-taken', explains('slots', 'info', '{node} serves more slots')],
  ['slots-lost', explains('slots', 'info', '{node} serves fewer slots')],
  [
    'writes-lost',
    explains(
      'writes',
      'error',
      '{node} HAS WRITES that the new primary lacks; they may have been acknowledged to clients',
    ),
  ],
  [
    'writes-unsaved',
    explains(
      'writes',
      'error',
      '{node} CANNOT SAVE writes that no other node has; replication is suspended',
    ),
  ],
  ['migration-begun', explains('slots', 'info', 'slot migration to {node} started')],
  ['migration-ended', explains('slots', 'info', 'slot migration of {node} ended')],
  [
    'writes-unconfirmed',
    explains(
      'writes',
      'warning',
      'writes on {node} are applied but NOT CONFIRMED: clients get an error',
    ),
  ],
  ['writes-confirmed', template('writes', 'info', 'replicas confirm writes on {node} again')],
  ['failover-asked', template('failover', 'info', '{detail} asks {seen} for a failover of {node}')],
  [
    'handover-asked',
    template('failover', 'info', '{seen} requests a coordinated failover to {node}'),
  ],
  [
    'handover-missed',
    template('failover', 'warning', '{node} DID NOT HAND OVER: {detail}; forcing the failover'),
  ],
  [
    'requests-joined',
    template('failover', 'info', '{detail} failover requests for {node} resulted in one failover'),
  ],
  [
    'still-silent',
    template(
      'reach',
      'warning',
      '{node}, which did not hand over, is still unreachable from {seen}',
    ),
  ],
  ['silent-role', template('reach', 'warning', '{node} reports the replica role to {seen}')],
  ['unseated', explains('failover', 'warning', '{node} IS A REPLICA and must be replaced')],
  [
    'rollback-found',
    explains('failover', 'warning', '{node} has writes that its primary LOST IN A RESTART'),
  ],
  ['chosen', template('failover', 'info', '{seen} selects {node} for promotion')],
  ['switched', template('failover', 'warning', '{node} MOVES {detail}')],
  ['given-up', explains('failover', 'warning', '{seen} aborts the failover of {node}')],
  ['clock-jumped', template('pause', 'warning', 'the clock of {node} jumped: it enters TILT mode')],
  ['leader-lost', explains('election', 'warning', '{node} is no longer the leader for {seen}')],
  ['leader-elected', template('failover', 'warning', '{node} IS THE LEADER in term {detail}')],
  ['member-added', explains('config', 'info', '{node} joins the group')],
  ['member-votes', template('config', 'info', '{node} is now a voter')],
  ['member-removed', explains('config', 'info', '{node} is removed from the group')],
  ['member-behind', explains('sync', 'warning', '{node} is not in sync')],
  ['member-in-sync', template('sync', 'info', '{node} is in sync')],
  ['members-differ', template('sync', 'error', '{detail}')],
  ['members-agree', template('sync', 'info', 'the members agree again')],
  ['member-diverged', explains('sync', 'error', '{node} DIFFERS FROM THE GROUP')],
  ['member-repaired', template('sync', 'info', "{node} has replaced its data with the leader's")],
  ['majority-lost', explains('state', 'error', '{node} CANNOT REACH A MAJORITY')],
  ['majority-regained', template('state', 'info', '{node} reaches a majority again')],
  ['state-ok', template('state', 'info', 'the cluster is up for {seen}')],
  [
    'state-fail',
    template('state', 'error', 'the cluster is DOWN for {seen}: requests are rejected'),
  ],
]);

/** Returns the merged timeline, oldest first. */
export function mergeEvents(entries: readonly ObservedEvent[]): MergedEvent[] {
  return merge([...entries].sort((one, other) => one.atMs - other.atMs));
}

/** Returns the description of a merged event. `addresses` maps node IDs to addresses. */
export function describeEvent(
  moment: MergedEvent,
  addresses: ReadonlyMap<string, string>,
): EventText {
  const nameOf = (id: string): string =>
    addresses.get(id) ?? id.replace(idPattern, (long) => `${long.slice(0, shownIdLength)}...`);
  const { event, witnesses } = moment;
  const parts: Readonly<Record<string, string>> = {
    node: nameOf(moment.node),
    detail: moment.detail.replace(idPattern, nameOf),
    seen: witnesses.map(nameOf).join(', '),
  };
  const unknown = explains('state', 'info', `{node}: ${event}`);
  const { hasReason, kind, level, text } = templates.get(event) ?? unknown;
  return {
    kind,
    level,
    text: text.replace(/\{(\w+)\}/g, (_, name: string) => parts[name]),
    reason: hasReason ? parts.detail : '',
  };
}

/** Merges reports of the same event; see (1). */
function merge(entries: readonly ObservedEvent[]): MergedEvent[] {
  const moments: (MergedEvent & { readonly witnesses: string[] })[] = [];
  const latest = new Map<string, (typeof moments)[number]>();
  /** The latest role change of each node. */
  const roles = new Map<string, MergedEvent>();
  for (const entry of entries) {
    const { atMs, witness } = entry;
    const role = roles.get(entry.node);
    // Skip the report of a demotion if the timeline already shows that the node is a replica.
    if (entry.event === 'demoted' && role?.event === 'follows') continue;
    const what = whatOf(entry);
    const moment = latest.get(what);
    const isRole = roleEvents.has(entry.event);
    const isMoved = entry.event === 'switched' && moment?.detail === entry.detail;
    const isOld = isMoved || (isRole && moment !== undefined && role === moment);
    const isSame = isOld || (moment !== undefined && atMs - moment.atMs <= sameMs(entry.event));
    if (moment !== undefined && isSame && !moment.witnesses.includes(witness)) {
      moment.witnesses.push(witness);
      continue;
    }
    const next = { ...entry, witnesses: [witness] };
    latest.set(what, next);
    if (isRole) roles.set(entry.node, next);
    if (entry.event === 'switched') roles.clear();
    moments.push(next);
  }
  return moments;
}

/** Returns the window within which reports of this event are merged. */
function sameMs(event: string): number {
  if (event.startsWith('state-')) return sameStateMs;
  // A term has one leader, however late a member learns of it.
  if (event === 'leader-elected') return Number.POSITIVE_INFINITY;
  return event.startsWith('writes-') ? slowEventMs : sameEventMs;
}

/** Returns a key that is equal for reports of the same event. */
function whatOf({ detail, event, node, witness }: ObservedEvent): string {
  // Each node records the cluster state under its own ID, so the key must leave out the node.
  if (event.startsWith('state-')) return event;
  // Include the witness: if two Sentinels make the same decision, each runs its own failover.
  if (event === 'chosen' || event === 'handover-asked') return `${event} ${node} ${witness}`;
  return distinctDetails.has(event) ? `${event} ${node} ${detail}` : `${event} ${node}`;
}
