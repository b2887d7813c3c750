/**
 * What `raft-sentinel-port` changes. On that port a member is only a Sentinel: its clients are
 * never forwarded, run only Sentinel's commands, and receive only Sentinel's events.
 *
 * A group that has the port also presents its followers as replicas in ROLE, which clients use to
 * verify a Sentinel's answer. INFO still reports a primary, because clients behind a load balancer
 * read it to decide whether they may write. Only a shard's followers are replicas everywhere, as in
 * CLUSTER NODES.
 */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { InfoField, InfoSection } from '../../../database/engine/info/info.ts';
import type { Session } from '../../../database/engine/session.ts';
import { starlingVersion } from '../../../database/engine/version.ts';
import type { StatusHost } from '../admin/status.ts';
import { isServing } from '../admin/status.ts';
import { hostAndPort } from '../transport/address.ts';

/** Returns false, without a reply, if ROLE has its usual reply. */
export function replyRole(raft: StatusHost, session: Session, reply: ReplyWriter): boolean {
  const { config, engine, replication } = raft.host;
  if (session.isSentinelClient) {
    reply.array(2);
    reply.bulkText('sentinel');
    reply.array(1);
    reply.bulkText(config.text('raft-group-name'));
    return true;
  }
  const hasReplicas = config.integer('raft-sentinel-port') !== 0 || engine.cluster !== undefined;
  if (!hasReplicas || raft.consensus.role === 'leader') return false;
  const { host, port } = leaderEndpoint(raft);
  reply.array(5);
  reply.bulkText('slave');
  reply.bulkText(host);
  reply.integer(port);
  reply.bulkText(isServing(raft) ? 'connected' : 'connect');
  reply.integer(replication.offset);
  return true;
}

export function replicaFields(raft: StatusHost): InfoField[] | undefined {
  const { engine, replication } = raft.host;
  if (engine.cluster === undefined || raft.consensus.role === 'leader') return undefined;
  const { host, port } = leaderEndpoint(raft);
  return [
    ['master_host', host],
    ['master_port', port],
    ['master_link_status', isServing(raft) ? 'up' : 'down'],
    ['master_sync_in_progress', Number(raft.applier.state !== 'ready')],
    ['slave_repl_offset', replication.offset],
    ['slave_read_only', 1],
  ];
}

/** The sections of INFO on the Sentinel port. */
export function sentinelSections(raft: StatusHost): InfoSection[] {
  const { config, runId } = raft.host;
  const { host, port } = leaderEndpoint(raft);
  const { length } = raft.log.membership.members;
  const primary =
    `name=${config.text('raft-group-name')},status=${isServing(raft) ? 'ok' : 'odown'},` +
    `address=${host}:${port},slaves=${Math.max(0, length - 1)},sentinels=${length}`;
  const server: InfoField[] = [
    ['redis_version', config.text('reported-redis-version')],
    ['redis_mode', 'sentinel'],
    ['starling_version', starlingVersion],
    ['run_id', runId],
    ['tcp_port', config.integer('raft-sentinel-port')],
  ];
  const sentinel: InfoField[] = [
    ['sentinel_masters', 1],
    ['sentinel_tilt', 0],
    ['master0', primary],
  ];
  return [
    { names: ['server'], title: 'Server', shown: 'default', fields: () => server },
    { names: ['sentinel'], title: 'Sentinel', shown: 'default', fields: () => sentinel },
  ];
}

function leaderEndpoint(raft: StatusHost): ReturnType<typeof hostAndPort> {
  const { leader } = raft.consensus;
  return hostAndPort(leader === undefined ? '?' : raft.nameOf(leader));
}
