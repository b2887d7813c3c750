/**
 * Hello messages, through which Sentinels discover each other and the current primary.
 *
 *   ip,port,run ID,current epoch,primary name,primary ip,primary port,primary config epoch
 *
 * Each Sentinel publishes these messages on every primary and replica, and sends them to every
 * other Sentinel.
 *
 * (1) If two Sentinels have different addresses for a primary, the address with the higher config
 *     epoch wins. On a tie, the server that reports the primary role wins. If both servers report
 *     that role, the address that sorts first wins and gets a new epoch.
 * (2) A message is ignored unless all of its fields are valid.
 * (3) A Sentinel that has lost its configuration file comes back with a new ID. We send it hellos
 *     for all primaries that it monitored under its old ID. Without these hellos it could not find
 *     the successor of a dead primary, because it knows none of that primary's replicas.
 */
import { assert } from '../../common/base/assert.ts';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { parseSafeInteger } from '../../common/base/number.ts';
import { type Address, isHost, isPort } from './address.ts';
import { addPeer, closeChannel, movePrimary, removePeer, samePeers } from './members.ts';
import { runReconfigScript } from './reconfig-script.ts';
import type { State } from './state.ts';
import type { AnyWatched, Peer, Primary } from './watched.ts';
import { demoteIfPaused } from './write-pause.ts';

export const helloChannel = '__sentinel__:hello';
const fieldCount = 8;
const idBytesMax = 128;
const duplicateWarningPeriodMs = 60_000;
/**
 * The largest accepted epoch, which is never reached in normal operation. It keeps epochs well
 * below 2^53, where incrementing a number loses precision.
 */
const epochMax = 2 ** 52;

interface Hello {
  readonly host: string;
  readonly port: number;
  readonly runId: string;
  readonly currentEpoch: number;
  readonly primaryName: string;
  readonly primaryHost: string;
  readonly primaryPort: number;
  readonly configEpoch: number;
}

function helloText(state: State, { contact }: AnyWatched, primary: Primary): string | undefined {
  const host = state.announceIp || contact.localHost;
  if (host === '') return undefined;
  const address = primary.currentAddress;
  return [
    host,
    state.announcePort || state.port,
    state.myId,
    state.currentEpoch,
    primary.name,
    state.shown(address),
    address.port,
    primary.configEpoch,
  ].join(',');
}

export function sendHello(state: State, about: AnyWatched): void {
  for (const primary of [about.primary, ...unmetPrimaries(about)]) {
    const text = helloText(state, about, primary);
    if (text !== undefined) state.ask(about, 'hello', 'PUBLISH', helloChannel, text);
  }
}

/**
 * Returns the primaries that the Sentinel `about` monitored under its old ID. A primary is omitted
 * if we no longer monitor it, or if the new ID is already among that primary's Sentinels. See (3).
 */
function unmetPrimaries(about: AnyWatched): Primary[] {
  if (about.kind !== 'sentinel') return [];
  return about.formerPrimaries.filter((each) => !each.isForgotten && !each.peers.has(about.runId));
}

/** Makes the next hello due immediately for the primary, its replicas and its Sentinels. */
export function sendHellosSoon({ periods }: State, primary: Primary): void {
  for (const each of [primary, ...primary.replicas.values(), ...primary.peers.values()]) {
    each.helloSentMs -= periods.publishMs + 1;
  }
}

