/**
 * Health checks: connects to instances and sends PING, INFO and hello messages. An instance that
 * does not reply in time is subjectively down (SDOWN). A primary is objectively down (ODOWN) when a
 * quorum of Sentinels agrees.
 */
import { asciiLower } from '../../common/base/ascii.ts';
import { isRolledBack } from './choose-replica.ts';
import { helloChannel, sendHello } from './hello.ts';
import { closeChannel, removeIfDuplicate } from './members.ts';
import type { State } from './state.ts';
import { hasStaleRole, swappedPrimary } from './successor.ts';
import type { AnyWatched, Channel, Contact, Primary, Replica } from './watched.ts';
import { belongsToRaftGroup, isDisconnected } from './watched.ts';

/** No periodic requests are sent to an instance that has this many unanswered requests. */
const pendingMax = 100;
const triesWithinDownAfter = 4;
/** INFO interval for closely watched servers, such as the replicas of a failed primary. */
const fastInfoPeriodMs = 1000;
/** The connect timeout is this value or half of `down-after`, whichever is longer. */
const connectMsMin = 2000;

// Connections.

export function reconnect(state: State, about: AnyWatched): void {
  const { contact } = about;
  const { nowMs, periods } = state;
  const { host, ip, port } = about.address;
  if (ip === '') {
    about.address = state.addressOf(host, port) ?? about.address;
    if (about.kind === 'replica' && removeIfDuplicate(state, about)) return;
  }
  if (!isDisconnected(about) || port === 0) return;
  // Servers close their connections after a failover. Reconnect before `down-after` has passed, so
  // that those servers are not marked as down.
  const retryMs = Math.min(periods.pingMs, about.downAfterMs / triesWithinDownAfter);
  if (contact.triedMs !== 0 && nowMs - contact.triedMs < retryMs) return;
  const address = state.addressOf(host, port);
  // Another server may have the previous address. Like Redis, use that only if DNS fails.
  if (state.environment.isResolving?.(host, about.downAfterMs / triesWithinDownAfter)) return;
  contact.triedMs = nowMs;
  if (address !== undefined && address.ip !== '') about.address = address;
  if (contact.openedMs.commands === 0) {
    open(state, about, 'commands');
    contact.pending = 0;
    ping(state, about);
  }
  if (about.kind !== 'sentinel' && contact.openedMs.messages === 0) open(state, about, 'messages');
}

function open(state: State, about: AnyWatched, channel: Channel): void {
  const { contact } = about;
  contact.openedMs[channel] = state.nowMs;
  contact.isConnecting[channel] = true;
  const renamed = (name: string): string =>
    about.primary.renames.get(asciiLower(name))?.[1] ?? name;
  const setup = [[renamed('CLIENT'), 'SETNAME', clientName(state, channel)]];
  const { password, user } = credentials(state, about);
  if (password !== '') {
    setup.unshift([renamed('AUTH'), ...(user === '' ? [password] : [user, password])]);
  }
  const opening = { do: 'open', contact, channel, to: about.address, greeting: setup } as const;
  const isHeard = channel === 'messages';
  state.act(isHeard ? { ...opening, subscription: [renamed('SUBSCRIBE'), helloChannel] } : opening);
}

export function clientName({ myId }: State, channel: Channel): string {
  return `sentinel-${myId.slice(0, 8)}-${channel === 'commands' ? 'cmd' : 'pubsub'}`;
}

function credentials(state: State, about: AnyWatched): { user: string; password: string } {
  const { primary } = about;
  if (about.kind !== 'sentinel') return { user: primary.authUser, password: primary.authPass };
  if (state.authPass !== '') return { user: state.authUser, password: state.authPass };
  return { user: '', password: state.ownPassword };
}

// Requests.

export function sendPeriodicCommands(state: State, about: AnyWatched): void {
  const { contact } = about;
  const { nowMs, periods } = state;
  // Check only the command connection. A server that refuses just the Pub/Sub connection still
  // answers commands, and must not be marked as down.
  const isOpen = contact.openedMs.commands !== 0;
  if (!isOpen || contact.pending >= pendingMax * contact.owners) return;
  if (about.kind !== 'sentinel') askInfo(state, about);
  const pingMs = Math.min(about.downAfterMs, periods.pingMs);
  if (nowMs - contact.repliedMs > pingMs && nowMs - contact.pingedMs > pingMs / 2) {
    ping(state, about);
  }
  if (nowMs - about.helloSentMs > periods.publishMs && !holdsWrites(about)) sendHello(state, about);
}

