/**
 * Checks the invariants of a Sentinel group after every event, separately for each primary.
 *
 *   I45  A Sentinel votes once per primary and epoch, even across restarts.
 *   I46  An epoch has at most one leader. The leader's votes reach the quorum and a majority of the
 *        Sentinels that it knows. A second leader is possible only if a voter has lost its
 *        configuration file.
 *   I47  A Sentinel's config epoch never decreases, and the primary's address changes only when the
 *        epoch rises. As an exception, a Sentinel whose primary is down may adopt the address that
 *        another Sentinel has for the same epoch.
 *   I49  A failover starts only on ODOWN or on request. The next attempt is delayed, unless the
 *        previous attempt found no replica. The delay is shorter while a replica waits to replace
 *        a rolled-back primary. An unresponsive primary is detected in time.
 *   I50  In TILT mode, a Sentinel takes no action and reports no primary as down.
 *   I51  A Sentinel can start from the file that it wrote. No primary is listed as its own replica.
 *   I52  No clearly eligible replica is better than the promoted one. (`#chose` defines "clearly
 *        eligible", which includes being connected and having just answered INFO.) A replica with
 *        priority 0 is never promoted, with one exception: it reports 0 only because it lacks its
 *        primary's data, and no server in the shard has any keys.
 */
import type { Sentinel } from '../../../topologies/sentinel/sentinel.ts';
import type { Primary, Replica } from '../../../topologies/sentinel/watched.ts';
import { Observer } from '../harness/observer.ts';
import type { Machine } from '../machine.ts';
import { serverPort } from '../simulation.ts';
import type { DataMember, SentinelMember, Shard } from './group.ts';

/** One Sentinel's state for one primary at the last check. */
interface Seen {
  readonly simProcess: object;
  readonly id: string;
  readonly configEpoch: number;
  readonly leaderEpoch: number;
  readonly host: string;
  readonly address: string;
  readonly failover: string;
  readonly startMs: number;
  readonly unfitReplicas: number | undefined;
  /** Whether the state was saved to disk. */
  readonly isKept: boolean;
}

/** The time from which a Sentinel could have noticed that its current primary is silent. */
interface Watching {
  readonly simProcess: object;
  readonly contact: Primary['contact'];
  readonly sinceMs: number;
}

/**
 * Tolerance for a failover retry that seems early. Sentinel adds a random delay of up to 1 second
 * to the start time that it records for a failover attempt.
 */
const desyncMs = 1000;
/**
 * Time allowed beyond `down-after` to detect an unresponsive primary. It covers the gap between the
 * last reply and the next PING, and the time to reconnect.
 */
const noticeMs = 5000;
/** A replica counts as clearly eligible only if the Sentinel has heard from it within this time. */
const freshMs = 1000;

export class SentinelObserver extends Observer<DataMember | SentinelMember> {
  /** Maps the address of each unresponsive server to the virtual time when it went silent. */
  readonly silentSinceMs = new Map<string, number>();
  readonly #keys = new Map<Primary, string>();
  /** Keyed by Sentinel and primary. */
  readonly #seen = new Map<string, Seen>();
  /** Whether the primary was down at the last check. */
  readonly #down = new Map<string, boolean>();
  readonly #watching = new Map<string, Watching>();
  /** Keyed by voter, primary and epoch. Each voter is entered under its ID, address and name. */
  readonly #votes = new Map<string, string>();
  /** Keyed by primary and epoch. */
  readonly #leaders = new Map<string, string>();
  readonly #shards: readonly Shard[];

  constructor(shards: readonly Shard[]) {
    super();
    this.#shards = shards;
  }

  override check(member: DataMember | SentinelMember): void {
    if (!('node' in member) || member.node === undefined || !member.machine.isRunning) return;
    const { sentinel } = member.node;
    for (const primary of sentinel.state.primaries.values())
      this.#lookAt(member, sentinel, primary);
  }

  sample({ machine, node }: SentinelMember): void {
    if (node === undefined || !machine.isRunning) return;
    const { sentinel } = node;
    for (const primary of sentinel.state.primaries.values())
      this.#listen(machine, sentinel, primary);
  }

