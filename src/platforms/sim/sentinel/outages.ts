/**
 * Measures how long a shard (a primary with its replicas) lacks a working primary while a failover
 * is possible. Checks the following invariant, whose violations are reported under the label I54:
 *
 *   I54  if a majority of the Sentinels and an eligible replica are up and can reach each other,
 *        those Sentinels agree on one writable primary within the documented time
 *
 * For an undisturbed failover, that time is `down-after`, plus one PING period, plus one period for
 * asking the other Sentinels, plus the election, the promotion and the hello messages.
 *
 * (1) The time counts from the latest start or end of a fault, since either may restart the
 *     failover.
 * (2) After a Sentinel has started a failover or voted for another Sentinel, it starts no new
 *     failover for twice its `failover-timeout`.
 */
import { largestClique, reaches } from '../clique.ts';
import type { Observer } from '../harness/observer.ts';
import type { DataMember, Group, SentinelMember, Shard } from './group.ts';

const pingMs = 1000;
const askMs = 1000;
/** Time for the votes, the replicas' INFO replies, the promotion and its announcement. */
const electionMs = 2000;
/** The INFO period, which is the longest delay before a Sentinel sees a role change. */
const infoMs = 10_000;
/** The period of hello messages. */
const helloMs = 2000;

export class Outages {
  readonly #group: Group;
  readonly #observer: Observer;
  /** The start and the time limit of each shard's current outage. */
  readonly #since = new Map<Shard, { readonly ms: number; readonly limitMs: number }>();

  constructor(group: Group, observer: Observer) {
    this.#group = group;
    this.#observer = observer;
  }

  /** Restarts the outage timers. Called when a fault starts or ends. */
  disturbed(): void {
    this.#since.clear();
  }

  check(nowMs: number): void {
    for (const shard of this.#group.shards) {
      const able = this.#able(shard);
      if (able.length === 0 || isServed(shard, able)) {
        this.#since.delete(shard);
        continue;
      }
      const since = this.#since.get(shard) ?? { ms: nowMs, limitMs: this.#limitMs(shard, able) };
      this.#since.set(shard, since);
      const outageMs = nowMs - since.ms;
      if (outageMs <= since.limitMs) continue;
      const text = `${shard.name} has had no primary for ${outageMs.toFixed(0)} ms`;
      this.#observer.report('I54', text);
    }
  }

  /**
   * Returns the Sentinels that are able to perform a failover together. Returns an empty list if
   * there are too few of them or if no server is eligible for promotion.
   */
  #able(shard: Shard): readonly SentinelMember[] {
    const { sentinels } = this.#group;
    const awake = sentinels.filter(({ isDiskFull, machine, node }) => {
      const isThere = machine.isRunning && !machine.isPaused && !isDiskFull;
      return isThere && node !== undefined && !node.sentinel.state.isTilted;
    });
    const able = largestClique(awake);
    const views = able.map(({ node }) => node?.sentinel.state.primaries.get(shard.name));
    const needed = views.map((view) => {
      return Math.max(view?.quorum ?? 1, Math.floor((view?.peers.size ?? 0) / 2 + 0.5) + 1);
    });
    // Also require a majority of all Sentinels. A Sentinel that has lost its configuration file
    // believes that it is alone, and might not know any replica.
    if (able.length < Math.max(...needed) || able.length <= sentinels.length / 2) return [];
    const isFit = (member: DataMember): boolean => {
      const { machine, server } = member;
      if (machine.isPaused || server === undefined) return false;
      const mayLead = hasData(shard, member) && server.config.integer('replica-priority') !== 0;
      return mayLead && able.every((each) => reaches(each, member));
    };
    return shard.servers.some(isFit) ? able : [];
  }

  #limitMs(shard: Shard, able: readonly SentinelMember[]): number {
    // A Sentinel that has lost its configuration file reports the originally configured primary,
    // which may since have become a replica.
    const reportedPrimary = new Set(able.map((sentinel) => sentinel.reportedPrimary(shard.name)));
    const replicas = shard.servers.filter(({ latest, machine }) => {
      return reportedPrimary.has(machine.address) && latest?.replication.isReplica === true;
    });
    // A demotion counts as a planned handover only if the demoted server replicates from the new
    // primary and all Sentinels in `able` know the new primary. A server that they do not know
    // might belong to another group.
    const hasHandedOver = replicas.every(({ follows }) => {
      const successor = shard.servers.find(({ machine }) => machine.address === follows);
      const isKnown = able.every(({ node }) => {
        const known = node?.sentinel.state.primaries.get(shard.name)?.replicas.values() ?? [];
        return [...known].some(({ address }) => address.ip === follows);
      });
      return isKnown && successor?.isPrimary === true && !successor.machine.isPaused;
    });
    const roleMs = replicas.length > 0 ? infoMs + (hasHandedOver ? helloMs : 2 * infoMs) : 0;
    const ends = able.map(({ node }) => {
      const { state } = node?.sentinel ?? {};
      const primary = state?.primaries.get(shard.name);
      if (state === undefined || primary === undefined) return 0;
      const { downAfterMs, failoverStartMs, failoverTimeoutMs } = primary;
      const waitsMs =
        failoverStartMs === 0 ? 0 : failoverStartMs + 2 * failoverTimeoutMs - state.nowMs;
      return Math.max(downAfterMs + pingMs + roleMs, waitsMs);
    });
    return Math.max(...ends) + askMs + electionMs;
  }
}

/** Returns true if all these Sentinels report the same server, and it accepts writes. */
function isServed({ name, servers }: Shard, sentinels: readonly SentinelMember[]): boolean {
  const [reportedPrimary, ...others] = new Set(
    sentinels.map((sentinel) => sentinel.reportedPrimary(name)),
  );
  const primary = servers.find(({ machine }) => machine.address === reportedPrimary);
  return others.length === 0 && primary?.isPrimary === true && !primary.machine.isPaused;
}

/**
 * Returns true if the server holds some version of the shard's data, judging by its replication
 * history.
 */
function hasData({ servers }: Shard, member: DataMember): boolean {
  if (member.isPrimary) return true;
  const state = member.syncState;
  if (state === 'flushed') return false;
  // The server has received writes or Pub/Sub messages, or produced them as a primary.
  if (member.hasKeys || member.server?.replication.offset !== 0) return true;
  // An empty replica that has synced with an empty primary has all the data. This does not apply if
  // another server has keys, because promoting the empty replica would erase them.
  return state === 'synced' && !servers.some(({ hasKeys }) => hasKeys);
}
