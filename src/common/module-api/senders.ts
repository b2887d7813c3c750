/**
 * Sends a module command through each kind of client. The libraries find a command's keys in tables
 * of their own, which lack module commands. They would therefore neither prefix the keys nor route
 * by them, so that is done here.
 *
 * (1) No library is imported. A client is recognized by its methods.
 * (2) Bulk strings are requested as bytes.
 * (3) Two things have no public interface: the key prefix of node-redis's clusters, pools and
 *     Sentinel clients, and the pending automatic pipelines of ioredis. A client that lacks the
 *     private member is refused. `test/drop-in/modules.test.ts` covers every major version.
 */
import { ReplyError } from './definition.ts';

export type Word = string | Uint8Array;

export interface Request {
  readonly name: string;
  readonly isReadOnly: boolean;
  /** The arguments before the keys. */
  readonly head: readonly string[];
  readonly keys: readonly Word[];
  readonly args: readonly Word[];
}

export type Send = (request: Request) => Promise<unknown>;

/** Only ioredis and node-redis need it, and they run only where it exists. */
declare const Buffer: {
  from(text: string): Uint8Array;
  from(buffer: ArrayBufferLike, at: number, length: number): Uint8Array;
  concat(parts: readonly Uint8Array[]): Uint8Array;
};

export function senderOf(client: object): Send {
  const has = (name: string): boolean => typeof Reflect.get(Object(client), name) === 'function';
  // The replies of a pipeline or a transaction come from `exec`, where they cannot be converted.
  if (has('execAsPipeline') || Reflect.get(Object(client), 'isPipeline') === true) {
    throw new TypeError('commandsOf: pipelines and transactions are not supported');
  }
  // This wrapper would send the options as an argument, and it hides the client behind it.
  if (Object(client).constructor?.name === 'RedisLegacyClient') {
    throw new TypeError('commandsOf: pass the client itself instead of the result of legacy()');
  }
  if (has('addBuiltinCommand')) return ioredisSender(client as Ioredis);
  if (has('sendCommand')) return nodeRedisSender(client as NodeRedis);
  if (has('callBuffer')) {
    const database = client as { callBuffer(...words: Word[]): Promise<unknown> };
    return ({ args, head, keys, name }) => database.callBuffer(name, ...head, ...keys, ...args);
  }
  throw new TypeError(
    'commandsOf: the second argument must be a client of ioredis, iovalkey or node-redis, or an ' +
      'embedded database',
  );
}

function isClusterClient(client: object): boolean {
  return 'getSlotMaster' in client || Reflect.get(client, 'isCluster') === true;
}

/** Returns the arguments after the command's name, and the key that determines the slot. */
function encode({ args, head, keys }: Request, prefix: Word = ''): { words: Word[]; key?: Word } {
  const prefixed = keys.map((key) =>
    typeof key === 'string' && typeof prefix === 'string'
      ? prefix + key
      : Buffer.concat([bufferOf(prefix), bufferOf(key)]),
  );
  const others = args.map((arg) => (typeof arg === 'string' ? arg : bufferOf(arg)));
  return { words: [...head, ...prefixed, ...others], key: prefixed[0] };
}

/** The libraries do not accept other kinds of `Uint8Array`. */
function bufferOf(word: Word): Uint8Array {
  if (typeof word === 'string') return Buffer.from(word);
  return Buffer.from(word.buffer, word.byteOffset, word.byteLength);
}

function unsupported(library: string, member: string): TypeError {
  return new TypeError(
    `commandsOf: this version of ${library} is not supported, because its client lacks ${member}`,
  );
}

// node-redis.

interface NodeRedis {
  sendCommand(...args: unknown[]): Promise<unknown>;
  /** The client behind a view such as that of `withTypeMapping`. */
  readonly _self?: NodeRedis;
  readonly _keyPrefix?: Word;
  readonly options?: { readonly legacyMode?: boolean; readonly keyPrefix?: Word };
  /** In the legacy mode of version 4, only these methods take options and return promises. */
  readonly v4: NodeRedis;
}

