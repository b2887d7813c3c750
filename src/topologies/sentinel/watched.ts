/**
 * A Sentinel's records of the instances that it monitors: primaries, their replicas, and the other
 * Sentinels of each primary.
 *
 * (1) Times are milliseconds on the monotonic clock; 0 means never or not set.
 * (2) Another Sentinel is represented by one `Peer` for each primary that both it and we monitor.
 *     All of its `Peer` records share one `Contact` (the connection state), so that Sentinel is
 *     pinged over a single connection.
 */
import type { Address } from './address.ts';
import type { ReplicationPosition, Report } from './info-text.ts';

/** Commands use one connection, and the hello subscription uses another. */
export type Channel = 'commands' | 'messages';

export class Contact {
  /** The number of `Watched` instances that share this contact. */
  owners = 1;
  /** When each connection was opened, or 0 if it is closed. */
  readonly openedMs = { commands: 0, messages: 0 };
  /** Whether each connection is still being established. */
  readonly isConnecting: Record<Channel, boolean> = { commands: false, messages: false };
  /** The latest attempt to open the command connection failed, rather than timed out. */
  isRefused = false;
  /** Number of unanswered requests. */
  pending = 0;
  lastMessageMs = 0;
  /** Our own address on the connection. */
  localHost = '';
  /** Time of the last valid reply to PING. */
  availableMs: number;
  /** When the oldest PING without a valid reply was sent. */
  waitsSinceMs: number;
  pingedMs = 0;
  /** Time of the last reply to PING, valid or not. */
  repliedMs: number;
  triedMs = 0;
  /** The time that the latest PING took, and the shorter time of the latest two. */
  latestPingMs = 0;
  roundTripMs = 0;

  constructor(nowMs: number) {
    this.availableMs = nowMs;
    // Start the timer now, so that a server that is never reached is also marked as down.
    this.waitsSinceMs = nowMs;
    this.repliedMs = nowMs;
  }
}

export type Role = 'master' | 'slave';

export interface WatchedOptions {
  readonly name: string;
  readonly address: Address;
  readonly nowMs: number;
  readonly downAfterMs: number;
}

abstract class Watched {
  readonly name: string;
  address: Address;
  contact: Contact;
  runId = '';
  /** SDOWN: no valid reply for too long. */
  isDown = false;
  downSinceMs = 0;
  downAfterMs: number;
  helloSentMs: number;
  /** No longer monitored. Late replies are ignored. */
  isForgotten = false;

  constructor({ address, downAfterMs, name, nowMs }: WatchedOptions) {
    this.name = name;
    this.address = address;
    this.downAfterMs = downAfterMs;
    this.contact = new Contact(nowMs);
    this.helloSentMs = nowMs;
  }
}

/** How many writes a Starling server lost in failovers, as it reported under one run ID. */
interface Losses {
  readonly runId: string;
  readonly commands: number;
  readonly unsaved: number;
}

/** A primary or a replica. */
abstract class DataServer extends Watched {
  infoMs = 0;
  infoAskedMs = 0;
  info: string | undefined;
  /** The role reported by INFO, and since when. */
  role: Role;
  roleSinceMs: number;
  linkDownMs = 0;
  /** The replica priority. 0 means that the server must not be promoted. */
  priority = 100;
  /**
   * If `priority` is 0 only because the server lacks its primary's data, this field holds the
   * server's configured priority. Otherwise this field is 0. The value comes from the last INFO
   * that the server sent as a replica.
   */
  withheldPriority = 0;
  /** True if the server had any keys according to its latest INFO. */
  hasKeys = false;
  /** Whether its INFO includes a Starling version. */
  isStarling = false;
  /** Its ACL users, if it has listed them for the current planned failover. */
  users: readonly string[] | undefined;
  replicationId = '';
  isScriptKilled = false;
  /** Undefined before its first INFO. */
  losses: Losses | undefined;
  standing: ReplicationPosition | undefined;