export function takeHello(state: State, text: string): void {
  const hello = parseHello(text);
  if (hello === undefined) return;
  if (hello.runId === state.myId) {
    warnIfDuplicate(state, hello);
    return;
  }
  const primary = state.primaries.get(hello.primaryName);
  const address = state.addressOf(hello.host, hello.port);
  if (primary === undefined || address === undefined) return;
  // Ignore a hello that we ourselves sent under an earlier ID. A server that was partitioned can
  // deliver such a message late.
  if (isOwnAddress(state, primary, hello)) return;
  const known = primary.peers.get(hello.runId);
  const isKnown = known !== undefined && state.isAt(known.address, hello.host, hello.port);
  const peer = isKnown ? known : meet(state, primary, hello, address);
  state.epochIs(hello.currentEpoch, primary);
  if (peer === undefined) return;
  peer.helloMs = state.nowMs;
  const isNewer = hello.configEpoch > primary.configEpoch;
  if (isNewer || isBetter(state, primary, hello)) adoptConfiguration(state, primary, peer, hello);
  else if (winsEpochTie(state, primary, hello)) bumpEpoch(state, primary);
}

/** Sentinels with one ID ignore each other, and the others count them as a single voter. */
function warnIfDuplicate(state: State, hello: Hello): void {
  const { duplicateIdMs, myId, nowMs, primaries } = state;
  const primary = primaries.get(hello.primaryName);
  if (primary === undefined || isOwnAddress(state, primary, hello)) return;
  // After a failover, our own address is unknown until we have reconnected.
  if ([primary, ...primary.replicas.values()].every(({ contact }) => contact.localHost === ''))
    return;
  if (nowMs - duplicateIdMs < duplicateWarningPeriodMs) return;
  state.duplicateIdMs = nowMs;
  state.log(
    'warning',
    `The Sentinel at ${hello.host}:${hello.port} has the same ID as this one (${myId}), so the ` +
      "two count as one and a failover may be impossible. Stop one of them, delete the 'sentinel " +
      "myid' line from its configuration file, and start it again.",
  );
}

/**
 * Returns true if the config epochs are equal, our primary is down, and the sender's primary
 * reports the primary role. Two failovers can have the same epoch because a failover that is forced
 * with SENTINEL FAILOVER needs no votes.
 */
function isBetter(state: State, primary: Primary, hello: Hello): boolean {
  const isTie = hello.configEpoch === primary.configEpoch && !primary.isFailingOver;
  if (!isTie || !primary.isDown) return false;
  const { primaryHost, primaryPort } = hello;
  return [...primary.replicas.values()].some(({ address, isDown, role }) => {
    return !isDown && role === 'master' && state.isAt(address, primaryHost, primaryPort);
  });
}

/** Returns true if our primary wins an epoch tie and must get a new epoch. See (1). */
function winsEpochTie(state: State, primary: Primary, hello: Hello): boolean {
  const { configEpoch, primaryHost: host, primaryPort: port } = hello;
  const { currentAddress: address, promoted } = primary;
  const isTie = configEpoch === primary.configEpoch && configEpoch > 0;
  if (!isTie || state.isTilted || state.isAt(address, host, port)) return false;
  const ours = address === primary.address ? primary : promoted;
  if (ours?.role !== 'master' || ours.isDown) return false;
  const theirs = [...primary.replicas.values()].find((each) =>
    state.isAt(each.address, host, port),
  );
  const isFirst = `${state.shown(address)}:${address.port}` < `${host}:${port}`;
  return isFirst || (theirs?.role === 'slave' && !theirs.isDown);
}

function bumpEpoch(state: State, primary: Primary): void {
  state.epochIs(state.currentEpoch + 1, primary);
  primary.configEpoch = state.currentEpoch;
  state.isChanged = true;
  sendHellosSoon(state, primary);
}

function isOwnAddress(state: State, primary: Primary, { host, port }: Hello): boolean {
  if (port !== (state.announcePort || state.port)) return false;
  if (state.announceIp !== '') return host === state.announceIp;
  const servers = [primary, ...primary.replicas.values()];
  return servers.some(({ contact }) => contact.localHost === host);
}

