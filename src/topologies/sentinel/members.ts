/**
 * Adds and removes monitored primaries, replicas and Sentinels, and switches a primary's address.
 */
import { type Address, isPort, isSameAddress } from './address.ts';
import type { State } from './state.ts';
import { type AnyWatched, type Channel, Contact, Peer, Primary, Replica } from './watched.ts';

/** Reasons why an instance cannot be added, in Redis's wording. */
export const memberErrors = {
  duplicate: 'Duplicate master name.',
  host: "Can't resolve instance hostname.",
  port: 'Invalid port number.',
} as const;

/**
 * The numbers of replicas and Sentinels per primary are limited, because a hostile primary or
 * Sentinel could announce any number of instances.
 */
const replicasMax = 1024;
const peersMax = 1024;
/** A replica must have been down for this long before a new one can displace it. */
const abandonedMs = 3_600_000;

export interface PrimaryPlan {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly quorum: number;
}

export function addPrimary(
  state: State,
  { host, name, port, quorum }: PrimaryPlan,
): Primary | string {
  if (!isPort(port)) return memberErrors.port;
  const address = state.addressOf(host, port);
  if (address === undefined) return memberErrors.host;
  if (state.primaries.has(name)) return memberErrors.duplicate;
  const { defaultDownAfterMs: downAfterMs, defaultFailoverTimeoutMs } = state.periods;
  const options = { name, address, nowMs: state.nowMs, downAfterMs };
  const primary = new Primary(options, quorum, defaultFailoverTimeoutMs);
  state.primaries.set(name, primary);
  state.isChanged = true;
  return primary;
}

export function removePrimary(state: State, primary: Primary): void {
  state.primaries.delete(primary.name);
  for (const each of [...primary.replicas.values(), ...primary.peers.values(), primary]) {
    forget(state, each);
  }
  state.isChanged = true;
}

export function addReplica(state: State, primary: Primary, address: Address): Replica | undefined {
  const name = replicaName(state, address);
  if (primary.replicas.has(name) || !makeRoomForReplica(state, primary)) return undefined;
  const { nowMs } = state;
  const replica = new Replica({ name, address, nowMs, downAfterMs: primary.downAfterMs }, primary);
  primary.replicas.set(name, replica);
  state.isChanged = true;
  return replica;
}

/** Replicas that change their address, as containers do, would otherwise fill the list for good. */
function makeRoomForReplica(state: State, { replicas }: Primary): boolean {
  if (replicas.size < replicasMax) return true;
  let oldest: [name: string, Replica] | undefined;
  for (const [name, each] of replicas) {
    const limitMs = oldest?.[1].downSinceMs ?? state.nowMs - abandonedMs;
    if (each.isDown && each.downSinceMs < limitMs) oldest = [name, each];
  }
  if (oldest === undefined) return false;
  forget(state, oldest[1]);
  return replicas.delete(oldest[0]);
}

/** Returns a name such as `10.0.0.1:6379` or `[::1]:6379`. */
function replicaName(state: State, address: Address): string {
  const shown = state.shown(address);
  return shown.includes(':') ? `[${shown}]:${address.port}` : `${shown}:${address.port}`;
}

/**
 * Removes a replica whose host name has resolved to the address of a server that we already know.
 * Returns true if it was removed.
 */
export function removeIfDuplicate(state: State, replica: Replica): boolean {
  const { primary } = replica;
  const others = [primary, ...primary.replicas.values()].filter((other) => other !== replica);
  if (!others.some(({ address }) => isSameAddress(address, replica.address))) return false;
  for (const [name, each] of primary.replicas) if (each === replica) primary.replicas.delete(name);
  forget(state, replica);
  state.isChanged = true;
  return true;
}

export function addPeer(
  state: State,
  primary: Primary,
  runId: string,
  address: Address,
): Peer | undefined {
  if (primary.peers.has(runId) || primary.peers.size >= peersMax) return undefined;
  const { nowMs } = state;
  const options = { name: runId, address, nowMs, downAfterMs: primary.downAfterMs };
  const peer = new Peer(options, primary);
  peer.runId = runId;
  const same = samePeers(state, runId)[0];
  if (same !== undefined) {
    peer.contact = same.contact;
    peer.contact.owners++;
  }
  primary.peers.set(runId, peer);
  state.isChanged = true;
  return peer;
}

