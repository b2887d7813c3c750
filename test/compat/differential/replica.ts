/**
 * Attaches a replica to each of the two servers being compared. The two replicas must hold the same
 * data. A replica is not compared with its primary, because even in Redis the two can differ in
 * encodings and in stream consumers that never had an entry.
 */
import { freePort } from '../../system/ports.ts';
import type { Difference } from './comparison.ts';
import { firstOfData } from './data.ts';
import type { Kind, RunningServer } from './servers.ts';
import type { Words } from './wire.ts';

const checksMax = 3000;
const checkIntervalMs = 20;

/** Returns true for commands that report replica offsets or addresses, which differ. */
export function reportsOnReplicas(words: Words): boolean {
  return /^(role|info|wait|waitaof)$/i.test(words[0]);
}

type Start = (more: readonly string[]) => Promise<RunningServer>;

export class ReplicaPair {
  readonly primary: RunningServer;
  readonly replica: RunningServer;

  private constructor(primary: RunningServer, replica: RunningServer) {
    this.primary = primary;
    this.replica = replica;
  }

  static async start(start: Start): Promise<ReplicaPair> {
    const port = `${await freePort()}`;
    const more = ['--repl-diskless-sync-delay', '0'];
    const primary = await start(['--port', port, '--bind', '127.0.0.1', ...more]);
    const replica = await start(['--replicaof', '127.0.0.1', port]);
    const followed = new ReplicaPair(primary, replica);
    // Wait for the sync to finish, or MONITOR would show the replica's handshake.
    await followed.settled();
    return followed;
  }

  settled(): Promise<void> {
    return caughtUp(this.primary);
  }
}

/** Waits until this server's replica has caught up. */
export async function caughtUp(primary: RunningServer): Promise<void> {
  for (let looks = 0; !(await isCaughtUp(primary)); looks++) {
    if (looks === checksMax) throw new Error(`no replica follows ${primary.name}`);
    await new Promise((done) => setTimeout(done, checkIntervalMs));
  }
}

async function isCaughtUp(primary: RunningServer): Promise<boolean> {
  const wire = await primary.connect();
  const { raw } = await wire.run('INFO', 'replication');
  wire.close();
  const offset = /master_repl_offset:(\d+)/.exec(raw)?.[1];
  return raw.includes(`state=online,offset=${offset},`);
}

/** The peer's replica and Starling's. */
export type Replicas = readonly [peer: ReplicaPair, own: ReplicaPair];

export async function firstOfReplicas(
  [peer, own]: Replicas,
  kind: Kind,
): Promise<Difference | undefined> {
  await Promise.all([peer.settled(), own.settled()]);
  return firstOfData(peer.replica, own.replica, kind);
}
