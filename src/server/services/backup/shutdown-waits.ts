/** How long a shutdown waits for the backup. */
import type { Clock } from '../../../common/platform/clock.ts';
import type { ChangeSender } from './change-sender.ts';
import type { BackupRole } from './health.ts';
import type { BackupHost } from './host.ts';
import type { Snapshotter } from './snapshotter.ts';

/** The final save follows, and a container is usually killed after 10 seconds. */
const snapshotMsMax = 5000;
const snapshotPollMs = 10;
/** The maximum for the snapshot and the unsent changes together. */
const finishMsMax = 10_000;
/** Shutdown does not wait for a destination that has been silent for this long. */
const finishSilentMsMax = 5000;
const finishPollMs = 500;

interface Awaited {
  isAwaited: boolean;
  readonly isOn: boolean;
  readonly isSole: boolean;
  readonly isUnassigned: boolean;
  readonly role: BackupRole;
  readonly sender: ChangeSender | undefined;
  readonly snapshotter: Snapshotter;
  tick(): void;
}

type Host = BackupHost & { readonly backups: Awaited };

/**
 * Lets a primary store the first snapshot of its run, without which a restore may be unable to
 * reach the writes of that run. Must be called in a server event, after writes have stopped.
 */
export function awaitFirstSnapshot(
  server: Host,
  done: (waitedMs: number) => void,
  startUs = server.engine.monotonicUs(),
): void {
  const { backups, engine, log, platform } = server;
  const waitedMs = (engine.monotonicUs() - startUs) / 1000;
  const isLacking = lacksSnapshot(server);
  backups.isAwaited =
    isLacking && waitedMs < snapshotMsMax && backups.snapshotter.error === undefined;
  if (backups.isAwaited) {
    backups.tick();
    const again = (): void => awaitFirstSnapshot(server, done, startUs);
    platform.clock.after(snapshotPollMs, () => server.event(again));
    return;
  }
  if (isLacking)
    log.write('warning', 'The backup has no snapshot of this run, and may lack writes');
  done(waitedMs);
}

function lacksSnapshot({ backups, config, engine, replication }: Host): boolean {
  // An embedded database has already waited. The other roles have peers with the same data.
  if (backups.isSole || replication.isReplica || engine.mode.isRaft) return false;
  if (engine.isLoading || !replication.hasData || engine.gates.busy !== undefined) return false;
  const isContinuous = config.integer('backup-changes-every') > 0;
  if (!backups.isOn || !isContinuous || backups.snapshotter.schedule === undefined) return false;
  if (engine.stats.changes === 0 || backups.sender?.hasBase === true) return false;
  return backups.role === 'active' && !backups.isUnassigned;
}

/**
 * Calls `end` if the upload of the last changes takes too long. Returns a function that cancels.
 */
export function limitUpload(
  clock: Clock,
  { earlierMs, silenceMs }: { readonly earlierMs: number; readonly silenceMs: () => number },
  end: () => void,
): () => void {
  const poll = (waitedMs: number): void => {
    if (waitedMs >= finishMsMax || silenceMs() >= finishSilentMsMax) end();
    else limit = clock.after(finishPollMs, () => poll(waitedMs + finishPollMs));
  };
  let limit = clock.after(finishPollMs, () => poll(earlierMs + finishPollMs));
  return () => limit.cancel();
}
