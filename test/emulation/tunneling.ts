/**
 * NTFS gives a file the creation time of the one that had its name just before, whether that was
 * deleted, renamed or replaced. Its ID is new, though. The emulation keeps the first creation time
 * of each name for ever, and shares it among processes through a temporary directory.
 */
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

const { fstatSync, mkdirSync, readFileSync, statSync, writeFileSync } = fs;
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

/** Notes the creation time of a file that is about to lose its name. */
function remember(path: fs.PathLike): void {
  try {
    const stats = fs.statSync(path);
    const note = notePath(path);
    if (stats.isFile()) writeFileSync(note, String(stats.birthtimeMs), { flag: 'wx' });
  } catch {
    // The name has no file, or already has a note.
  }
}

export function emulateTunneling(): void {
  mkdirSync(directory, { recursive: true });
  for (const name of ['unlink', 'unlinkSync', 'rename', 'renameSync']) {
    const real = Reflect.get(fs, name);
    Reflect.set(fs, name, (...args: fs.PathLike[]) => {
      for (const path of args.slice(0, name.startsWith('rename') ? 2 : 1)) remember(path);
      return real(...args);
    });
  }
  Reflect.set(fs, 'fstatSync', (...args: Parameters<typeof fstatSync>) =>
    withId(fstatSync(...args)),
  );
  Reflect.set(fs, 'statSync', (path: fs.PathLike, options?: fs.StatSyncOptions) => {
    const stats = withId(statSync(path, options));
    if (typeof stats?.birthtimeMs !== 'number' || !fs.existsSync(notePath(path))) return stats;
    return Object.assign(stats, { birthtimeMs: Number(readFileSync(notePath(path), 'utf8')) });
  });
}
