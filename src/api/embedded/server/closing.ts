/**
 * Ends a run so that it leaves a complete backup and a compact AOF, however short it was. A server
 * that runs for long does both in the background.
 *
 *   pending requests ──▶ a backup snapshot, if needed ──▶ AOF rewrite, if due ──▶ shutdown
 *
 * (1) Clients are served until the shutdown, so that only the last changes delay a handover.
 */
import { smallBytesMax } from '../../../server/persistence/saving.ts';
import type { Server } from '../../../server/server.ts';
import { answerUsMax } from '../../../server/services/backup/writer/signals.ts';

const pollMs = 2;
/** Other processes may never pause their requests. */
const quietMsMax = 500;
/** How long the backup may delay the exit of the process, and `close`. */
const exitingBackupMs = 10_000;
const backupMsMax = 600_000;
const silentMsMax = 10_000;
/** A smaller AOF loads in less time than a rewrite takes. */
const compactedBytesMin = 256 * 1024;
/** Each interrupted rewrite leaves one more incremental file. */
const incrementsMax = 2;
/** An AOF of this many times the size of the data takes much longer to load than to rewrite. */
const overdueFactor = 3;

interface Closing {
  /** True if the process is exiting, and waits for nothing that can be left to the next run. */
  readonly isExiting: boolean;
  readonly compacted: () => void;
}

/** The server exits in the end. `failed` is called before that if the backup is incomplete. */
export function closeServer(server: Server, closing: Closing, failed: (why: string) => void): void {
  const { engine, platform } = server;
  // A command that is stopped between two slices would leave its client in doubt.
  engine.scheduler.sliceUs = 0;
  const untilUs = engine.monotonicUs() + quietMsMax * 1000;
  let [events, quietTurns] = [-1, 0];
  // Two iterations of the event loop without an event show that the sockets have no more input.
  const turnEnded = (): void => {
    quietTurns = server.metrics.events === events ? quietTurns + 1 : 0;
    ({ events } = server.metrics);
    if (quietTurns < 2 && engine.monotonicUs() < untilUs) platform.clock.soon(turnEnded);
    else finishRun(server, closing, failed);
  };
  turnEnded();
}

function finishRun(server: Server, closing: Closing, failed: (why: string) => void): void {
  awaitBackup(server, closing.isExiting ? exitingBackupMs : backupMsMax, (why) => {
    if (why !== undefined) failed(`backup error: ${why}`);
    // A rewrite cannot begin until the thread of a restart image has stopped.
    server.images.cancel();
    const isFree = (): boolean => closing.isExiting || server.snapshots.running !== 'image';
    poll(server, isFree, () => compactAndStop(server, closing));
  });
}

function compactAndStop(server: Server, closing: Closing): void {
  const { aof } = server;
  if (!closing.isExiting && !isSmall(server) && isWasteful(server) && !aof.rewrite.isRunning) {
    aof.rewrite.begin();
  }
  const isDone = (): boolean => closing.isExiting || !aof.rewrite.isRunning;
  poll(server, isDone, () => {
    if (!aof.log.isOurs()) return;
    compactIfSmall(server);
    closing.compacted();
    shutDown(server, closing);
  });
}

/** Brings the backup up to date without stopping the server. */
export function finishBackup(server: Server, done: (why: string | undefined) => void): void {
  awaitBackup(server, backupMsMax, (why) => {
    server.backups.finish(() => done(why ?? server.backups.unsent));
  });
}

/** Makes all writes durable, including those of an earlier run that was killed. */
export function syncNow(server: Server): void {
  const { log } = server.aof;
  if (log.state === 'off' || !log.isOurs()) return;
  log.settle();
  compactIfSmall(server);
  log.writer.flush(true);
  log.writer.syncNow();
}

/** Called after loading. A run that ends without `close` may never finish a background rewrite. */
export function compactIfOverdue(server: Server): void {
  const { log, rewrite } = server.aof;
  if (!isWasteful(server) || !log.isOurs()) return;
  const isBloated = log.writer.logBytes > overdueFactor * server.engine.account.dataBytes;
  if (!isBloated && log.manifest.increments.length <= incrementsMax) return;
  log.settle();
  rewrite.runNow();
}

function awaitBackup(server: Server, limitMs: number, done: (why?: string) => void): void {
  const { aof, backups, engine } = server;
  let startUs = engine.monotonicUs();
  const latestStartUs = startUs + answerUsMax;
  let outcome: string | undefined;
  backups.hurry();
  const isOver = (): boolean => {
    if (!backups.isOn || !aof.log.isOurs() || engine.gates.busy !== undefined) return true;
    backups.tick();
    const { lease } = backups;
    if (lease?.phase === 'excluded' || lease?.phase === 'rejected') outcome = lease.problem;
    if (backups.isCurrent) return true;
    // After a kill, the server first waits for the answer of its predecessor.
    if (lease?.isAsking === true) startUs = Math.min(engine.monotonicUs(), latestStartUs);
    const waitedMs = (engine.monotonicUs() - startUs) / 1000;
    // A destination that was silent earlier may be back.
    const isSilent = Math.min(waitedMs, backups.probeSilenceMs()) >= silentMsMax;
    outcome =
      backups.snapshotter.error ??
      (isSilent ? 'the destination is not responding' : undefined) ??
      (waitedMs > limitMs ? 'the upload did not finish in time' : undefined);
    return outcome !== undefined;
  };
  poll(server, isOver, () => done(outcome));
}

function poll(server: Server, isDone: () => boolean, done: () => void): void {
  let isOver = false;
  server.event(() => {
    isOver = isDone();
    if (isOver) done();
  });
  if (!isOver) server.platform.clock.after(pollMs, () => poll(server, isDone, done));
}

function isSmall({ engine }: Server): boolean {
  return engine.keyspace.arena.usedBytes <= smallBytesMax;
}

function isWasteful({ aof, config, engine }: Server): boolean {
  const { baseBytes, manifest, state, writer } = aof.log;
  const percentage = config.integer('auto-aof-rewrite-percentage');
  // A snapshot in the middle of a script would hold half of its writes.
  if (state !== 'on' || percentage === 0 || engine.gates.busy !== undefined) return false;
  const bytesMax = Math.max(compactedBytesMin, baseBytes * (1 + percentage / 100));
  return writer.logBytes >= bytesMax || manifest.increments.length > incrementsMax;
}

function compactIfSmall(server: Server): void {
  if (isSmall(server) && isWasteful(server)) server.aof.rewrite.runNow();
}

function shutDown({ engine, platform, shutdown }: Server, { isExiting }: Closing): void {
  const isBusy = engine.gates.busy !== undefined;
  const options = { force: true, nosave: isBusy || isExiting, now: isBusy, save: false };
  shutdown.abort();
  shutdown.run(options, () => platform.host.exit(1));
}