  /**
   * Returns the map key for a Sentinel and a primary. The key is cached, because a newly built
   * string would have to be hashed after every event.
   */
  #keyOf(machine: Machine, primary: Primary): string {
    let key = this.#keys.get(primary);
    if (key === undefined) {
      key = `${machine.name} ${primary.name}`;
      this.#keys.set(primary, key);
    }
    return key;
  }

  #lookAt({ machine }: SentinelMember, sentinel: Sentinel, primary: Primary): void {
    const { configEpoch, currentAddress, failover, failoverStartMs, unfitReplicas, leaderEpoch } =
      primary;
    const key = this.#keyOf(machine, primary);
    const before = this.#seen.get(key);
    const address = currentAddress.ip;
    const wasDown = this.#down.get(key) === true;
    this.#down.set(key, primary.isDown);
    const { state } = sentinel;
    const isKept = !state.isChanged;
    if (
      before?.simProcess === sentinel &&
      before.isKept === isKept &&
      before.failover === failover &&
      before.configEpoch === configEpoch &&
      before.leaderEpoch === leaderEpoch &&
      before.address === address &&
      before.startMs === failoverStartMs
    ) {
      return;
    }
    if (primary.leader !== '' && isKept) this.#voted(state.myId, machine, primary);
    // A Sentinel that has lost its configuration file has a new ID, and counts as a new Sentinel.
    const isSame = before?.id === state.myId;
    if (isSame && (before.simProcess === sentinel || before.isKept)) {
      this.#compareEpochs(key, primary, before, wasDown);
    }
    if (isSame && before.simProcess === sentinel && failover !== before.failover) {
      this.#compareFailovers(key, { primary, sentinel, before });
    }
    this.#seen.set(key, {
      simProcess: sentinel,
      id: state.myId,
      configEpoch,
      leaderEpoch,
      host: currentAddress.host,
      address,
      failover,
      startMs: failoverStartMs,
      unfitReplicas,
      isKept,
    });
  }

  #compareEpochs(key: string, primary: Primary, before: Seen, wasDown: boolean): void {
    const { configEpoch, currentAddress } = primary;
    if (configEpoch < before.configEpoch) {
      this.report('I47', `${key}: config epoch ${before.configEpoch} became ${configEpoch}`);
    }
    // Resolving a host name for the first time is not an address change.
    const { host, ip } = currentAddress;
    const isKnown = before.address !== '' && ip !== '';
    const hasMoved = ip !== before.address && (isKnown || host !== before.host);
    if (hasMoved && configEpoch <= before.configEpoch) {
      const isShared = [...this.#seen].some(([other, { address, configEpoch: epoch }]) => {
        const isPeer = other !== key && other.endsWith(` ${primary.name}`);
        return isPeer && epoch === configEpoch && address === ip;
      });
      if (wasDown && isShared) return;
      this.report('I47', `${key}: ${before.host} became ${host}, same epoch`);
    }
  }

  #compareFailovers(key: string, { before, primary, sentinel }: Change): void {
    const { state } = sentinel;
    const { failover, isForced, promoted } = primary;
    // SENTINEL FAILOVER is accepted in TILT mode, but the failover stays in `wait_start`.
    const isAsked = failover === 'wait_start' && isForced;
    if (state.isTilted && failover !== 'none' && !isAsked) {
      this.report('I50', `${key}: from ${before.failover} to ${failover} in TILT`);
    }
    if (before.failover === 'none' && !isForced) this.#began(key, { before, primary, sentinel });
    const wasCandidate = before.failover === 'none' || before.failover === 'wait_start';
    const leads = failover !== 'none' && failover !== 'wait_start';
    if (wasCandidate && leads && !isForced) this.#elected(key, state.myId, primary);
    const hadChosen = !wasCandidate && before.failover !== 'select_slave';
    if (leads && !hadChosen && promoted !== undefined) this.#chose(key, sentinel, promoted);
    if (failover === 'reconf_slaves') this.count('promotions');
  }

  #began(key: string, { before, primary, sentinel }: Change): void {
    if (!primary.isObjectivelyDown) {
      this.report('I49', `${key}: a failover of a primary that is not down`);
    }
    const waitedMs = sentinel.state.nowMs - before.startMs;
    // While a replica waits to replace a rolled-back primary, the timeout is at most 5 seconds.
    const isUrgent = [...primary.replicas.values()].some(({ rollback }) => rollback === 'failover');
    const { failoverTimeoutMs } = primary;
    const timeoutMs = isUrgent ? Math.min(failoverTimeoutMs, 5000) : failoverTimeoutMs;
    const isSoon = waitedMs < 2 * timeoutMs - desyncMs;
    if (before.startMs !== 0 && isSoon && before.unfitReplicas === undefined) {
      this.report('I49', `${key}: the next attempt after ${waitedMs} ms`);
    }
  }

  #voted(id: string, machine: Machine, { leader, leaderEpoch, name }: Primary): void {
    const host = machine.address;
    const before = this.#votes.get(`${id} ${name} ${leaderEpoch}`);
    if (before !== undefined && before !== leader) {
      this.report('I45', `${id} voted in ${leaderEpoch} for ${before} and for ${leader}`);
    }
    // A Sentinel that lost its file votes again under a new ID, and may create a second majority.
    const hasForgotten = before === undefined && this.#votes.has(`${host} ${name} ${leaderEpoch}`);
    if (hasForgotten) this.#leaders.delete(`${name} ${leaderEpoch}`);
    for (const by of [id, host, machine.name])
      this.#votes.set(`${by} ${name} ${leaderEpoch}`, leader);
  }

  #elected(key: string, myId: string, primary: Primary): void {
    this.count('elections');
    const { failoverEpoch: epoch, name, peers, quorum } = primary;
    const before = this.#leaders.get(`${name} ${epoch}`);
    if (before !== undefined && before !== myId) {
      this.report('I46', `${key}: epoch ${epoch} has two leaders`);
    }
    this.#leaders.set(`${name} ${epoch}`, myId);
    // After a restart, a Sentinel can reach a peer by its name before it has noted the address.
    const voters = [myId, ...[...peers.values()].map(({ address }) => address.ip || address.host)];
    const votes = voters.filter((by) => this.#votes.get(`${by} ${name} ${epoch}`) === myId).length;
    const needed = Math.max(quorum, Math.floor(voters.length / 2) + 1);
    if (votes < needed) {
      this.report('I46', `${key}: leads in ${epoch} with ${votes} votes of ${needed}`);
    }
  }

  #chose(key: string, { state }: Sentinel, chosen: Replica): void {
    // A server that is already a primary was not promoted by this Sentinel.
    if (chosen.role === 'master' || this.#isFollowed(chosen)) return;
    const servers = this.#serversOf(chosen.primary);
    const member = servers.find(({ machine }) => machine.address === chosen.address.ip);
    const isUnwilling = member?.latest?.config.integer('replica-priority') === 0;
    if (chosen.priority === 0 && (isUnwilling || servers.some(({ hasKeys }) => hasKeys))) {
      this.report('I52', `${key}: ${chosen.name} has priority 0`);
    }
    const isFresh = (atMs: number): boolean => atMs !== 0 && state.nowMs - atMs <= freshMs;
    for (const other of chosen.primary.replicas.values()) {
      // A replica that has followed a rolled-back primary has lost the data.
      if (chosen.rollback !== undefined && other.rollback === undefined) continue;
      const { contact, infoMs, isDown, linkDownMs, priority } = other;
      const { commands, messages } = contact.openedMs;
      const isThere = !isDown && commands !== 0 && messages !== 0 && isFresh(contact.availableMs);
      const { isLinkUp, primary, primaryHost, primaryPort, role } = other;
      // During a handover (the primary gives up its role with FAILOVER), `other` is an alternative
      // only if it is connected to the primary. If `other` reports the primary role instead, it has
      // just taken over.
      // Nor does any other requested failover promote a disconnected replica of a live primary.
      const isOwn =
        primary.handover === 'none'
          ? isLinkUp || role === 'master' || !primary.isForced || primary.isDown
          : role === 'slave' && isLinkUp && state.isAt(primary.address, primaryHost, primaryPort);
      // A replica that has not answered the latest INFO may be hung, so Sentinel can skip it.
      const isReported = isFresh(infoMs) && infoMs >= other.infoAskedMs;
      const isFit = isThere && isReported && linkDownMs <= freshMs && priority !== 0 && isOwn;
      // Fenced replicas have stopped acknowledging the old primary's writes
      // (src/topologies/sentinel/fence.ts). When Sentinel chooses among fenced replicas, it
      // compares offsets before priorities. The check for lost writes (I53) covers that rule, so
      // only replicas with the same replication ID and offset are compared here.
      const isAsFar = positionOf(other) === positionOf(chosen);
      if (isFit && (primary.fence === undefined || isAsFar) && isBetter(other, chosen)) {
        this.report('I52', `${key}: ${chosen.name} is chosen, ${other.name} is better`);
      }
    }
  }

  #serversOf({ name }: Primary): Shard['servers'] {
    return this.#shards.find((shard) => shard.name === name)?.servers ?? [];
  }

  /** Returns true if the primary's latest INFO shows it replicating from this replica. */
  #isFollowed({ address, primary }: Replica): boolean {
    const host = /\nmaster_host:([^\r]+)/.exec(primary.info ?? '')?.[1];
    return this.#serversOf(primary).some(({ machine }) => {
      return machine.address === address.ip && (host === machine.address || host === machine.name);
    });
  }

  /** Checks that a Sentinel detects a silent primary in time. */
  #listen(machine: Machine, sentinel: Sentinel, primary: Primary): void {
    const nowMs = machine.world.nowUs / 1000;
    const { address, downAfterMs, isDown } = primary;
    const { state } = sentinel;
    const key = this.#keyOf(machine, primary);
    if (state.isTilted && sentinel.isPrimaryDown(address.ip, serverPort, 0, '*').isDown) {
      this.report('I50', `${key}: reports the primary as down in TILT mode`);
    }
    // Restart the detection timer after a Sentinel restart, a switch of primary, a pause or TILT. A
    // switch is detected by a new `contact` object rather than by the address, because two switches
    // in one event can lead back to the same address.
    const since = this.#watching.get(key);
    const isSame = since?.simProcess === sentinel && since.contact === primary.contact;
    if (!isSame || state.isTilted || machine.isPaused) {
      this.#watching.set(key, { simProcess: sentinel, contact: primary.contact, sinceMs: nowMs });
      return;
    }
    const silentSinceMs = this.silentSinceMs.get(address.ip);
    if (silentSinceMs === undefined || isDown) return;
    const silentMs = nowMs - Math.max(silentSinceMs, since.sinceMs);
    if (silentMs > downAfterMs + noticeMs) {
      this.report('I49', `${key}: has not detected the failure after ${silentMs} ms`);
    }
  }

  /** Checks a Sentinel's configuration file (I51). */
  read(name: string, text: string): void {
    const lines = text.split('\n').filter((line) => line.startsWith('sentinel '));
    if (new Set(lines).size < lines.length) this.report('I51', `${name}: duplicate line`);
    for (const monitor of lines.filter((line) => line.startsWith('sentinel monitor '))) {
      const [, , primary, ...address] = monitor.split(' ').slice(0, 5);
      if (lines.includes(`sentinel known-replica ${primary} ${address.join(' ')}`)) {
        this.report('I51', `${name}: ${primary} is its own replica`);
      }
    }
  }
}

interface Change {
  readonly before: Seen;
  readonly primary: Primary;
  readonly sentinel: Sentinel;
}

function positionOf({ standing }: Replica): string {
  return `${standing?.position.id} ${standing?.position.offset}`;
}

/** Prefers a lower priority, then a higher offset, then the smaller run ID. */
function isBetter(one: Replica, other: Replica): boolean {
  if (other.priority === 0) return true;
  if (one.priority !== other.priority) return one.priority < other.priority;
  if (one.offset !== other.offset) return one.offset > other.offset;
  return one.runId !== '' && one.runId < other.runId;
}
