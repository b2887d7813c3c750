/**
 * Keeps the V8 code caches that the package does not include. They are in the user's cache
 * directory, because the package may be read-only or shared.
 *
 * (1) A code cache is executable, so the directory must be writable only by the current user.
 * (2) V8 aborts the process on a damaged cache. A file therefore ends in a CRC-32, and is replaced
 *     if that does not match.
 * (3) A cache only saves time, so no failure is reported.
 */
import * as fs from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';
import { cachedDataVersionTag } from 'node:v8';

const filesMax = 8;
const checksumBytes = 4;

export class UserCache {
  /** Undefined on the first start. */
  readonly data: Buffer | undefined;
  /** Set while the cache is missing and can be saved. */
  #directory: string | undefined;
  readonly #name: string;
  /** The tag covers V8's flags, with which a cache must agree too. */
  readonly #tag = cachedDataVersionTag();

  /** `script` is a file name that contains a hash of the source. */
  constructor(script: string) {
    const { arch, platform, version } = process;
    this.#name = `${script}.${version}-${platform}-${arch}-${this.#tag}.cache`;
    for (const directory of candidates()) {
      if (!quietly(() => isAbsolute(directory) && isPrivate(directory))) continue;
      this.data = quietly(() => readIfIntact(join(directory, this.#name)));
      if (this.data !== undefined) return;
      // A container's image may include the directory, on a read-only file system.
      if (!quietly(() => isWritable(directory))) continue;
      this.#directory = directory;
      return;
    }
  }

  /** True if `save` would write the cache. It must agree with the flags in its name. */
  get isMissing(): boolean {
    return this.#directory !== undefined && this.#tag === cachedDataVersionTag();
  }

  /** Saves the cache once, unless it existed. */
  save(script: { createCachedData(): Buffer }): void {
    const directory = this.#directory;
    this.#directory = undefined;
    if (directory === undefined) return;
    const temporary = join(directory, `${process.pid}-${process.hrtime.bigint()}.cache`);
    quietly(() => {
      const data = script.createCachedData();
      fs.writeFileSync(temporary, data, { flag: 'wx', mode: 0o600 });
      fs.appendFileSync(temporary, checksumOf(data));
      fs.renameSync(temporary, join(directory, this.#name));
      removeOldest(directory);
    });
    quietly(() => fs.unlinkSync(temporary));
  }
}

function readIfIntact(path: string): Buffer | undefined {
  const file = fs.readFileSync(path);
  const data = file.subarray(0, -checksumBytes);
  return data.length > 0 && checksumOf(data).equals(file.subarray(data.length)) ? data : undefined;
}

function checksumOf(data: Buffer): Buffer {
  const { crc32 } = process.getBuiltinModule('node:zlib');
  const checksum = Buffer.alloc(checksumBytes);
  checksum.writeUInt32LE(crc32(data));
  return checksum;
}

/** A relative path is ignored, because it would run code from the working directory. */
function candidates(): readonly string[] {
  const { env, platform, versions } = process;
  const chosen = env.STARLING_CACHE_DIR;
  if (chosen === 'off' || 'bun' in versions || 'deno' in versions) return [];
  if (chosen) return [quietly(() => resolve(chosen)) ?? chosen];
  if (platform === 'win32') return env.LOCALAPPDATA ? [join(env.LOCALAPPDATA, 'starling')] : [];
  const home = quietly(homedir) ?? '';
  const userId = process.geteuid?.();
  const temporary = join(tmpdir(), `starling-cache-${userId}`);
  // With sudo, the variables may name another user's home.
  if (quietly(() => fs.statSync(home).uid) !== userId) return [temporary];
  const usual = join(home, platform === 'darwin' ? 'Library/Caches' : '.cache');
  const { XDG_CACHE_HOME: preferred = '' } = env;
  return [join(isAbsolute(preferred) ? preferred : usual, 'starling'), temporary];
}

function isPrivate(directory: string): boolean {
  fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
  if (process.platform === 'win32') return true;
  const found = fs.lstatSync(directory);
  return found.isDirectory() && found.uid === process.geteuid?.() && (found.mode & 0o022) === 0;
}

function isWritable(directory: string): boolean {
  fs.accessSync(directory, fs.constants.W_OK);
  return true;
}

function removeOldest(directory: string): void {
  const files = fs
    .readdirSync(directory)
    .filter((name) => /^(?:\d+-\d+|(?:main|embedded)-.*)\.cache$/.test(name))
    .map((name) => ({ name, atMs: fs.statSync(join(directory, name)).mtimeMs }))
    .sort((a, b) => b.atMs - a.atMs);
  for (const { name } of files.slice(filesMax)) fs.unlinkSync(join(directory, name));
}

function quietly<Result>(work: () => Result): Result | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}
