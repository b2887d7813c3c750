/**
 * The handshake of Raft members (raft/transport/handshake.ts), as shards use it. The cluster takes
 * the place of the group: shards prove that they have the cluster's key, and a group that wants to
 * join proves an administrator's password. The messages are the arguments and replies of SHARDLINK.
 */

import { FieldReader, Malformed } from '../../raft/storage/fields.ts';
import { Handshake, type HandshakeStep } from '../../raft/transport/handshake.ts';
import { frameOf, lengthBytes, type Message, readMessage } from '../../raft/transport/messages.ts';
import type { ShardState } from '../map/shard-state.ts';
import type { Shard } from '../shard.ts';

/** The version of the protocol between shards; see docs/formats/shards.md. */
const version = 1;

export function newHandshake({ raft, server, state }: Shard, isDialer: boolean): Handshake {
  const { cluster, id, key } = state as ShardState;
  const { identity, passwords } = raft.transport.credentials(true);
  const place = { id, runId: id, group: cluster, address: '', listed: '', databases: 1 };
  const own = { ...identity, ...place, version, markedVersion: version };
  const keys = key === '' ? [] : [key];
  return new Handshake({ identity: own, keys, passwords }, server.randomId(), isDialer);
}

export function bytesOf(message: Message): Uint8Array {
  return frameOf(message).subarray(lengthBytes);
}

export function takeBytes(handshake: Handshake, bytes: Uint8Array): HandshakeStep {
  try {
    const message = readMessage(new FieldReader(bytes));
    const step = message && handshake.take(message);
    if (step?.is === 'failed') {
      const reason = step.reason.replace('Raft group', 'cluster').replace('group', 'cluster');
      return { is: 'failed', reason };
    }
    if (step !== undefined) return step;
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
  }
  return { is: 'failed', reason: 'it does not follow the protocol' };
}
