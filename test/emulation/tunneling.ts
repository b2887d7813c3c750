/**
 * NTFS gives a file the creation time of the one that had its name just before. Its ID is new,
 * though. The emulation keeps the first creation time of each name for ever, and shares it among
 * processes through a temporary directory.
 */
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

const { fstatSync, mkdirSync, readFileSync, statSync, unlinkSync, writeFileSync } = fs;
const directory = join(tmpdir(), 'starling-tunneling');

function notePath(path: fs.PathLike): string {
  const whole = resolve(String(path));
  const parent = statSync(join(whole, '..'), { throwIfNoEntry: false });
  return join(
    directory,
    createHash('sha1').update(`${whole} ${parent?.birthtimeMs}`).digest('hex'),
  );
}

function withId<Stats extends fs.Stats | fs.BigIntStats | undefined>(stats: Stats): Stats {
  if (typeof stats?.ino !== 'number' || !stats.isFile()) return stats;
  const sequence = 1 + (Math.floor(1000 * Number(stats.birthtimeMs)) % 65_521);
  return Object.assign(stats, { ino: stats.ino + sequence * 2 ** 48 });
}

export function emulateTunneling(): void {
  mkdirSync(directory, { recursive: true });
  Reflect.set(fs, 'unlinkSync', (path: fs.PathLike) => {
    const createdMs = fs.statSync(path, { throwIfNoEntry: false })?.birthtimeMs;
    unlinkSync(path);
    writeFileSync(notePath(path), String(createdMs));
  });
  Reflect.set(fs, 'fstatSync', (...args: Parameters<typeof fstatSync>) =>
    withId(fstatSync(...args)),
  );
  Reflect.set(fs, 'statSync', (path: fs.PathLike, options?: fs.StatSyncOptions) => {
    const stats = withId(statSync(path, options));
    if (typeof stats?.birthtimeMs !== 'number' || !fs.existsSync(notePath(path))) return stats;
    return Object.assign(stats, { birthtimeMs: Number(readFileSync(notePath(path), 'utf8')) });
  });
}
