/**
 * Decides whether the test run has started the server at an address of this machine. Linux shows
 * which process listens there. Where nothing does, an ephemeral port counts as the test's, because
 * that is what containers and helper libraries get.
 */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { attempt } from '../../platforms/node/failures.ts';

export const redisPort = 6379;
export const ephemeralPortMin = 32_768;

/** `at` is a port, or the path of a Unix socket. */
export function isStartedByTests(at: number | string): boolean {
  const listener = listenerAt(at);
  if (listener === undefined) return typeof at === 'number' && at >= ephemeralPortMin;
  // A runner's global set-up runs in the parent of its worker processes.
  const runner = process.send === undefined ? process.pid : process.ppid;
  // A developer may start Redis while the runner is watching files, so its age proves nothing.
  if (at === redisPort) return isBelow(listener, runner);
  // A daemon or a container is no descendant.
  return statusOf(listener).startTicks >= statusOf(runner).startTicks;
}

function isBelow(pid: number, ancestor: number): boolean {
  return pid === ancestor || (pid > 1 && isBelow(statusOf(pid).parent, ancestor));
}

/** The numbers are NaN if the process has ended. */
function statusOf(pid: number): { readonly parent: number; readonly startTicks: number } {
  const fields = textOf(`/proc/${pid}/stat`)
    .replace(/^.*\) /s, '')
    .split(' ');
  return { parent: Number(fields[1]), startTicks: Number(fields[19]) };
}

function listenerAt(at: number | string): number | undefined {
  const links = new Set(inodesAt(at).map((inode) => `socket:[${inode}]`));
  if (links.size === 0) return undefined;
  const listens = (pid: number): boolean =>
    namesIn(`/proc/${pid}/fd`).some((name) =>
      links.has(String(attempt(() => readlinkSync(`/proc/${pid}/fd/${name}`)))),
    );
  // A test's server is usually one of the newest processes.
  return namesIn('/proc')
    .map(Number)
    .filter(Boolean)
    .sort((a, b) => b - a)
    .find(listens);
}

function inodesAt(at: number | string): string[] {
  const rowsOf = (table: string): string[][] =>
    textOf(`/proc/net/${table}`)
      .split('\n')
      .map((row) => row.trim().split(/\s+/));
  if (typeof at === 'string') {
    return rowsOf('unix').flatMap((row) => (row.slice(7).join(' ') === at ? [row[6]] : []));
  }
  const listening = ['tcp', 'tcp6'].flatMap(rowsOf).filter((row) => row[3] === '0A');
  return listening.flatMap((row) => (Number.parseInt(row[1].slice(-4), 16) === at ? [row[9]] : []));
}

function textOf(path: string): string {
  const text = attempt(() => readFileSync(path, 'utf8'));
  return typeof text === 'string' ? text : '';
}

function namesIn(directory: string): string[] {
  const names = attempt(() => readdirSync(directory));
  return Array.isArray(names) ? names : [];
}