/** Version 4 reads the first option, and later versions the second, in which 36 is `$`. */
function nodeRedisSender(client: NodeRedis): Send {
  if (client.options?.legacyMode) return nodeRedisSender(client.v4);
  const isCluster = isClusterClient(client);
  const isSentinel = 'getMasterNode' in client || 'release' in client;
  prefixOf(client);
  return (request) => {
    const { key, words } = encode(request, prefixOf(client));
    const route = isCluster ? [key, request.isReadOnly] : isSentinel ? [request.isReadOnly] : [];
    const options = { returnBuffers: true, typeMapping: { 36: Buffer } };
    return client.sendCommand(...route, [request.name, ...words], options).catch(rethrow);
  };
}

/** Versions before 6.1 ignore the option `keyPrefix`. LMOVEM came after them. */
function prefixOf(client: NodeRedis): Word {
  const own = client._self ?? client;
  if ('_keyPrefix' in own) return own._keyPrefix ?? '';
  if (!('lMoveM' in client)) return '';
  if (client.options === undefined) throw unsupported('node-redis', '_keyPrefix');
  return client.options.keyPrefix ?? '';
}

/**
 * A minifier renames the class by which `ReplyError` recognizes a reply, but not its error code.
 */
function rethrow(error: Error): never {
  if (
    /^[A-Z]{2,}(?: |$)/.test(error?.message) &&
    !('code' in error || ReplyError[Symbol.hasInstance](error))
  ) {
    Object.defineProperty(error, 'name', {
      value: 'ReplyError',
      configurable: true,
      writable: true,
    });
  }
  throw error;
}

// ioredis and iovalkey.

const method = 'starlingModuleCommand';

/** A client, or one of its automatic pipelines. */
interface Ioredis {
  readonly options: {
    readonly keyPrefix?: Word;
    readonly enableAutoPipelining?: boolean;
    readonly showFriendlyErrorStack?: boolean;
  };
  readonly isPipeline?: boolean;
  readonly _autoPipelines?: ReadonlyMap<string, Ioredis>;
  addBuiltinCommand(name: string): void;
  pipeline(): Ioredis;
  ping(): unknown;
  sendCommand(command: object): Promise<unknown>;
  [method](this: Ioredis, firstKey: Word, request: Request): Promise<unknown>;
}

type CommandClass = new (name: string, args: readonly Word[], options: object) => object;

/**
 * A command that bypassed auto-pipelining would overtake earlier ones. The client therefore gets a
 * method of its own. ioredis chooses a pipeline by that method's first argument, to which it adds
 * the prefix, and then calls the same method on the pipeline.
 */
function ioredisSender(client: Ioredis): Send {
  if (!Reflect.has(client, method)) {
    const Command = commandClassOf(client);
    if (client.options.enableAutoPipelining && client._autoPipelines?.values === undefined) {
      throw unsupported('ioredis', '_autoPipelines');
    }
    client.addBuiltinCommand(method);
    const addToPipeline = client[method];
    client[method] = function (firstKey, request) {
      return this.options.enableAutoPipelining && !this.isPipeline
        ? addToPipeline.call(this, firstKey, request)
        : this.sendCommand(ioredisCommand(Command, this, request));
    };
    // A pipeline copies the client's added methods only when it is created.
    for (const pending of client._autoPipelines?.values() ?? []) pending[method] = client[method];
  }
  return (request) => {
    const [key = ''] = request.keys;
    return client[method](typeof key === 'string' ? key : bufferOf(key), request);
  };
}

/** The class is public, but only the library's module exports it, so a pipeline supplies one. */
function commandClassOf(client: Ioredis): CommandClass {
  const pipeline = client.pipeline();
  if (pipeline.isPipeline !== true) throw unsupported('ioredis', 'isPipeline');
  let ping: object | undefined;
  pipeline.sendCommand = async (command) => {
    ping = command;
  };
  pipeline.ping();
  if (ping === undefined) throw unsupported('ioredis', 'sendCommand');
  return ping.constructor as CommandClass;
}

function ioredisCommand(Command: CommandClass, target: Ioredis, request: Request): object {
  const { keyPrefix, showFriendlyErrorStack } = target.options;
  const { key, words } = encode(request, keyPrefix || '');
  const errorStack = showFriendlyErrorStack ? new Error() : undefined;
  return Object.assign(new Command(request.name, words, { errorStack, replyEncoding: null }), {
    // With all keys, ioredis would fail a whole pipeline because of one command's CROSSSLOT error.
    getKeys: () => (key === undefined ? [] : [key]),
    // A pipeline goes where its first command goes, and may also contain writes.
    isReadOnly: request.isReadOnly && !target.isPipeline,
  });
}
