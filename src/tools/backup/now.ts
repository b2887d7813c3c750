/**
 * `starling-backup now`: asks a server, or each shard of a cluster, to store a snapshot, and waits
 * for the result.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { Failure } from '../../common/platform/failure.ts';
import { Info } from '../../common/replies/info.ts';
import { parseMemberAddress } from '../../database/engine/config/directives/raft.ts';
import { sizeText } from '../../server/services/backup/size-text.ts';
import { secondText } from '../../server/services/backup/source.ts';
import { addressText, type NodeAddress } from '../client/address.ts';
import type { Deployment } from '../client/deployment.ts';
import { infoOf } from '../client/node-client.ts';
import { refusal, required } from '../client/refusal.ts';
import type { Context } from './context.ts';
import { openDeployment } from './context.ts';

const pollMs = 100;
/** The maximum number of nodes to examine while looking for the node that makes the backups. */
const nodesMax = 64;

interface Snapshot {
  readonly server: string;
  readonly time: string;
  readonly sizeBytes: number;
}

export async function now({ options, report }: Context): Promise<number> {
  const deployment = await openDeployment(options.from, options);
  try {
    const primaries = await deployment.confirmedPrimaries();
    report.progress('Waiting for the snapshot');
    const results = await Promise.all(
      primaries.map((primary) =>
        takeSnapshot(deployment, primary).catch((error: unknown) => {
          if (error instanceof Failure) return error;
          throw error;
        }),
      ),
    );
    const snapshots = results.filter((result): result is Snapshot => !(result instanceof Failure));
    for (const { server, sizeBytes, time } of snapshots) {
      report.line(`${server}: stored a snapshot of ${time}, ${sizeText(sizeBytes)}`);
    }
    const errors = results.flatMap((result) => (result instanceof Failure ? result.message : []));
    return report.finish({ snapshots }, errors.join('\n') || undefined);
  } finally {
    deployment.close();
  }
}

async function takeSnapshot(deployment: Deployment, start: NodeAddress): Promise<Snapshot> {
  const node = await findActive(deployment, start);
  const server = addressText(node);
  required(await deployment.ask(node, 'BGBACKUP'));
  for (;;) {
    const info = infoOf(required(await deployment.ask(node, 'INFO', 'persistence')));
    const status = info.text('backup_request_status');
    if (status === 'ok') {
      const time = secondText(Number(info.text('backup_last_time')));
      return { server, time, sizeBytes: Number(info.text('backup_last_size')) };
    }
    if (status !== 'pending') {
      const why = info.text('backup_error') || "see the server's log";
      throw refusal(`The backup on ${server} failed: ${why}`);
    }
    await delay(pollMs);
  }
}

/** Finds the node that makes the backups by following replication links from `start`. */
async function findActive(deployment: Deployment, start: NodeAddress): Promise<NodeAddress> {
  const nodes = new Map([[addressText(start), start]]);
  const errors: string[] = [];
  for (const node of nodes.values()) {
    const reply = await deployment.ask(node, 'INFO');
    if (reply instanceof Failure) errors.push(reply.message);
    const info = reply instanceof Failure ? new Info('') : infoOf(reply);
    if (info.text('backup_role') === 'active') return node;
    for (const other of neighboursOf(info)) {
      if (nodes.size < nodesMax) nodes.set(addressText(other), other);
    }
  }
  const none = `Neither ${addressText(start)} nor a server that replicates with it makes backups.`;
  const advice = 'Set backup-to on the server, or send SIGUSR2 to starling-backup run.';
  throw refusal([none, ...(errors.length > 0 ? errors : [advice])].join('\n'));
}

function neighboursOf(info: Info): NodeAddress[] {
  const replicas = [...info.rows('slave').values()];
  const leader = parseMemberAddress(info.text('raft_leader'));
  const all = [
    ...(leader === undefined ? [] : [leader]),
    ...replicas.map((row) => ({ host: row.get('ip') ?? '', port: Number(row.get('port')) })),
    { host: info.text('master_host'), port: Number(info.text('master_port')) },
  ];
  // Skip the replica that `starling-backup run` starts, which announces port 0.
  return all.filter(({ port }) => port > 0);
}
