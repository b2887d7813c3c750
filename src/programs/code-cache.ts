/**
 * Loads a script with the V8 code cache that was created when the package was built. This takes a
 * third of the time needed to compile the script.
 *
 * (1) A cache is valid for one source text, Node version, platform and architecture. The cache's
 *     file name encodes all of these; the source text is represented by the hash in the script's
 *     name. The file name must encode them because V8 itself checks only the V8 version, the V8
 *     flags and the length of the source.
 * (2) If the process has different V8 flags, V8 rejects the cache and compiles the source.
 * (3) Other versions of Node make their own cache on their first start, before the program runs
 *     and sets V8 flags. It therefore lacks the code that starts a server. The drop-in clients set
 *     no flags, so they add a second cache that has this code, and which is then preferred.
 */
import { closeSync, existsSync, fstatSync, openSync, readFileSync, readSync } from 'node:fs';
import { Module } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { Script } from 'node:vm';
import { UserCache } from '../node/user-cache.ts';

type Require = (id: string) => unknown;
type ModuleFunction = (
  exports: unknown,
  require: Require,
  module: { readonly exports: unknown },
  filename: string,
  directory: string,
) => void;

export function cachePathOf(scriptPath: string): string {
  const { arch, platform, version } = process;
  return `${scriptPath}.${version}-${platform}-${arch}.cache`;
}

/**
 * Keeps alive the stub modules that the function `nameMap` creates, because Node drops a module's
 * source map when the module is garbage collected.
 */
const mapped = new Set<Module>();

/**
 * Registers the script's source map. Node loads source maps only for modules, so this function
 * compiles an empty stub module that refers to the map.
 */
function nameMap(scriptPath: string): void {
  const stub = new Module(scriptPath) as Module & {
    _compile?: (text: string, path: string) => void;
  };
  stub._compile?.(`//# sourceMappingURL=${basename(scriptPath)}.map`, scriptPath);
  mapped.add(stub);
}

/** Returns the script's exports, or undefined if it has no cache or cannot use one. */
export function cachedExports(directory: string, name: string, require: Require): unknown {
  // In a sandbox such as Jest's, the cached script would run outside the sandbox.
  if (!(readFileSync instanceof Function)) return undefined;
  const scriptPath = join(directory, name);
  let cache: Buffer;
  try {
    cache = readFileSync(cachePathOf(scriptPath));
  } catch {
    return withUserCache(scriptPath, require);
  }
  nameMap(scriptPath);
  return exportsOf(scriptFrom(scriptPath, cache), scriptPath, require);
}

/** See (3). The script exports a function, which evaluates its modules. */
function withUserCache(scriptPath: string, require: Require): unknown {
  // An application's bundle has the code, but not the file.
  if (!existsSync(scriptPath) || 'bun' in process.versions || 'deno' in process.versions)
    return undefined;
  const full = new UserCache(`${basename(scriptPath)}.full`);
  const cache = full.data === undefined ? new UserCache(basename(scriptPath)) : full;
  nameMap(scriptPath);
  const script = scriptFrom(scriptPath, cache.data);
  const make = exportsOf(script, scriptPath, require) as (...args: unknown[]) => Rehearsing;
  return (...args: unknown[]): unknown => {
    const exports = make(...args);
    cache.save(script);
    if (!full.isMissing) return exports;
    const completeCache = (): void => {
      if (!full.isMissing) return;
      void exports.rehearse();
      full.save(script);
    };
    return Object.assign(exports, { completeCache });
  };
}

interface Rehearsing {
  rehearse(): Promise<void>;
}

const head = '(function (exports, require, module, __filename, __dirname) {\n';
const tail = '\n})';

/**
 * Compiles a script file. The source is ASCII except for comments, so it is read as Latin-1, which
 * needs no decoding. `head` and `tail` are added while the source is still a buffer, because
 * concatenating strings would leave a second copy of several megabytes in memory.
 */
export function scriptFrom(scriptPath: string, cachedData?: Buffer): Script {
  const fd = openSync(scriptPath, 'r');
  try {
    const end = head.length + fstatSync(fd).size;
    const bytes = Buffer.allocUnsafe(end + tail.length);
    bytes.write(head);
    bytes.write(tail, end);
    for (let at = head.length; at < end; ) {
      const count = readSync(fd, bytes, at, end - at, null);
      if (count === 0) throw new Error(`${scriptPath} was truncated while it was read`);
      at += count;
    }
    return compiled(bytes.toString('latin1'), scriptPath, cachedData);
  } finally {
    closeSync(fd);
  }
}

export function scriptOf(text: string, scriptPath: string, cachedData?: Buffer): Script {
  return compiled(head + text + tail, scriptPath, cachedData);
}

function compiled(source: string, filename: string, cachedData: Buffer | undefined): Script {
  return new Script(source, {
    filename,
    lineOffset: -1,
    ...(cachedData === undefined ? {} : { cachedData }),
  });
}

export function exportsOf(script: Script, scriptPath: string, require: Require): unknown {
  const module = { exports: {} };
  const run = script.runInThisContext() as ModuleFunction;
  run(module.exports, require, module, scriptPath, dirname(scriptPath));
  return module.exports;
}
