/**
 * Tells open databases that the process ends. The listeners exist only while a database is open,
 * and are shared so that many databases do not exceed Node's limit on listeners.
 *
 * (1) A signal is handled only while the application has no listener for it. Some libraries end the
 *     process only if their listener is the last one.
 * (2) The application's `exit` listeners may still write, so the databases close after all of them.
 *     Node has no later event. `process.exit` continues with `reallyExit`, and an empty event loop
 *     with promise jobs. Nothing follows an uncaught exception, so a last listener is added before.
 */
import { constants } from 'node:os';
import { queueMicrotask, setImmediate } from '../../platforms/node/timers.ts';

export interface EndListener {
  /** True if `exit` must also be called before a signal ends the process. */
  readonly needsSignals: boolean;
  /** The event loop is empty, but more work may be started. */
  beforeExit(): void;
  /** Only synchronous work is still possible. */
  exit(): void;
}

const listeners = new Set<EndListener>();
/** A terminal that closes sends SIGHUP, and nodemon restarts a program with SIGUSR2. */
const signals: readonly NodeJS.Signals[] =
  process.platform === 'win32' ? ['SIGTERM', 'SIGINT'] : ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGUSR2'];
/** Marks the signal listener of every copy of this module. */
const ownMark = Symbol.for('starling.signal-listener');
let isExiting = false;

function beforeExit(): void {
  for (const listener of listeners) listener.beforeExit();
}

function exit(): void {
  for (const listener of listeners) listener.exit();
}

/** See (2). */
function exitLast(): void {
  const { reallyExit } = process as { reallyExit?: unknown };
  const isNode = process.versions.bun === undefined && process.versions.deno === undefined;
  if (!isNode || typeof reallyExit !== 'function') {
    exit();
    return;
  }
  isExiting = true;
  queueMicrotask(exit);
  Reflect.set(process, 'reallyExit', (...args: unknown[]) => {
    exit();
    return Reflect.apply(reallyExit, process, args);
  });
}

/** If the application handles the exception, the process continues. */
function uncaught(): void {
  if (isExiting) exit();
  else {
    process.off('exit', exit).on('exit', exit);
    queueMicrotask(() => process.off('exit', exit));
  }
}

/** Ends the process as the signal would have. */
const signalled = Object.assign(
  (signal: NodeJS.Signals): void => {
    exit();
    process.off(signal, signalled);
    if (process.listenerCount(signal) > 0) return;
    process.kill(process.pid, signal);
    // The first process of a container ignores the signal, but its databases are closed now.
    process.exit(128 + constants.signals[signal]);
  },
  { [ownMark]: true },
);

function needsSignals(): boolean {
  return [...listeners].some((listener) => listener.needsSignals);
}

/** See (1). */
function followSignals(): void {
  for (const signal of signals) {
    const all: object[] = process.listeners(signal);
    const isOn = all.includes(signalled);
    const isWanted = needsSignals() && all.every((one) => ownMark in one);
    if (isWanted && !isOn) process.on(signal, signalled);
    else if (isOn && !isWanted) process.off(signal, signalled);
  }
}

function listenerAdded(event: string | symbol, listener: object): void {
  // The event precedes the addition.
  if (!(ownMark in listener) && signals.some((signal) => signal === event))
    queueMicrotask(followSignals);
}

function listenerRemoved(event: string | symbol, listener: object): void {
  if (ownMark in listener || !signals.some((signal) => signal === event)) return;
  followSignals();
  // NestJS now sends the signal again. It arrives only if the event loop polls once more.
  setImmediate(() => setImmediate(() => {}));
}

/** Returns a function that removes the listener. */
export function onProcessEnd(listener: EndListener): () => void {
  if (listeners.size === 0) {
    process.on('beforeExit', beforeExit).on('uncaughtExceptionMonitor', uncaught);
    process.prependListener('exit', exitLast);
  }
  if (listener.needsSignals && !needsSignals())
    process.on('newListener', listenerAdded).on('removeListener', listenerRemoved);
  listeners.add(listener);
  followSignals();
  return () => {
    if (!listeners.delete(listener)) return;
    followSignals();
    if (!needsSignals())
      process.off('newListener', listenerAdded).off('removeListener', listenerRemoved);
    if (listeners.size > 0) return;
    process.off('beforeExit', beforeExit).off('uncaughtExceptionMonitor', uncaught);
    process.off('exit', exitLast);
  };
}