/**
 * Returns true while the primary is handing over its role and has paused writes. The PUBLISH of a
 * hello message would block during that pause, and would delay all our later requests.
 */
function holdsWrites(about: AnyWatched): boolean {
  if (about.kind !== 'primary' || about.hasSwitched) return false;
  return about.handover !== 'none' || about.pause !== undefined;
}

function askInfo(state: State, about: Primary | Replica): void {
  const { nowMs, periods } = state;
  const { infoAskedMs, infoMs, primary } = about;
  const isNew = nowMs - about.contact.openedMs.commands < periods.infoMs;
  // Poll a newly connected primary without known replicas often, because its replicas may be
  // starting too, and cannot be promoted until we have discovered them. Also poll a primary often
  // if it reports the replica role, because it may be promoted again before it is marked as down.
  const isWatchedClosely =
    about.kind === 'replica'
      ? primary.isObjectivelyDown ||
        primary.isFailingOver ||
        about.linkDownMs !== 0 ||
        about.mayTakeOverLate ||
        mayReportRollback(state, about)
      : (isNew && about.replicas.size === 0) ||
        about.role === 'slave' ||
        losesReplica(state, about);
  const periodMs = isWatchedClosely ? Math.min(fastInfoPeriodMs, periods.infoMs) : periods.infoMs;
  if (infoMs !== 0 && nowMs - infoMs <= periodMs) return;
  // Do not query an unresponsive server on every tick.
  if (nowMs - infoAskedMs > Math.min(fastInfoPeriodMs, periodMs)) askInfoNow(state, about);
}

/** The primary may be handing its role to that replica; see `abortOrphanedHandover`. */
function losesReplica(state: State, { infoMs, replicas }: Primary): boolean {
  return [...replicas.values()].some((replica) =>
    replica.isDown ? replica.downSinceMs > infoMs : silenceMs(state, replica) > fastInfoPeriodMs,
  );
}

function mayReportRollback({ nowMs, periods }: State, { primary, rollback }: Replica): boolean {
  const hasRebooted = primary.rebootedMs !== 0 && nowMs - primary.rebootedMs < periods.infoMs;
  return hasRebooted || rollback !== undefined;
}

export function askInfoNow(state: State, about: Primary | Replica): void {
  about.infoAskedMs = state.nowMs;
  state.ask(about, 'info', 'INFO');
}

function ping(state: State, about: AnyWatched): void {
  const { contact } = about;
  contact.pingedMs = state.nowMs;
  if (contact.waitsSinceMs === 0) contact.waitsSinceMs = state.nowMs;
  state.ask(about, 'ping', 'PING');
}

/** Handles the reply to PING. `text` is the status or error string. */
export function takePong(state: State, about: AnyWatched, text: string): void {
  const { contact } = about;
  contact.repliedMs = state.nowMs;
  // A new connection may lead to a new process, which may have lost its data.
  if (about.kind === 'primary' && about.infoAskedMs < contact.openedMs.commands) {
    askInfoNow(state, about);
  }
  if (['PONG', 'LOADING', 'MASTERDOWN'].some((word) => text.startsWith(word))) {
    if (contact.waitsSinceMs !== 0) noteRoundTrip(contact, state.nowMs - contact.waitsSinceMs);
    contact.availableMs = state.nowMs;
    contact.waitsSinceMs = 0;
    if (about.kind === 'primary' && text.startsWith('PONG')) about.isRebooting = false;
    return;
  }
  if (about.kind === 'sentinel' || !text.startsWith('BUSY')) return;
  if (!about.isDown || about.isScriptKilled) return;
  about.isScriptKilled = true;
  state.ask(about, 'none', 'SCRIPT', 'KILL');
}

/** A single slow reply shows that the server was busy, not that it is far away. */
function noteRoundTrip(contact: Contact, pingMs: number): void {
  contact.roundTripMs = Math.min(pingMs, contact.latestPingMs);
  contact.latestPingMs = pingMs;
}

// SDOWN and ODOWN.

export function checkHealth(state: State, about: AnyWatched): void {
  giveUpConnecting(state, about, 'commands');
  giveUpConnecting(state, about, 'messages');
  closeSilentConnections(state, about);
  const isDown = isSilent(state, about) || (about.kind === 'primary' && isNoPrimary(state, about));
  if (isDown === about.isDown) return;
  about.isDown = isDown;
  if (isDown) about.downSinceMs = state.nowMs;
  else if (about.kind !== 'sentinel') about.isScriptKilled = false;
  state.event('warning', isDown ? '+sdown' : '-sdown', about, '', reasonOf(state, about));
}

