/** How long a shutdown waits for the backup. */
import type { Clock } from '../../../common/platform/clock.ts';
import type { FinalSnapshot } from './final-snapshot.ts';
import type { BackupHost } from './host.ts';
import type { Snapshotter } from './snapshotter.ts';
import type { Lease } from './writer/lease.ts';
import { answerUsMax } from './writer/signals.ts';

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
  readonly isSole: boolean;
  readonly lacksSnapshot: boolean;
  readonly finalSnapshot: FinalSnapshot;
  readonly lease: Lease | undefined;
  readonly snapshotter: Snapshotter;
  hurry(): void;
  tick(): void;
}

type Host = BackupHost & { readonly backups: Awaited };

/**
 * Lets the server store the snapshot without which a restore could not reach its last writes. Must
 * be called in a server event, after writes have stopped.
 */
export function awaitSnapshot(server: Host, done: (waitedMs: number) => void): void {
  const { backups, config, engine, log, platform } = server;
  const startUs = engine.monotonicUs();
  // Soon after a crash, the server still asks whether its predecessor lives. That wait is added,
  // unless it would endanger a final save on which the data depends.
  const needsSave = !config.bool('appendonly') && config.savePoints().length > 0;
  let fromUs = startUs;
  const poll = (): void => {
    const nowUs = engine.monotonicUs();
    if (backups.lease?.isAsking && !needsSave) fromUs = Math.min(nowUs, startUs + answerUsMax);
    const waitedMs = (nowUs - fromUs) / 1000;
    const isLacking = lacksSnapshot(server);
    backups.isAwaited =
      isLacking && waitedMs < snapshotMsMax && backups.snapshotter.error === undefined;
    if (backups.isAwaited) {
      backups.finalSnapshot.prepare();
      backups.hurry();
      backups.tick();
      platform.clock.after(snapshotPollMs, () => server.event(poll));
      return;
    }
    if (isLacking) log.write('warning', 'The backup lacks the last writes: no snapshot was stored');
    done(waitedMs);
  };
  if (lacksSnapshot(server)) backups.hurry();
  poll();
}

function lacksSnapshot({ backups, config, engine, replication }: Host): boolean {
  // An embedded database has already waited for the start of its change log.
  if (backups.isSole && config.integer('backup-changes-every') > 0) return false;
  if (backups.finalSnapshot.isPreparing) return true;
  if (engine.isLoading || !replication.hasData) return false;
  return engine.gates.busy === undefined && backups.lacksSnapshot;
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
