/**
 * The tick: periodic background work, `hz` times a second, like Redis's serverCron. Long tasks
 * only start here, and continue in the scheduler's slices.
 */
import type { Server } from './server.ts';

const clientsPerTickMax = 200;
const hzMax = 500;
/** Slightly under 100 ms, so that an early tick does not skip a sample. */
const samplePeriodUs = 95_000;
const reportPeriodUs = 5_000_000;
/**
 * The interval at which the arena (the data allocator) releases some of its unused memory. Freed
 * memory stays available for new keys for a few of these periods.
 */
const decayPeriodUs = 2_500_000;
/** The server counts as busy if it ran more commands than this in one `decayPeriodUs`. */
const busyCommandsMin = 2500;

export function startTicking(server: Server): void {
  const { clock } = server.platform;
  const tick = (): void => {
    server.event(() => runTick(server));
    clock.after(periodMs(server), tick);
  };
  clock.after(periodMs(server), tick);
}

/**
 * Returns the tick period. With `dynamic-hz`, the period is shortened to limit the number of
 * clients that each tick checks.
 */
function periodMs(server: Server): number {
  const { config, engine } = server;
  let hz = config.integer('hz');
  if (config.bool('dynamic-hz')) {
    while (engine.sessions.size / hz > clientsPerTickMax && hz < hzMax) hz *= 2;
  }
  server.hz = Math.min(hz, hzMax);
  return Math.max(1, Math.floor(1000 / server.hz));
}

function runTick(server: Server): void {
  const { engine, metrics } = server;
  const { keyspace, switches } = engine;
  if (!server.keepsRaftDirectory()) return;
  engine.expireWaits();
  if (engine.gates.busy !== undefined) {
    // Nothing may expire, be evicted or be saved in the middle of a script.
    server.shutdown.tick();
    return;
  }
  if (switches.pausesCron) return;
  const startUs = engine.monotonicUs();
  if (startUs >= server.nextSampleUs) {
    server.nextSampleUs = startUs + samplePeriodUs;
    metrics.sample(startUs, engine.stats);
    server.memory.sample();
    server.followMemoryLimit();
    server.automaticLimit.tick();
    server.stallMonitor.check(startUs);
  }
  server.memoryPressure.tick();
  if (startUs >= server.nextReportUs) {
    server.nextReportUs = startUs + reportPeriodUs;
    report(server);
  }
  if (startUs >= server.nextDecayUs) {
    server.nextDecayUs = startUs + decayPeriodUs;
    const { commandsRun } = engine.stats;
    keyspace.arena.decay(commandsRun - server.commandsBeforeDecay > busyCommandsMin);
    server.commandsBeforeDecay = commandsRun;
    keyspace.arena.droppedBytes += server.replyBuffers.decay() + server.idleQueries.droppedBytes;
    server.idleQueries.droppedBytes = 0;
  }
  server.activeDefrag.tick();
  server.memoryReturn.tick(server.backgroundWork.isIndexing);
  server.shutdown.tick();
  server.clients.tick(keyspace.nowMs);
  server.backgroundWork.tick();
  const { fullSyncs } = server.replication.replicas;
  fullSyncs.beforeOtherSnapshots();
  server.directory.budget.tick();
  server.saving.tick();
  server.aof.tick();
  // Another server may be using the directory, and backing up newer data.
  if (server.aof.log.loss === undefined) server.backups.tick();
  fullSyncs.afterOtherSnapshots();
  server.images.tick();
  server.replication.tick();
  metrics.cronUs += engine.monotonicUs() - startUs;
}

/** Logs key and client counts at the verbose and debug levels. */
function report({ engine, log, memory, peers }: Server): void {
  if (!log.writes('verbose')) return;
  for (const { expiringSize, index, size } of engine.keyspace.databases) {
    if (size > 0) log.write('verbose', `DB ${index}: ${size} keys (${expiringSize} volatile).`);
  }
  const { replicas } = peers;
  const clients = engine.sessions.size - replicas;
  log.write(
    'debug',
    `${clients} clients connected (${replicas} replicas), ${memory.usedBytes} bytes in use`,
  );
}
