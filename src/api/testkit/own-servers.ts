/**
 * Decides whether the server at an address of this machine descends from the test runner. Only
 * Linux shows which process listens there, so elsewhere no server does.
 */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { attempt } from '../../platforms/node/failures.ts';

/** The worker processes of Jest, of Vitest before 4, and of later ones. */
const workerProgram = /\/(?:processChild|entry\/process|workers\/(?:vmF|f)orks)\.js$/;

/** `at` is a port, or the path of a Unix socket. */
export function descendsFromRunner(at: number | string): boolean {
  const inodes = inodesAt(at);
  if (inodes.length === 0) return false;
  // A runner's global set-up runs in the parent of its worker processes. The parent of the runner
  // itself, such as a task runner or an editor, may also have started the developer's own server.
  const runner = workerProgram.test(process.argv[1] ?? '') ? process.ppid : process.pid;
  const links = new Set(
    namesIn('/proc')
      .map(Number)
      .filter((pid) => isBelow(pid, runner))
      .flatMap(linksOf),
  );
  // Several servers can listen on one port, at different addresses.
  return inodes.every((inode) => links.has(`socket:[${inode}]`));
}

function isBelow(pid: number, ancestor: number): boolean {
  return pid === ancestor || (pid > 1 && isBelow(parentOf(pid), ancestor));
}

/** NaN if the process has ended. */
function parentOf(pid: number): number {
  return Number(
    textOf(`/proc/${pid}/stat`)
      .replace(/^.*\) /s, '')
      .split(' ')[1],
  );
}

function linksOf(pid: number): unknown[] {
  return namesIn(`/proc/${pid}/fd`).map((name) =>
    attempt(() => readlinkSync(`/proc/${pid}/fd/${name}`)),
  );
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