  constructor(options: WatchedOptions, role: Role) {
    super(options);
    this.role = role;
    this.roleSinceMs = options.nowMs;
  }
}

interface WritePause {
  renewedMs: number;
  /** The reply to CLIENT PAUSE: empty for OK, and undefined until it arrives. */
  error?: string;
  /** The primary's replication offset, as reported after that reply. */
  offset?: number | undefined;
}

export type FailoverState =
  | 'none'
  | 'wait_start'
  | 'select_slave'
  | 'send_slaveof_noone'
  | 'wait_promotion'
  | 'reconf_slaves'
  | 'update_config';

export class Primary extends DataServer {
  readonly kind = 'primary';
  readonly replicas = new Map<string, Replica>();
  readonly peers = new Map<string, Peer>();
  quorum: number;
  parallelSyncs = 1;
  failoverTimeoutMs: number;
  rebootDownAfterMs = 0;
  authUser = '';
  authPass = '';
  notificationScript = '';
  reconfigScript = '';
  /** `rename-command` entries, keyed by the lower-case original name. */
  readonly renames = new Map<string, readonly [from: string, to: string]>();
  configEpoch = 0;
  /** ODOWN: a quorum of Sentinels reports it as down. */
  isObjectivelyDown = false;
  objectivelyDownSinceMs = 0;
  /** It has restarted and has not yet replied with PONG. */
  isRebooting = false;
  rebootedMs = 0;
  /** The Sentinel that we voted for, and in which epoch. */
  leader = '';
  leaderEpoch = 0;
  failover: FailoverState = 'none';
  failoverEpoch = 0;
  /**
   * The start time of the last failover attempt, either our own or that of the Sentinel that we
   * voted for.
   */
  failoverStartMs = 0;
  /**
   * If the last attempt was aborted because no replica was eligible, the number of candidate
   * replicas at that time. A vote for another Sentinel counts as a later attempt.
   */
  unfitReplicas: number | undefined;
  failoverStateMs = 0;
  delayLoggedMs = 0;
  /** The failover was requested with SENTINEL FAILOVER, so there is no election. */
  isForced = false;
  promoted: Replica | undefined;
  /**
   * The state of the handover, or `none` if no handover is being attempted. In a handover, the
   * primary passes its role to a replica with the FAILOVER command (handover.ts), or is `paused`
   * until the replica has caught up (write-pause.ts).
   */
  handover: 'none' | 'wanted' | 'asked' | 'promised' | 'cancelled' | 'paused' = 'none';
  /** Set while this Sentinel keeps the primary's writes paused. */
  pause: WritePause | undefined;
  /** Start of this Sentinel's latest failover. */
  attemptSinceMs = 0;
  /** When the handover was promised, or cancelled. */
  promisedMs = 0;
  /** The error with which the primary last refused a handover. */
  refusal = '';
  refusedMs = 0;
  /** When a handover last had to wait for the primary or its successor to answer. */
  silentMs = 0;
  /** The primary's wall-clock time minus this Sentinel's `nowMs`. */
  clockAheadMs = 0;
  /**
   * When the replicas were first fenced, and when the fence was last renewed. A fenced replica
   * stops acknowledging this primary's writes (fence.ts).
   */
  fence: { readonly sinceMs: number; readonly keptMs: number } | undefined;

  constructor(options: WatchedOptions, quorum: number, failoverTimeoutMs: number) {
    super(options, 'master');
    this.quorum = quorum;
    this.failoverTimeoutMs = failoverTimeoutMs;
  }

  get primary(): Primary {
    return this;
  }

  get isFailingOver(): boolean {
    return this.failover !== 'none';
  }

  /**
   * The address given to clients. During a failover, it changes to the promoted replica's address
   * as soon as that replica has become a primary.
   */
  get currentAddress(): Address {
    return this.hasSwitched && this.promoted !== undefined ? this.promoted.address : this.address;
  }

