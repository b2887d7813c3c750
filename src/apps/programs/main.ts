/**
 * The package's main script. It exports the API and the entry points of the programs that need
 * nearly all of the package's code. The API and these programs share one bundle and its V8 code
 * cache; see `code-cache.ts`.
 */

import { interceptAll } from '../../api/testkit/drop-in/intercept-all.ts';
import { dropInIoredis } from '../../api/testkit/drop-in/ioredis.ts';
import { dropInNodeRedis } from '../../api/testkit/drop-in/node-redis.ts';
import { rehearse } from '../../api/testkit/drop-in/rehearsal.ts';
import {
  expiring,
  json,
  sortedSet,
  startCluster,
  startRaft,
  startReplicas,
  startSentinel,
  startServer,
  timeSeries,
} from '../../api/testkit/index.ts';
import { serveThread } from '../../api/testkit/live/thread.ts';
import { jestEnvironment, setUpVitest } from '../../api/testkit/presets.ts';
import { main as labMain } from '../../api/testkit/program/lab-program.ts';
import { byteText } from '../../common/base/byte-text.ts';
import { tuneCompilers } from '../../platforms/node/compiler.ts';
import { disableInspectorSignal } from '../../platforms/node/debugger.ts';
import {
  adviseHugePages,
  canAdvise,
  discardPages,
  trimCHeap,
} from '../../platforms/node/direct/system.ts';
import { exposeGarbageCollector } from '../../platforms/node/garbage-collector.ts';
import { memoryProbe, programArguments } from '../../platforms/node/host.ts';
import { fitLowLimits } from '../../platforms/node/limits/low-limits.ts';
import { allowsAnyLoopbackPort } from '../../platforms/node/permissions.ts';
import { nodePlatform } from '../../platforms/node/platform.ts';
import { nodeThreads } from '../../platforms/node/threads.ts';
import type { LaunchOptions } from '../../server/launch.ts';
import { isAnswered } from '../../server/program.ts';
import { startSentinel as launchSentinel } from '../../server/sentinel/startup.ts';
import { serviceLaunch } from '../../server/services/windows-service/service.ts';
import { start } from '../../server/startup.ts';
import { WarmUp } from '../../server/warm-up/warm-up.ts';
import * as deferredBackup from '../../tools/backup/main.ts';
import * as deferredCheckAof from '../../tools/check-aof/main.ts';
import * as deferredCheckRdb from '../../tools/check-rdb/main.ts';
import * as deferredCompare from '../../tools/compare/main.ts';
import * as deferredDoctor from '../../tools/doctor/main.ts';
import { startLocalServer } from './backup-servers.ts';
import { main } from './cluster-program.ts';

export {
  dropInIoredis,
  dropInNodeRedis,
  expiring,
  interceptAll,
  jestEnvironment,
  json,
  rehearse,
  serveThread,
  setUpVitest,
  sortedSet,
  startCluster,
  startRaft,
  startReplicas,
  startSentinel,
  startServer,
  timeSeries,
};

/** Longer than the 60 seconds between the saves of a busy server with the default save points. */
const idleThreadMs = 120_000;

/** Runs a server on the real platform (Node.js), as opposed to the simulated one. */
export function runServer(): void {
  fitLowLimits(memoryProbe.freeBytes());
  tuneCompilers();
  exposeGarbageCollector();
  trimCHeap();
  const platform = nodePlatform();
  const threads = nodeThreads({ keepsProcess: true, idleMs: idleThreadMs });
  start({
    platform: {
      ...platform,
      threads,
      host: { ...platform.host, adviseHugePages, trimCHeap, ...(canAdvise() && { discardPages }) },
    },
    args: platform.host.args,
    reportError: (text) => process.stderr.write(text, 'latin1'),
    started(server) {
      const isWanted = platform.host.environment('STARLING_WARM_UP') !== 'no';
      if (isWanted && allowsAnyLoopbackPort()) new WarmUp(server).start();
    },
  });
}

/** Runs a Sentinel on the real platform. */
export function runSentinel(): void {
  fitLowLimits(memoryProbe.freeBytes());
  const platform = nodePlatform();
  const options: LaunchOptions = {
    platform,
    args: platform.host.args,
    reportError: (text) => process.stderr.write(text, 'latin1'),
  };
  const left = isAnswered(options) ? undefined : serviceLaunch(options);
  if (left !== undefined) launchSentinel(left);
}

export async function runBackup(): Promise<void> {
  disableInspectorSignal();
  process.exitCode = await deferredBackup.main(
    // The tool has no clients to protect from a hung mount.
    { ...nodePlatform(), mount: undefined },
    programArguments(),
    startLocalServer,
  );
}

/** Runs `starling-check-aof` or `starling-check-rdb`. */
export function runCheck(kind: 'aof' | 'rdb'): void {
  disableInspectorSignal();
  const check = kind === 'aof' ? deferredCheckAof.main : deferredCheckRdb.main;
  process.exitCode = check(byteText(process.argv[1]), programArguments());
}

export async function runInspection(kind: 'doctor' | 'compare'): Promise<void> {
  disableInspectorSignal();
  const inspect = kind === 'doctor' ? deferredDoctor.main : deferredCompare.main;
  process.exitCode = await inspect(programArguments());
}

export async function runCluster(): Promise<void> {
  disableInspectorSignal();
  const code = await main(process.argv.slice(2));
  if (code !== undefined) process.exitCode = code;
}

export async function runLab(): Promise<void> {
  disableInspectorSignal();
  process.exitCode = await labMain(process.argv.slice(2));
}
