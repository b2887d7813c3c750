/**
 * The handshake of Raft members (raft/transport/handshake.ts), as shards use it. The cluster takes
 * the place of the group: shards prove that they have the cluster's key, and a group that wants to
 * join proves an administrator's password. The messages are the arguments and replies of SHARDLINK.
 */

import { FieldReader, Malformed } from '../../raft/storage/fields.ts';
import {
  Handshake,
  type HandshakeStep,
  otherGroup,
  wrongSecret,
} from '../../raft/transport/handshake.ts';
import { frameOf, lengthBytes, type Message, readMessage } from '../../raft/transport/messages.ts';
import type { ShardState } from '../map/shard-state.ts';
import type { Shard } from '../shard.ts';

/** The version of the protocol between shards; see docs/formats/shards.md. */
const version = 1;

/** A `guest` dials without claiming the cluster's key, as a new shard does. */
export function newHandshake(shard: Shard, side: 'acceptor' | 'dialer' | 'guest'): Handshake {
  const { leader, raft, server, state } = shard;
  const { cluster, id, key } = state as ShardState;
  const { next = [], retired = [] } = state?.rotation ?? {};
  const { identity, passwords } = raft.transport.credentials(true);
  const listed = addressesOf(shard).join(' ');
  const address = leader?.identity.claim ?? '';
  const place = { id, runId: id, group: side === 'guest' ? '' : cluster, address, listed };
  const own = { ...identity, ...place, databases: 1, version, markedVersion: version };
  const keys = key === '' ? [] : [...next, key];
  const guestSecrets = [...passwords, ...(side === 'acceptor' ? retired : keys)];
  return new Handshake(
    { identity: own, keys, passwords: guestSecrets, readmits: false },
    server.randomId(),
    side !== 'acceptor',
  );
}

/** Where the members are now. A copy may list its original's address, but is not found there. */
export function addressesOf({ raft: { log, transport } }: Shard): string[] {
  const others = log.membership.members.flatMap(({ id }) => transport.of(id)?.ping.address ?? []);
  return [transport.copies.hasFoundSelf ? transport.ownAddress : '?', ...others];
}

export const unconfirmed = 'a shard with new addresses needs SHARD RECOVER FORCE';
export const otherCluster = 'it belongs to another cluster';
export const otherMembers = 'the cluster lists other members of this shard, which may be serving';
export const wrongKey = 'the password or the cluster key is different';
const reasons = new Map([
  [otherGroup, otherCluster],
  [wrongSecret, wrongKey],
]);

export function bytesOf(message: Message): Uint8Array {
  return frameOf(message).subarray(lengthBytes);
}

export function takeBytes(handshake: Handshake, bytes: Uint8Array): HandshakeStep {
  try {
    const message = readMessage(new FieldReader(bytes));
    const step = message && handshake.take(message);
    if (step?.is === 'failed') {
      const reason = reasons.get(step.reason) ?? step.reason.replace('Raft group', 'cluster');
      return { is: 'failed', reason };
    }
    if (step !== undefined) return step;
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
  }
  return { is: 'failed', reason: 'it does not follow the protocol' };
}
