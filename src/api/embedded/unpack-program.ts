/**
 * Unpacks and compiles the server's code in the package. `scripts/bundle/embedded.ts` turns this
 * module into a string, which is the first code of the server's thread or runs on the
 * application's.
 *
 * (1) The intermediate buffers are freed by transferring them to a closed port. That happens only
 *     after compiling, because once glibc has freed a large buffer it keeps smaller ones, such as
 *     the parser's.
 * (2) The thread pool decompresses the program and its cache while this thread loads Node's
 *     modules.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { Script } from 'node:vm';
import { MessageChannel } from 'node:worker_threads';
import { deflateRawSync, inflateRaw, inflateRawSync } from 'node:zlib';
import { UserCache } from '../../platforms/node/user-cache.ts';
import type { LoadedProgram } from './program-code.ts';

/** The program in base64, or the path of the file that has it. */
interface Packed {
  /** The name of that file, which contains a hash of the program. */
  readonly name: string;
  readonly path?: string;
  program?: string | undefined;
}

const pieceBytes = 32_768;
const inflatedBytesMax = 8 << 20;
/** By then a server has run the code that its start and its first commands need. */
const saveAfterMs = 2000;

export async function unpack(packed: Packed, require: (id: string) => unknown) {
  const { arch, env, platform, version } = process;
  const cachePath = `${packed.path}.${version}-${platform}-${arch}.cache`;
  const isBuilding = packed.path !== undefined && env.STARLING_SAVE_CACHE === 'embedded';
  const isShipped = packed.path !== undefined && existsSync(cachePath);
  const used: ArrayBuffer[] = [];
  const temporary = (bytes: Buffer): Buffer => {
    if (bytes.length > 2 * pieceBytes) used.push(bytes.buffer as ArrayBuffer);
    return bytes;
  };
  const inflate = async (read: () => Buffer): Promise<Buffer> =>
    temporary(await inflated(temporary(read())));
  const source = inflate(() => decoded(packed));
  const shipped = isShipped ? inflate(() => readFileSync(cachePath)).catch(() => {}) : undefined;
  const own = isShipped || isBuilding ? undefined : new UserCache(packed.name);
  for (const name of ['crypto', 'dns', 'net', 'os', 'perf_hooks', 'v8']) require(`node:${name}`);
  const [bytes, cache] = await Promise.all([source, shipped]);
  const cachedData = cache ?? (own?.data && temporary(own.data));
  const options = { filename: 'starling', ...(cachedData && { cachedData }) };
  const script = new Script(bytes.toString('latin1'), options);
  const { port1 } = new MessageChannel();
  port1.close();
  port1.postMessage(null, used);
  const saveCache = (): void => {
    if (isBuilding) writeFileSync(cachePath, deflateRawSync(script.createCachedData()));
    else own?.save(script);
  };
  // A process that is always ended by a signal would otherwise never save it.
  if (own !== undefined && own.data === undefined) setTimeout(saveCache, saveAfterMs).unref();
  return {
    program: script.runInThisContext()(require),
    saveCache,
  } satisfies Partial<LoadedProgram>;
}

async function inflated(bytes: Buffer): Promise<Buffer> {
  // A stream waits for `process.nextTick`, which a test's fake timers may hold back.
  if ('clock' in process.nextTick) return inflateRawSync(bytes, { chunkSize: inflatedBytesMax });
  return new Promise((resolve, reject) => {
    inflateRaw(bytes, { chunkSize: inflatedBytesMax }, (error, result) => {
      if (error) reject(error);
      else resolve(result);
    });
  });
}

function decoded(packed: Packed): Buffer {
  const { path = '', program } = packed;
  packed.program = undefined;
  if (program !== undefined) return Buffer.from(program, 'base64');
  const file = readFileSync(path);
  const text = file.subarray(file.indexOf("'") + 1, file.lastIndexOf("'"));
  // Decodes in place and in pieces, because one long string would stay until a full collection.
  let length = 0;
  for (let at = 0; at < text.length; at += pieceBytes) {
    length += file.write(text.toString('latin1', at, at + pieceBytes), length, 'base64');
  }
  return file.subarray(0, length);
}
