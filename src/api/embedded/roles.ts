/**
 * Decides which of the processes that have opened a directory runs its server. The _owner_ holds
 * the directory's lock and runs the server. A _follower_ keeps an idle connection to that server,
 * and learns from its end that the server has stopped.
 *
 * (1) Only the lock decides who is the owner. A paused owner keeps it.
 * (2) The lock is held by the application's thread, from before the server starts until after it
 *     has exited. Nothing that an old server does can therefore overlap with a new one. A server
 *     whose lock is deleted is stopped; until then the AOF's own lock excludes other servers.
 * (3) A process follows only while the lock is held. On Windows any user can create a pipe under a
 *     free name, so a listener alone proves nothing.
 * (4) The kernel also accepts connections for a blocked thread. An inline owner may be waiting for
 *     this very process, as in `spawnSync`, so it must reply before it is followed.
 */
import { connect } from 'node:net';
import { unicodeText } from '../../common/base/byte-text.ts';
import { Failure } from '../../common/platform/failure.ts';
import { type Lock, lockedCode } from '../../common/platform/locks.ts';
import { removeSockets, socketAddress } from '../../host/local-socket.ts';
import {
  clearInterval,
  clearTimeout,
  monotonicMs,
  setInterval,
  setTimeout,
} from '../../platforms/node/timers.ts';
import { type DataDirectory, takeLock } from './data-directory.ts';
import type { FromServer } from './messages.ts';
import {
  agreeWithOwner,
  type Demand,
  isThreaded,
  otherProcesses,
  ownerArguments,
  yields,
} from './owner-options.ts';
import { pause } from './pause.ts';
import { type RunningServer, runInline, runOnThread } from './running-server.ts';
import type { Settings } from './settings.ts';
import type { TcpPort } from './tcp-port.ts';

export interface Role {
  /** Undefined in a follower. */
  readonly server: RunningServer | undefined;
  /** Resolves when the server has stopped or the database is closed. Never rejects. */
  readonly ended: Promise<Error | undefined>;
  /** Why the owner does not give a follower the durability or the port that it asked for. */
  readonly shortfall?: Error | undefined;
}

export interface Candidate {
  readonly directory: DataDirectory;
  readonly address: string;
  readonly settings: Settings;
  readonly demand: Demand;
  readonly port: TcpPort;
  /** Ends the role, or the attempt to take one. */
  readonly closing: AbortSignal;
  readonly receive: (message: FromServer) => void;
  /** Receives the function that ends the role while the process exits. */
  readonly onExit: (end: (() => string | undefined) | undefined) => void;
}

const pollMs = 25;
const lockCheckMs = 500;

/** Resolves when a server accepts connections, in this process or another. */
export async function takeRole(candidate: Candidate): Promise<Role> {
  const { closing, directory, settings } = candidate;
  const { path } = directory;
  const { timeoutMs } = settings;
  const deadlineMs = monotonicMs() + timeoutMs;
  while (true) {
    closing.throwIfAborted();
    if (directory.isReplaced) throw new Error(`${path} was deleted or moved`);
    const lock = await takeLock(path, 'owner.lock');
    if (!(lock instanceof Failure)) return own(candidate, lock);
    const holder = unicodeText(lock.message);
    if (lock.code !== lockedCode) throw new Error(`${path} cannot be locked: ${holder}`);
    const follower = (await yields(candidate, holder))
      ? undefined
      : await follow(candidate, holder, deadlineMs);
    if (follower !== undefined) {
      return { ...follower, shortfall: await agreeWithOwner(candidate, holder) };
    }
    if (monotonicMs() >= deadlineMs) {
      throw new Error(
        `${path} is owned by ${holder}, which has not accepted connections for ${timeoutMs} ` +
          'ms. It may be paused, blocked, still loading the data, or on another machine',
      );
    }
    await pause(pollMs, closing);
  }
}

/** Resolves to undefined if no server is listening, or if it does not reply; see (4). */
function follow(
  candidate: Candidate,
  holder: string,
  deadlineMs: number,
): Promise<Role | undefined> {
  const { address, closing } = candidate;
  return new Promise((resolve) => {
    const socket = connect(address).unref();
    const leave = (): void => void socket.destroy();
    closing.addEventListener('abort', leave);
    if (closing.aborted) leave();
    let timer: NodeJS.Timeout | undefined;
    const ended = new Promise<undefined>((end) => {
      socket.once('close', () => {
        closing.removeEventListener('abort', leave);
        clearTimeout(timer);
        resolve(undefined);
        end(undefined);
      });
    });
    socket.on('error', () => {});
    const join = (): void => {
      clearTimeout(timer);
      resolve({ server: undefined, ended });
    };
    socket.once('connect', () => {
      if (isThreaded(candidate, holder)) join();
      else {
        timer = setTimeout(leave, Math.max(pollMs, deadlineMs - monotonicMs())).unref();
        // Any reply will do, including NOAUTH.
        socket.once('data', join).write('PING\r\n');
      }
    });
    socket.resume();
  });
}

async function own(candidate: Candidate, lock: Lock): Promise<Role> {
  const { directory, onExit } = candidate;
  const release = (): void => {
    onExit(undefined);
    if (lock.isHeld()) removeSockets(directory.path);
    lock.release();
  };
  try {
    const { ended, server } = await runServer(candidate, lock, release);
    return { server, ended: ended.finally(release) };
  } catch (error) {
    release();
    throw error;
  }
}

/** If the server cannot start, rejects after it has exited. */
async function runServer(candidate: Candidate, lock: Lock, release: () => void): Promise<Role> {
  const { address, closing, demand, directory, onExit, receive, settings } = candidate;
  const { path } = directory;
  const others = await otherProcesses(candidate);
  await candidate.port.claim();
  const args = ownerArguments(candidate, others);
  closing.throwIfAborted();
  const start = {
    directory: path,
    inode: directory.inode,
    address,
    consoleAddress: socketAddress(path, 'console'),
    args,
    modules: settings.modules,
    process: demand.name,
    processes: [demand.name, ...others],
    mayCreate: !settings.isTool,
  };
  let isReady = false;
  let wake = (): void => {};
  const server = await (settings.isInline ? runInline : runOnThread)(start, (message) => {
    if (message.is !== 'ready') receive(message);
    else {
      isReady = true;
      wake();
    }
  });
  onExit(() => {
    const why = server.closeNow();
    release();
    return why;
  });
  let loss: string | undefined;
  const watch = setInterval(() => {
    if (loss !== undefined || lock.isHeld()) return;
    loss = 'its lock was deleted or moved';
    server.close();
  }, lockCheckMs).unref();
  closing.addEventListener('abort', server.close);
  if (closing.aborted) server.close();
  const ended = server.exited.then((why = loss) => {
    clearInterval(watch);
    closing.removeEventListener('abort', server.close);
    if (why === undefined) return undefined;
    return new Error(`The database in ${path} ${isReady ? 'failed' : 'could not start'}: ${why}`);
  });
  await new Promise<void>((resolve, reject) => {
    wake = resolve;
    if (isReady) resolve();
    void ended.then(reject);
  });
  return { server, ended };
}
