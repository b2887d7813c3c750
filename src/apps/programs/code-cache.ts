/**
 * Loads the main script with a V8 code cache, which is several times faster than compiling it.
 *
 * (1) A cache is valid for one source text, Node version, platform and architecture. The cache's
 *     file name encodes all of these; the source text is represented by the hash in the script's
 *     name. The file name must encode them because V8 itself checks only the V8 version, the V8
 *     flags and the length of the source.
 * (2) If the process has different V8 flags, V8 rejects the cache and compiles the source.
 * (3) A program prefers the cache that was built with the package. Other versions of Node make
 *     their own on their first start, before the program runs and sets V8 flags. That one therefore
 *     lacks the code that starts a server.
 * (4) The API prefers a full cache, which also has the code of common commands and of Lua. It makes
 *     one for each set of V8 flags.
 */
import { closeSync, existsSync, fstatSync, openSync, readFileSync, readSync } from 'node:fs';
import { Module } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { type Context, Script } from 'node:vm';
import { findSandbox, isInSandbox } from '../../platforms/node/guest/sandbox.ts';
import { UserCache } from '../../platforms/node/user-cache.ts';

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

/** The script exports a function, which evaluates its modules. */
type Make = (require: Require) => { rehearse(): Promise<void> };

interface MainScript {
  readonly directory: string;
  readonly name: string;
  /** Loads Node's built-in modules. */
  readonly require: Require;
}

/** Returns the script's exports, or undefined if it must be loaded as an ordinary module. */
export function cachedExports(main: MainScript, user: 'api' | 'program'): unknown {
  if ('bun' in process.versions || 'deno' in process.versions) return undefined;
  const path = join(main.directory, main.name);
  if (isInSandbox()) return exportsInSandbox(path, main.require);
  // An application's bundle has the code, but not the file.
  if (!existsSync(path)) return undefined;
  nameMap(path);
  if (user === 'program') return exportsForProgram(path, main.require);
  return exportsOf(scriptForApi(main), path, main.require);
}

/**
 * The script is compiled outside the sandbox, once per process. It is evaluated inside, so test
 * files share no state, and the API's arrays, errors and promises are those of the test.
 */
function exportsInSandbox(path: string, require: Require): unknown {
  const sandbox = findSandbox();
  if (sandbox === undefined) return undefined;
  const { context, requireOutside } = sandbox;
  if (!requireOutside('node:fs').existsSync(path)) return undefined;
  const script: Script = requireOutside(join(dirname(path), 'loader.cjs')).scriptForApi();
  return exportsOf(script, path, require, context);
}

/** See (3). */
function exportsForProgram(path: string, require: Require): unknown {
  const cachedData = builtCacheOf(path) ?? fullCacheOf(path).data;
  if (cachedData !== undefined) return exportsOf(scriptFrom(path, cachedData), path, require);
  const cache = new UserCache(basename(path));
  const script = scriptFrom(path, cache.data);
  const make = exportsOf(script, path, require) as (...args: unknown[]) => unknown;
  return (...args: unknown[]): unknown => {
    const exports = make(...args);
    cache.save(script);
    return exports;
  };
}

let apiScript: Script | undefined;

/** See (4). */
export function scriptForApi({ directory, name, require }: MainScript): Script {
  if (apiScript !== undefined) return apiScript;
  const path = join(directory, name);
  const full = fullCacheOf(path);
  apiScript = scriptFrom(path, full.data ?? builtCacheOf(path) ?? new UserCache(name).data);
  if (!full.isMissing) return apiScript;
  try {
    // The rehearsal has modules of its own, so that the first start behaves like every later one.
    void (exportsOf(apiScript, path, require) as Make)(require).rehearse();
    full.save(apiScript);
  } catch {
    // If no server can start, the caller's own attempt reports the reason.
  }
  return apiScript;
}

function builtCacheOf(path: string): Buffer | undefined {
  try {
    return readFileSync(cachePathOf(path));
  } catch {
    return undefined;
  }
}

function fullCacheOf(path: string): UserCache {
  return new UserCache(`${basename(path)}.full`);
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
    for (let at = head.length; at < end;) {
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

export function exportsOf(
  script: Script,
  scriptPath: string,
  require: Require,
  context?: Context,
): unknown {
  const module = { exports: {} };
  const run: ModuleFunction = context ? script.runInContext(context) : script.runInThisContext();
  run(module.exports, require, module, scriptPath, dirname(scriptPath));
  return module.exports;
}