/**
 * Returns the `Peer` records of the Sentinel `runId`. There is a separate record for each primary
 * that both we and that Sentinel are known to monitor.
 */
export function samePeers({ primaries }: State, runId: string): Peer[] {
  return [...primaries.values()].flatMap(({ peers }) => peers.get(runId) ?? []);
}

export function removePeer(state: State, primary: Primary, runId: string): boolean {
  const peer = primary.peers.get(runId);
  if (peer === undefined) return false;
  primary.peers.delete(runId);
  forget(state, peer);
  state.isChanged = true;
  return true;
}

function forget(state: State, watched: AnyWatched): void {
  watched.isForgotten = true;
  watched.contact.owners--;
  if (watched.contact.owners === 0) disconnect(state, watched.contact);
}

/** Closes both connections. The commands that were sent are still delivered. */
export function disconnect(state: State, contact: Contact): void {
  closeChannel(state, contact, 'commands', true);
  closeChannel(state, contact, 'messages');
}

export function closeChannel(
  state: State,
  contact: Contact,
  channel: Channel,
  drains = false,
): void {
  if (contact.openedMs[channel] === 0) return;
  lostChannel(contact, channel);
  state.act({ do: 'close', contact, channel, drains });
}

/** Marks the connection as closed. */
export function lostChannel(contact: Contact, channel: Channel): void {
  contact.openedMs[channel] = 0;
  if (channel === 'commands') contact.pending = 0;
}

/**
 * Resets a primary's replicas, failover state and connections. Unless `keepsPeers` is set, also
 * forgets the other Sentinels that monitor this primary.
 */
export function resetPrimary(state: State, primary: Primary, keepsPeers: boolean): void {
  for (const replica of primary.replicas.values()) forget(state, replica);
  primary.replicas.clear();
  if (!keepsPeers) {
    for (const peer of primary.peers.values()) forget(state, peer);
    primary.peers.clear();
  }
  disconnect(state, primary.contact);
  primary.contact = new Contact(state.nowMs);
  primary.isDown = false;
  primary.isObjectivelyDown = false;
  primary.isRebooting = false;
  primary.rebootedMs = 0;
  primary.isScriptKilled = false;
  primary.leader = '';
  primary.failover = 'none';
  primary.failoverStateMs = 0;
  primary.failoverStartMs = 0;
  primary.unfitReplicas = undefined;
  primary.promoted = undefined;
  primary.isForced = false;
  primary.handover = 'none';
  primary.pause = undefined;
  primary.fence = undefined;
  primary.runId = '';
  primary.role = 'master';
  primary.roleSinceMs = state.nowMs;
  state.isChanged = true;
}

/** Switches the primary to `address`. The server at the old address is recorded as a replica. */
export function movePrimary(state: State, primary: Primary, address: Address): void {
  const from = primary.address;
  const servers = [primary, ...primary.replicas.values()].map(({ address, losses }) => {
    return { address, losses };
  });
  const lossesAt = (at: Address) => servers.find((each) => isSameAddress(each.address, at))?.losses;
  const former = { address: from, adoptUntilMs: Number.POSITIVE_INFINITY };
  const others = [...primary.replicas.values(), former].filter(
    (each) => !isSameAddress(each.address, address),
  );
  resetPrimary(state, primary, true);
  primary.address = address;
  primary.losses = lossesAt(address);
  primary.downSinceMs = 0;
  primary.objectivelyDownSinceMs = 0;
  primary.infoMs = 0;
  primary.isStarling = false;
  for (const other of others) {
    const replica = addReplica(state, primary, other.address);
    if (replica === undefined) continue;
    replica.wasJustPrimary = other === former;
    replica.adoptUntilMs = other.adoptUntilMs;
    replica.losses = lossesAt(other.address);
    state.event('notice', '+slave', replica);
  }
}