/** Registers a Sentinel that is new or has changed its address. */
function meet(state: State, primary: Primary, hello: Hello, address: Address): Peer | undefined {
  const { host, port, runId } = hello;
  const hasMoved = removePeer(state, primary, runId);
  let formerPrimaries: Primary[] = [];
  if (hasMoved) {
    const text = ` ip ${host} port ${port} for ${runId}`;
    state.event('notice', '+sentinel-address-switch', primary, text);
  } else {
    formerPrimaries = replaceAt(state, primary, host, port);
  }
  const peer = addPeer(state, primary, runId, address);
  if (peer === undefined) return undefined;
  peer.formerPrimaries = formerPrimaries;
  if (hasMoved) moveEverywhere(state, peer);
  else state.event('notice', '+sentinel', peer);
  return peer;
}

/**
 * Removes the Sentinel that previously had this address, so that it no longer counts as a voter.
 * Returns the primaries that the removed Sentinel monitored.
 */
function replaceAt(state: State, primary: Primary, host: string, port: number): Primary[] {
  const other = [...primary.peers.values()].find(({ address }) => state.isAt(address, host, port));
  if (other === undefined) return [];
  state.event('notice', '+sentinel-invalid-addr', other);
  const duplicates = samePeers(state, other.runId);
  const watched = new Set(duplicates.flatMap((each) => [each.primary, ...unmetPrimaries(each)]));
  for (const each of duplicates) removePeer(state, each.primary, other.runId);
  return [...watched];
}

function moveEverywhere(state: State, peer: Peer): void {
  closeChannel(state, peer.contact, 'commands');
  const others = samePeers(state, peer.runId).filter((each) => each !== peer);
  for (const other of others) other.address = peer.address;
  if (others.length === 0) return;
  const text = ` ${others.length} additional matching instances`;
  state.event('notice', '+sentinel-address-update', peer, text);
}

/** Adopts the sender's newer configuration for the primary. */
function adoptConfiguration(state: State, primary: Primary, peer: Peer, hello: Hello): void {
  const { configEpoch, primaryHost: host, primaryPort: port } = hello;
  const to = state.addressOf(host, port);
  // An unresolved host name may refer to a server that we already know by its IP address, so do not
  // switch yet. Wait for the next hello.
  if (to === undefined || to.ip === '') return;
  assert(configEpoch >= primary.configEpoch, 'sentinel: a config epoch never decreases');
  primary.configEpoch = configEpoch;
  state.isChanged = true;
  // During our own failover, `from` may be the replica that we promoted. The sender's newer
  // configuration supersedes our failover, so we switch even if the sender names that same replica.
  const from = primary.currentAddress;
  if (state.isAt(from, host, port) && from === primary.address) return;
  state.event('warning', '+config-update-from', peer);
  const text = `${primary.name} ${state.shown(from)} ${from.port} ${host} ${port}`;
  state.emitEvent('warning', '+switch-master', primary, text);
  demoteIfPaused(state, primary, to);
  movePrimary(state, primary, to);
  runReconfigScript(state, primary, 'observer', from, to);
}

function parseHello(text: string): Hello | undefined {
  const fields = text.split(',');
  if (fields.length !== fieldCount) return undefined;
  const [host, port, runId, currentEpoch, primaryName, primaryHost, primaryPort, configEpoch] =
    fields;
  const hello: Hello = {
    host,
    port: numberOf(port),
    runId,
    currentEpoch: numberOf(currentEpoch),
    primaryName,
    primaryHost,
    primaryPort: numberOf(primaryPort),
    configEpoch: numberOf(configEpoch),
  };
  const isGood =
    isHost(host) &&
    isHost(primaryHost) &&
    isPort(hello.port) &&
    isPort(hello.primaryPort) &&
    /^[\w-]+$/.test(runId) &&
    runId.length <= idBytesMax &&
    isEpoch(hello.currentEpoch) &&
    isEpoch(hello.configEpoch);
  return isGood ? hello : undefined;
}

function numberOf(text: string): number {
  const bytes = latin1Bytes(text);
  return parseSafeInteger(bytes, 0, bytes.length);
}

export function isEpoch(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0 && value <= epochMax;
}
