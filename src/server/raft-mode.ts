/** Starts Raft mode on a server: locks and opens its directory, and supplies its earlier data. */

import { type Done, Failure } from '../common/platform/failure.ts';
import { type Lock, lockedCode } from '../common/platform/locks.ts';
import { modeOf } from '../database/engine/config/mode.ts';
import { isMissing } from '../database/persistence/aof/directory.ts';
import { lockCheckUs } from '../database/persistence/aof/log.ts';
import { raftDirectoryName } from '../database/persistence/directory/names.ts';
import { pathIn } from '../database/persistence/rdb-file.ts';
import type { InitialData } from '../topologies/raft/host.ts';
import * as deferred from '../topologies/raft/raft.ts';
import * as deferredShard from '../topologies/shards/shard.ts';
import type { Server } from './server.ts';
import { hasDataFiles } from './services/backup/restore-on-start.ts';
import { fatal } from './steps.ts';

/** An idle member stores no entry and casts no vote. */
const idleLockCheckUs = 1_000_000;

/** Returns why the configuration cannot be used, if it cannot. */
export function raftConflict(config: Server['config']): string | undefined {
  const { isRaft, movesSlots } = modeOf(config);
  if (config.text('cluster-join') !== '' && !movesSlots) {
    return 'cluster-join needs raft-members and cluster-enabled yes. Exiting.';
  }
  if (!isRaft) return undefined;
  const sentinelPort = config.integer('raft-sentinel-port');
  const clientPorts = [config.integer('port'), config.integer('tls-port')];
  if (sentinelPort !== 0 && clientPorts.includes(sentinelPort)) {
    return 'raft-sentinel-port must differ from port and tls-port. Exiting.';
  }
  const conflicts = {
    replicaof: config.replicaOf() !== undefined,
    'repl-sync-replicas': config.integer('repl-sync-replicas') > 0,
  };
  const [name] = Object.entries(conflicts).find(([, isSet]) => isSet) ?? [];
  return name === undefined ? undefined : `raft-members cannot be combined with ${name}. Exiting.`;
}

/** A server outside Raft mode would ignore a member's data. Returns the refusal if there is any. */
export function raftDataRefusal({ disk, host }: Server['platform']): string | undefined {
  const path = pathIn(host.currentDirectory(), `${raftDirectoryName}/state`);
  if (disk.statNow(path) instanceof Failure) return undefined;
  return (
    `The data in this directory belongs to a Raft group (${path}). Start the server with ` +
    "raft-members, or remove the 'raft' directory. Exiting."
  );
}

/** Locks the directory and sets `server.raft`. */
export function openRaft(server: Server, done: Done<undefined>): void {
  const { host, locks } = server.platform;
  const directory = pathIn(host.currentDirectory(), raftDirectoryName);
  const lock = pathIn(host.currentDirectory(), `.${raftDirectoryName}.lock`);
  locks.take(lock, `port ${server.ownPort}`, (taken) => {
    const isHeld = taken instanceof Failure && taken.code === lockedCode;
    const raft = isHeld ? taken : deferred.Raft.open(server, directory);
    if (raft instanceof Failure) {
      const why = isHeld ? `it is in use by ${raft.message}` : raft.message;
      done(fatal(`Can't open the Raft directory ${directory}: ${why}. Exiting.`));
      return;
    }
    warnOfWeakLock(server, directory, taken);
    server.raft = raft;
    if (server.engine.mode.movesSlots) server.shard = new deferredShard.Shard(server, raft);
    raft.sharding = server.shard;
    if (!(taken instanceof Failure)) server.keepsRaftDirectory = guard(server, taken, directory);
    done(undefined);
  });
}

/** Two servers in one directory would vote as one member, and overwrite each other's log. */
function warnOfWeakLock({ log }: Server, directory: string, taken: Lock | Failure): void {
  const warn = (text: string): void => {
    log.write('warning', `WARNING: ${text}. Make sure that no other server uses it.`);
  };
  if (taken instanceof Failure)
    warn(`Can't lock the Raft directory ${directory}: ${taken.message}`);
  else if (taken.sharedFileSystem !== undefined) {
    const why = `is on ${taken.sharedFileSystem}, so other machines do not see its lock`;
    warn(`The Raft directory ${directory} ${why}`);
  }
}

/**
 * A member without its directory could neither keep its votes nor its log, so it exits. The other
 * members have the data.
 */
function guard(
  { engine, log, platform, raft }: Server,
  lock: Lock,
  directory: string,
): () => boolean {
  let checkedUs = 0;
  return () => {
    const nowUs = engine.monotonicUs();
    if (nowUs - checkedUs < (raft?.ticker.isIdle ? idleLockCheckUs : lockCheckUs)) return true;
    if (lock.isHeld() && !isMissing(platform.disk.statNow(directory))) {
      checkedUs = nowUs;
      return true;
    }
    log.write('warning', `${directory} or its lock was deleted or moved. Exiting.`);
    platform.host.exit(1);
    return false;
  };
}

/** Only the founder of a group calls `loadData`, when the group forms. */
export function startRaft(
  server: Server,
  raft: deferred.Raft,
  loadData: (mayRestore: boolean, loaded: () => void) => void,
): void {
  const { aof, config, log } = server;
  const wantsAof = config.bool('appendonly');
  // If the files cannot be examined, loading them reports why.
  const exists = hasDataFiles(server) !== false;
  if (wantsAof) log.write('notice', 'appendonly has no effect in Raft mode, which has its own log');
  config.decide('appendonly', 'no');
  // Save points would only repeat the work of the Raft snapshots. BGSAVE still works.
  config.decide('save', '');
  // The first shard restores the whole cluster, so all shards can have the same restore-from.
  const joins = config.text('cluster-join') !== '';
  if (config.text('restore-from') !== '' && (joins || raft.state.group !== '')) {
    const why = joins
      ? 'only the first shard, which has no cluster-join, restores a backup'
      : 'this server has a Raft group. To restore, empty the directories of all members';
    log.write(
      config.bool('restore-if-empty') ? 'notice' : 'warning',
      `Ignoring restore-from: ${why}`,
    );
  }
  const load: InitialData['load'] = (done) => {
    if (!exists && (joins || config.text('restore-from') === '')) {
      done();
      return;
    }
    if (exists && wantsAof) config.decide('appendonly', 'yes');
    server.loading.begin(0);
    const loaded = (): void => {
      config.decide('appendonly', 'no');
      aof.applyConfig();
      done();
    };
    loadData(!joins, loaded);
  };
  raft.start({ exists, load });
}