  /** Whether the promoted replica has become a primary. */
  get hasSwitched(): boolean {
    return this.failover === 'reconf_slaves' || this.failover === 'update_config';
  }
}

/** A replica's progress in switching to the new primary. */
export type Reconfiguration = 'none' | 'sent' | 'inprog' | 'done';

export class Replica extends DataServer {
  readonly kind = 'replica';
  readonly primary: Primary;
  isAnnounced = true;
  /** It was the primary, and has not replied to INFO since the switch. */
  wasJustPrimary = false;
  /** Until when this former primary's own replicas count as members of the group (reports.ts). */
  adoptUntilMs = 0;
  /**
   * This server reports the primary role and lists `primary` as its replica. This server is not
   * demoted until `primary` has replied to INFO again.
   */
  isRival = false;
  /**
   * A failover to this server was given up, but the request to take over may still reach it. Ends
   * when it replicates from `primary` again.
   */
  mayTakeOverLate = false;
  primaryHost = '';
  primaryPort = 0;
  isLinkUp = false;
  isSyncing = false;
  isRaftMember = false;
  /** The replica has stopped replicating at a command that it could not apply. */
  isStalled = false;
  /** What it last reported, as a replica, about a rollback of `primary`. */
  rollback: Report['rollback'];
  /** The primary's latest INFO listed this replica, and the replica has not restarted since. */
  isAttached = false;
  offset = 0;
  /** When the replica last reported a change of its primary. */
  primaryChangedMs: number;
  reconfiguration: Reconfiguration = 'none';
  reconfiguredMs = 0;
  /** When we last sent it REPLICATION FENCE. */
  fencedMs = 0;
  /** It rejected REPLICATION FENCE as unknown or not permitted. */
  refusesFence = false;

  constructor(options: WatchedOptions, primary: Primary) {
    super(options, 'slave');
    this.primary = primary;
    this.primaryChangedMs = options.nowMs;
  }

  get isPromoted(): boolean {
    return this.primary.promoted === this;
  }
}

/** Another Sentinel that monitors the same primary. */
export class Peer extends Watched {
  readonly kind = 'sentinel';
  readonly primary: Primary;
  helloMs: number;
  /** Whether it reports the primary as down, and when it last answered. */
  reportsDown = false;
  answeredMs: number;
  askedMs = 0;
  /** The Sentinel that this peer voted for. */
  leader = '';
  leaderEpoch = 0;
  /** The epoch in which it was asked for a vote but could not give one. */
  abstainedEpoch = 0;
  /**
   * If this peer replaced another Sentinel at the same address, the primaries that the replaced
   * Sentinel monitored.
   */
  formerPrimaries: readonly Primary[] = [];

  constructor(options: WatchedOptions, primary: Primary) {
    super(options);
    this.primary = primary;
    this.helloMs = options.nowMs;
    this.answeredMs = options.nowMs;
  }
}

export type AnyWatched = Primary | Replica | Peer;

/** Whether the primary or any of its replicas had a key when it last reported. */
export function groupHasKeys(primary: Primary): boolean {
  return primary.hasKeys || [...primary.replicas.values()].some(({ hasKeys }) => hasKeys);
}

/**
 * Returns true if the server is a member of a Raft group that has imported the primary's data, or
 * replicates from that group. Such a server is no longer ours to promote or reconfigure.
 */
export function belongsToRaftGroup({ primary, replicationId }: Primary | Replica): boolean {
  return [...primary.replicas.values()].some(
    (each) => each.isRaftMember && each.replicationId === replicationId,
  );
}

/** Returns true if commands can be sent, which does not need the subscription connection. */
export function takesCommands({ contact }: AnyWatched): boolean {
  return contact.openedMs.commands !== 0;
}

/**
 * Returns true if a required connection is missing. The subscription connection is not required for
 * another Sentinel.
 */
export function isDisconnected({ contact, kind }: AnyWatched): boolean {
  const { commands, messages } = contact.openedMs;
  return commands === 0 || (kind !== 'sentinel' && messages === 0);
}
