/**
 * Detects when the application uses resources outside the simulation, such as real timers, files or
 * sockets. Such resources would make a simulated run depend on more than its seed.
 */
import { createHook } from 'node:async_hooks';
import { currentProgram } from './program.ts';

export class OutsideError extends Error {
  override readonly name = 'OutsideError';

  constructor(what: string, advice: string = usualAdvice) {
    super(`the application ${what}, which is outside the simulation. ${advice}`);
  }
}

const usualAdvice =
  'A simulation can reach only the servers that it has started; replace other services with stubs.';
const timerAdvice =
  'It kept a reference to the timer function before the lab was loaded; import the lab first.';

/** Node's async resource types, and how each is described in the error message. */
const resources: readonly (readonly [type: RegExp, what: string, advice?: string])[] = [
  [/^(Timeout|Immediate)$/, 'started a real timer', timerAdvice],
  [/^(FS|FILEHANDLE|STATWATCHER)/, 'used a file'],
  [/^(GETADDRINFO|GETNAMEINFO|QUERY|DNS)/, 'resolved a host name'],
  [/^(TCP|PIPE|UDP|HTTP|TLS)/, 'used a real socket'],
  [/^WORKER/, 'used another thread'],
  [/^PROCESSWRAP/, 'started a child process'],
  [/^(ZLIB|PBKDF2|SCRYPT|RANDOM|SIGN|HASH|KEY|CIPHER|DERIVE|CHECKPRIME)/, 'used another thread'],
];

/**
 * Reports every real async resource that the simulated application creates. Returns a function that
 * stops the reporting.
 */
export function watchOutside(found: (error: OutsideError) => void): () => void {
  const hook = createHook({
    init: (_, type) => {
      if (type === 'PROMISE' || type === 'TickObject' || currentProgram() === undefined) return;
      const known = resources.find(([pattern]) => pattern.test(type));
      if (known !== undefined) found(new OutsideError(known[1], known[2]));
    },
  });
  // Node opens these streams on first use, which the hook would report. Writing to them is
  // harmless, so open them before the hook is enabled.
  void [process.stdout, process.stderr];
  hook.enable();
  return () => hook.disable();
}
