/**
 * A preloaded module that imposes rules of Windows on Linux. The comments name the functions of
 * libuv's file system code for Windows. `process.platform` is unchanged: the code that only Windows
 * runs is tested in Wine, which does not enforce all of these rules.
 *
 * (1) A file counts as open if any thread of this process has it open.
 */
import fs from 'node:fs';
import { resolve } from 'node:path';
import { refuse, refuseNames } from './files.ts';
import { emulatePorts } from './sockets.ts';
import { includeThreads } from './threads.ts';
import { emulateTunneling } from './tunneling.ts';

const { O_APPEND, O_RDWR, O_WRONLY } = fs.constants;
const { readdirSync, readFileSync, readlinkSync } = fs;

function hasFlag(number: number, mask: number): boolean {
  const flags = /^flags:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${number}`, 'utf8'));
  return (Number.parseInt(flags?.[1] ?? '', 8) & mask) !== 0;
}

function openFiles(): string[] {
  return readdirSync('/proc/self/fd').flatMap((name) => {
    try {
      return fs.fstatSync(Number(name)).isFile() ? readlinkSync(`/proc/self/fd/${name}`) : [];
    } catch {
      return [];
    }
  });
}

const absolute = (path: fs.PathLike): string => resolve(String(path));

includeThreads();
emulatePorts();
emulateTunneling();

const { statSync } = fs;
// fs__stat_path reports 64 bits of the volume's serial number, and fs__stat_handle only 32.
Reflect.set(fs, 'statSync', (path: fs.PathLike, options?: fs.StatSyncOptions) => {
  const stats = statSync(path, options);
  if (typeof stats?.dev === 'bigint' && stats.isFile()) stats.dev += 1n << 32n;
  return stats;
});

// fs__open drops FILE_WRITE_DATA for O_APPEND, and fs__ftruncate needs that right.
refuse('ftruncate', 'EPERM', (number: number) => hasFlag(number, O_APPEND));

// fs__sync_impl calls FlushFileBuffers, which needs write access. This rules out directories.
for (const name of ['fsync', 'fdatasync']) {
  refuse(name, 'EPERM', (number: number) => !hasFlag(number, O_WRONLY | O_RDWR));
}

// fs__rename calls MoveFileExW. It replaces no open file, and moves no directory that has one.
refuse('rename', 'EPERM', (from: fs.PathLike, to: fs.PathLike) =>
  openFiles().some((path) => path === absolute(to) || path.startsWith(`${absolute(from)}/`)),
);

// ERROR_INVALID_NAME. A colon would name an alternate data stream.
refuseNames('ENOENT', (path) => !(path instanceof URL) && /[<>:"|?*]/.test(String(path)));
