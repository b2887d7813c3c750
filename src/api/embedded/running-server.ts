/** Starts, observes and stops the server, on its own thread or on the application's. */
import type { Worker, WorkerOptions } from 'node:worker_threads';
import { emptyContext, keepContext } from '../../host/in-process/contexts.ts';
import { InProcessNetwork } from '../../host/in-process/network.ts';
import { turnQueue } from '../../host/in-process/turn-queue.ts';
import { attemptVoid } from '../../platforms/node/failures.ts';
import { held } from '../../platforms/node/held.ts';
import { threadOptions } from '../../platforms/node/thread-options.ts';
import { backgroundTimer, queueMicrotask } from '../../platforms/node/timers.ts';
import { InlineSocket } from './inline-socket.ts';
import {
  carriedPath,
  type FromServer,
  newEnding,
  readEnding,
  type ServerStart,
  type ThreadStart,
} from './messages.ts';
import { loadProgram, startThread } from './program-code.ts';

export interface RunningServer {
  /** Resolves when the server has stopped, with the reason if it has failed. */
  readonly exited: Promise<string | undefined>;
  /** Starts to close the server. */
  close(): void;
  /** Closes the server while the process exits. Returns the reason of a failure. */
  closeNow(): string | undefined;
  /** Called when the event loop is empty. */
  beforeExit?(): void;
  /** Connects without a socket, after `start`, if the server is on this thread. */
  connect?(start?: Promise<unknown>): InlineSocket;
  /** Like `connect`, for a carried session. */
  connectCarried?(): InlineSocket;
  /** Takes the handlers of new copies of the modules, if the server is on this thread. */
  replaceHandlers?(modules: ServerStart['modules']): void;
}

type Receive = (message: FromServer) => void;

/** Longer than the limits that the server applies to its backup. */
const exitMsMax = 40_000;

export async function runOnThread(start: ServerStart, receive: Receive): Promise<RunningServer> {
  if (process.permission?.has('worker') === false) {
    throw new Error('open needs a thread. Start Node.js with --allow-worker, or set inline: true');
  }
  const unreadLines = new Int32Array(new SharedArrayBuffer(4));
  const ending = newEnding();
  const workerData: ThreadStart = { ...start, ending, unreadLines };
  const worker = await startThread({ ...isolation(), workerData });
  let isReady = false;
  let why = 'its thread exited';
  worker.on('error', (error: Error) => {
    why = error.message;
  });
  worker.on('message', (message: FromServer) => {
    if (message.is === 'log') Atomics.sub(unreadLines, 0, 1);
    isReady ||= message.is === 'ready';
    receive(message);
  });
  // Must come last, because adding a message listener undoes it.
  worker.unref();
  return {
    exited: new Promise((resolve) => worker.once('exit', () => resolve(readEnding(ending, why)))),
    close: () => worker.postMessage(false),
    closeNow() {
      worker.postMessage(true);
      Atomics.wait(ending, 0, 0, exitMsMax);
      const failed = readEnding(ending, 'it did not stop in time');
      return isReady ? failed : undefined;
    },
  };
}

export async function runInline(start: ServerStart, receive: Receive): Promise<RunningServer> {
  const { program, saveCache, startThreadNow } = await loadProgram();
  const enter = emptyContext();
  let server!: InstanceType<typeof program.EmbeddedServer>;
  const queue = turnQueue(() => server, enter);
  const network = new InProcessNetwork(queue.soon);
  const path = start.address;
  let end: (why: string | undefined) => void = () => {};
  const exited = new Promise<string | undefined>((resolve) => {
    end = resolve;
  });
  // A listener of the application must not run in the middle of a command.
  const post: Receive = (message) => queueMicrotask(() => receive(message));
  enter(() => {
    server = new program.EmbeddedServer(start, { post, exited: end }, queue);
  });
  server.listenInProcess(network);
  void exited.then(saveCache);
  return {
    exited,
    close: () => enter(() => queueMicrotask(() => server.close(false))),
    closeNow() {
      InlineSocket.isMuted = true;
      const why = server.closeNow();
      saveCache();
      const completes = why === undefined ? server.unfinishedBackup : undefined;
      return completes ? completeBackup({ ...start, completes }, startThreadNow) : why;
    },
    beforeExit() {
      const finished = new Promise<string | undefined>((done) => {
        if (!server.beforeExit(done)) done(undefined);
      });
      void held(Promise.race([finished, exited])).then((why) => {
        if (why !== undefined) receive({ is: 'problem', why: `backup error: ${why}` });
      });
    },
    replaceHandlers: (modules) => server.replaceHandlers(modules),
    connect: (when) =>
      keepContext(new InlineSocket(network, { path }, { after: backgroundTimer, start: when })),
    connectCarried: () =>
      keepContext(new InlineSocket(network, { path: carriedPath }, { after: backgroundTimer })),
  };
}

/**
 * An exiting thread can upload nothing, so another one opens the files, uploads what the backup
 * lacks, and ends. Returns the reason of a failure.
 */
function completeBackup(
  start: ServerStart,
  startThreadNow: (options: WorkerOptions) => Worker,
): string | undefined {
  const ending = newEnding();
  const unreadLines = new Int32Array(new SharedArrayBuffer(4));
  // It serves no client. The files have the effects of modules, but none of their commands.
  const args = start.args.filter((arg) => !/^--(?:restore-|(?:\w+-)?port |loadmodule )/i.test(arg));
  const workerData: ThreadStart = {
    ...start,
    args,
    modules: [],
    processes: [],
    ending,
    unreadLines,
  };
  const failed = attemptVoid(() => startThreadNow({ ...isolation(), workerData }).unref());
  if (failed !== undefined) return `backup error: no thread could be started: ${failed.message}`;
  Atomics.wait(ending, 0, 0, exitMsMax);
  return readEnding(ending, 'backup error: the upload did not finish in time');
}

/** Keeps the application's standard streams out of the thread. */
function isolation(): WorkerOptions {
  return { name: 'starling', ...threadOptions(), stdout: true, stderr: true };
}