/**
 * Aborts a connection attempt that takes too long. The kernel retries with exponential backoff, so
 * an old attempt would be slow to notice that the host is back.
 */
function giveUpConnecting(
  state: State,
  { contact, downAfterMs }: AnyWatched,
  channel: Channel,
): void {
  const openedMs = contact.openedMs[channel];
  if (openedMs === 0 || !contact.isConnecting[channel]) return;
  const limitMs = Math.max(connectMsMin, downAfterMs / 2);
  if (state.nowMs - openedMs > limitMs) closeChannel(state, contact, channel);
}

/** Closes connections that are open but silent, so that they are reopened. */
function closeSilentConnections(state: State, { contact, downAfterMs }: AnyWatched): void {
  const { nowMs, periods } = state;
  const { commands, messages } = contact.openedMs;
  const isOld = (openedMs: number): boolean =>
    openedMs !== 0 && nowMs - openedMs > periods.minLinkReconnectMs;
  const waitMax = downAfterMs / 2;
  const { repliedMs, waitsSinceMs } = contact;
  const waits = waitsSinceMs !== 0 && nowMs - waitsSinceMs > waitMax;
  if (isOld(commands) && waits && nowMs - repliedMs > waitMax) {
    closeChannel(state, contact, 'commands');
  }
  if (isOld(messages) && nowMs - contact.lastMessageMs > periods.publishMs * 3) {
    closeChannel(state, contact, 'messages');
  }
}

/**
 * Returns a note for the event journal (SENTINEL JOURNAL) if the primary is marked as down only
 * because it was rolled back or reports the replica role.
 */
function reasonOf(state: State, about: AnyWatched): string {
  if (about.kind === 'primary' && isRolledBack(state, about)) return ' #rolled back';
  const isLive = about.kind === 'primary' && about.role === 'slave' && !isSilent(state, about);
  return about.isDown && isLive ? ' #role slave' : '';
}

function isSilent(state: State, about: AnyWatched): boolean {
  return silenceMs(state, about) > about.downAfterMs;
}

/** Returns the time for which a PING has been unanswered, or impossible to send. */
export function silenceMs({ nowMs }: State, about: AnyWatched): number {
  const { availableMs, waitsSinceMs } = about.contact;
  if (waitsSinceMs !== 0) return nowMs - waitsSinceMs;
  return isDisconnected(about) ? nowMs - availableMs : 0;
}

/**
 * Returns true if the primary has reported the replica role for too long, or if it has restarted
 * and either lost data or taken too long to load it.
 */
function isNoPrimary(state: State, primary: Primary): boolean {
  const { nowMs, periods } = state;
  const { downAfterMs, isRebooting, rebootDownAfterMs, rebootedMs, role, roleSinceMs } = primary;
  if (isRolledBack(state, primary) || hasStaleRole(state, primary)) return true;
  // After a migration to Raft mode, promoting a replica would create a second primary.
  if (belongsToRaftGroup(primary)) return false;
  if (role === 'slave' && nowMs - roleSinceMs > downAfterMs) {
    // Allow time for a hello message with the new configuration. The primary may have swapped roles
    // with one of its replicas. If another Sentinel caused that swap, that Sentinel sends a hello
    // within one publish period.
    const waitMs = swappedPrimary(state, primary) ? periods.publishMs : periods.infoMs * 2;
    if (nowMs - roleSinceMs > downAfterMs + waitMs) return true;
  }
  return isRebooting && nowMs - rebootedMs > rebootDownAfterMs;
}

/** Updates the ODOWN state by counting the Sentinels that report the primary as down. */
export function checkObjectivelyDown(state: State, primary: Primary): void {
  const agreeing = [...primary.peers.values()].filter(({ reportsDown }) => reportsDown).length + 1;
  const isDown = primary.isDown && agreeing >= primary.quorum;
  if (isDown === primary.isObjectivelyDown) return;
  primary.isObjectivelyDown = isDown;
  if (!isDown) {
    state.event('warning', '-odown', primary);
    return;
  }
  primary.objectivelyDownSinceMs = state.nowMs;
  const quorum = ` #quorum ${agreeing}/${primary.quorum}`;
  state.event('warning', '+odown', primary, quorum, reasonOf(state, primary));
}
