/**
 * Guards the system calls that the server can do without. A seccomp filter may answer a call by
 * killing the process, and a process cannot read its filter (docs/decisions/services.md).
 */
import { attemptVoid } from '../failures.ts';
import { type TextOf, textOf } from './kernel-text.ts';

let mayKill: boolean | undefined;

/**
 * Makes a call from systemd's `@privileged` or `@resources` if that is safe. Errors are ignored.
 */
export function optionalCall(call: () => void): void {
  if (areOptionalCallsSafe()) attemptVoid(call);
}

export function areOptionalCallsSafe(): boolean {
  mayKill ??= process.platform === 'linux' && filterMayKill(textOf, process.env);
  return !mayKill;
}

/** The filter of a container runtime returns errors. systemd, which sets INVOCATION_ID, kills. */
export function filterMayKill(read: TextOf, environment: NodeJS.ProcessEnv): boolean {
  if (environment.STARLING_OPTIONAL_CALLS === 'yes') return false;
  const status = read('/proc/self/status');
  if (status !== undefined && !/^Seccomp:\s+2/m.test(status)) return false;
  const containerMark =
    environment.KUBERNETES_SERVICE_HOST ?? read('/.dockerenv') ?? read('/run/.containerenv');
  return containerMark === undefined || environment.INVOCATION_ID !== undefined;
}
