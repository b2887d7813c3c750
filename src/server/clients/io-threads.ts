/**
 * Starts the I/O threads, which read and write client sockets for the main thread. As in Redis,
 * `io-threads` includes the main thread, so 0 and 1 mean no I/O threads. If `io-threads` is not
 * set, the threads start automatically once the server is busy, provided that the machine has
 * enough cores.
 */

import type { Failure } from '../../common/platform/failure.ts';
import type { Host } from '../../common/platform/host.ts';
import type { Config } from '../../database/engine/config/config.ts';
import type { Runtime } from '../runtime.ts';

/** With fewer cores, threads cost more than they gain. */
const cpusMin = 4;
/**
 * The most I/O threads that are started automatically. The main thread cannot keep more than this
 * many busy: see bench/io-threads.ts.
 */
const startedMax = 5;

/** Returns the maximum number of threads besides the main thread. */
export function ioThreadsMax(config: Config, host: Host): number {
  if (config.isGiven('io-threads')) return Math.max(0, config.integer('io-threads') - 1);
  if (config.isSentinel || host.processors < cpusMin) return 0;
  return Math.min(host.processors - 1, startedMax);
}

/** Selects the network backend and then starts the I/O threads, which use the same backend. */
export function startNetwork(runtime: Runtime, done: () => void): void {
  const { network } = runtime.platform;
  const next = (): void => {
    const { backend = 'libuv' } = network;
    if (backend !== 'libuv') runtime.log.write('notice', `Network backend: ${backend}`);
    startIoThreads(runtime, done);
  };
  if (network.useBackend === undefined) next();
  else network.useBackend(runtime.config.enumeration('network-backend'), next);
}

/**
 * Calls `done` once the I/O threads have started or have failed to start. Without I/O threads, the
 * main thread does the I/O.
 */
export function startIoThreads(runtime: Runtime, done: () => void): void {
  const { config, log, platform } = runtime;
  const count = ioThreadsMax(config, platform.host);
  if (count === 0 || !config.isGiven('io-threads')) {
    if (count > 0) startAutomatically(runtime, count);
    done();
    return;
  }
  const { network } = platform;
  if (network.startThreads === undefined) {
    log.write(
      'warning',
      'WARNING: io-threads is not supported on this platform and has no effect.',
    );
    done();
    return;
  }
  network.startThreads(count, ended(runtime), (failed) => {
    if (failed !== undefined) warn(runtime, failed);
    config.watch(['io-threads-by-load'], () => {
      network.useThreadsByLoad?.(config.bool('io-threads-by-load'));
    });
    done();
  });
}

function startAutomatically(runtime: Runtime, count: number): void {
  const { log, platform } = runtime;
  platform.network.startThreadsWhenBusy?.(count, ended(runtime), (failed) => {
    if (failed === undefined)
      log.write('notice', `Started ${count} I/O threads to handle the load`);
    // The user did not ask for threads, so do not warn if the platform cannot pass sockets to them.
    else if (failed.code !== 'ENOSYS') warn(runtime, failed);
  });
}

function ended({ log }: Runtime): (why: Failure) => void {
  return ({ message }) => log.write('warning', `${message}. Its connections were closed.`);
}

function warn({ log }: Runtime, { message }: Failure): void {
  log.write('warning', `WARNING: Not all I/O threads could be started: ${message}`);
}
