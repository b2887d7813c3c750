/** Starts, observes and stops the server, on its own thread or on the application's. */
import type { WorkerOptions } from 'node:worker_threads';
import { InProcessNetwork } from '../../host/in-process/network.ts';
import { slicedQueue } from '../../host/in-process/sliced-queue.ts';
import { oldGenerationBytesMax } from '../../platforms/node/heap-statistics.ts';
import { held } from '../../platforms/node/held.ts';
import { withoutNodeOptions } from '../../platforms/node/permissions.ts';
import { backgroundTimer } from '../../platforms/node/timers.ts';
import { InlineSocket } from './connector.ts';
import {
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
  /** Connects without a socket, if the server is on this thread. */
  connect?(): InlineSocket;
  /** Takes the handlers of new copies of the modules, if the server is on this thread. */
  replaceHandlers?(modules: ServerStart['modules']): void;
}

type Receive = (message: FromServer) => void;

/** Longer than the limits that the server applies to its backup. */
const exitMsMax = 30_000;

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
  worker.on('error', (error) => {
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
  const { program, saveCache } = await loadProgram();
  const queue = slicedQueue(
    () => globalThis,
    (): boolean => network.jobRequests.take(),
  );
  let isExiting = false;
  // A client that lost its connection during the exit would throw, and change the exit code.
  const soon = (run: () => void): void => {
    if (!isExiting) queue.soon(run);
  };
  const network = new InProcessNetwork(soon);
  const path = start.address;
  let end: (why: string | undefined) => void = () => {};
  const exited = new Promise<string | undefined>((resolve) => {
    end = resolve;
  });
  // A listener of the application must not run in the middle of a command.
  const post: Receive = (message) => queueMicrotask(() => receive(message));
  const server = new program.EmbeddedServer(start, { post, exited: end }, soon);
  network.listen(
    { path, backlog: 0 },
    (link) => server.accept(link),
    () => {},
  );
  void exited.then(saveCache);
  return {
    exited,
    close: () => server.close(false),
    closeNow() {
      isExiting = true;
      const why = server.closeNow();
      saveCache();
      return why;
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
    connect: () => new InlineSocket(network, { path }, { after: backgroundTimer }),
  };
}

/** Keeps the application's loaders, preloaded modules and standard streams out of the thread. */
function isolation(): WorkerOptions {
  const heapBytes = oldGenerationBytesMax();
  return {
    name: 'starling',
    ...withoutNodeOptions(),
    // V8 applies the application's heap limit to the thread too, so the server has to know it.
    resourceLimits: Number.isFinite(heapBytes)
      ? { maxOldGenerationSizeMb: heapBytes / 2 ** 20 }
      : {},
    stdout: true,
    stderr: true,
  };
}
