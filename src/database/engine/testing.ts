/**
 * An in-memory engine for testing command families, without sockets or a clock. Requests go through
 * execute.ts like those of a connection, and replies are parsed as a client would parse them.
 *
 *   const { run } = testEngine([stringCommands]);
 *   assert.equal(run('SET', 'k', 'v'), 'OK');
 *   assert.deepEqual(run('LPUSH', 'k', 'x'), { error: 'WRONGTYPE ...' });
 *
 * Keyspace events and propagated commands are recorded.
 *
 * (1) A request's bytes are overwritten after it runs, which exposes handlers that keep a reference
 *     to them.
 * (2) Time is frozen until a test sets `nowMs`.
 * (3) The allocator (the arena) fills new and freed blocks with marker bytes and checks accesses,
 *     so a handler that misuses memory fails its test.
 */
import { assert } from '../../common/base/assert.ts';
import { latin1, latin1Bytes } from '../../common/base/bytes.ts';
import { Prng } from '../../common/base/prng.ts';
import type { Reply } from '../../common/resp/reply.ts';
import { ReplyBuffers } from '../../common/resp/reply-buffers.ts';
import { ReplyParser } from '../../common/resp/reply-parser.ts';
import { ReplyWriter } from '../../common/resp/reply-writer.ts';
import { eventClasses } from '../../storage/keyspace/events.ts';
import { Keyspace } from '../../storage/keyspace/keyspace.ts';
import { PoisonedArena } from '../../storage/memory/testing.ts';
import '../types/registry.ts';
import type { Args } from './args.ts';
import type { CommandDefinition } from './command.ts';
import { Config } from './config/config.ts';
import { Engine, type EngineOptions } from './engine.ts';
import { execute } from './execute.ts';
import { noCarrier } from './no-carrier.ts';
import { Registry } from './registry/registry.ts';
import { type Carrier, Session } from './session.ts';

/** One argument. Strings are Latin-1 and numbers are written in decimal. */
export type Part = string | Uint8Array | number;

/**
 * A reply in a form that tests can compare. Simple and bulk strings both become Latin-1 strings;
 * use `wire` if the difference matters.
 */
export type Plain =
  | string
  | number
  | bigint
  | boolean
  | null
  | undefined
  | readonly Plain[]
  | { readonly error: string }
  | { readonly map: readonly (readonly [Plain, Plain])[] }
  | { readonly set: readonly Plain[] }
  | { readonly push: readonly Plain[] };

/** Filler between arguments, which a handler sees if it reads past an argument's end. */
const between = latin1Bytes('\r\n$9\r\n');
const overwritten = 0xa5;
const databases = 16;
const everyEvent = 0x7fff | eventClasses.array;

const testCarrier: Carrier = {
  ...noCarrier,
  remoteAddress: '127.0.0.1:50000',
  localAddress: '127.0.0.1:6379',
  descriptor: 8,
  replyShareBytes: 16384,
};

class RecordingEngine extends Engine {
  readonly events: string[] = [];
  /** Whether to also record the `new` event, which every key creation emits. */
  seesNewKeys = false;

  constructor(options: EngineOptions) {
    super(options);
    this.notifyFlags = everyEvent;
  }

  override notify(
    eventClass: number,
    event: string,
    database: number,
    key: Uint8Array,
    start: number,
    end: number,
  ): void {
    if (eventClass === eventClasses.newKey ? this.seesNewKeys : (eventClass & everyEvent) !== 0) {
      this.events.push(`${event} ${latin1(key, start, end)}`);
    }
    super.notify(eventClass, event, database, key, start, end);
  }
}

/** One client. */
export class TestSession {
  readonly session: Session;
  readonly #test: TestEngine;
  readonly #parser = new ReplyParser();

  constructor(test: TestEngine, id: number) {
    const { engine, nowMs } = test;
    this.#test = test;
    this.session = new Session(id, new ReplyWriter(new ReplyBuffers()), testCarrier, nowMs);
    this.session.isAuthenticated = true;
    engine.sessions.set(id, this.session);
  }

  /** Runs a request that has at most one reply. Returns undefined if there is none yet. */
  readonly run = (...parts: Part[]): Plain => {
    this.send(...parts);
    const replies = this.received();
    assert(replies.length <= 1, 'test engine: several replies, use send and received');
    return replies[0];
  };

  /** Like `run`, but returns the raw reply. */
  readonly wire = (...parts: Part[]): string => {
    this.send(...parts);
    const bytes = this.session.reply.take();
    return latin1(bytes, 0, bytes.length);
  };

  /** Runs a request without consuming its replies. */
  readonly send = (...parts: Part[]): void => {
    this.#test.execute(this.session, parts);
  };

  /** Returns all replies and messages since the last call. */
  readonly received = (): Plain[] => {
    const bytes = this.session.reply.take();
    const replies: Plain[] = [];
    for (let at = 0; at < bytes.length; at = this.#parser.position) {
      const reply = this.#parser.next(bytes, at, bytes.length);
      assert(reply !== undefined, 'test engine: replies are complete');
      assert(reply.is !== 'broken', 'test engine: replies follow the protocol');
      replies.push(plainOf(reply));
    }
    return replies;
  };
}

export class TestEngine {
  readonly engine: RecordingEngine;
  readonly keyspace: Keyspace;
  /** Unix milliseconds that the next command sees. */
  nowMs = 1_700_000_000_000;
  /** Propagated commands, with arguments joined by spaces. */
  readonly propagated: string[] = [];
  readonly #first: TestSession;
  #sessions = 0;

  constructor(families: readonly (readonly CommandDefinition[])[]) {
    this.keyspace = new Keyspace({ databases, random: new Prng(1), arena: new PoisonedArena() });
    let us = 0;
    this.engine = new RecordingEngine({
      keyspace: this.keyspace,
      registry: new Registry(families),
      config: new Config({
        directory: '/',
        changeDirectory: (path) => ({ path }),
        log: () => {},
      }),
      monotonicUs: () => us++,
      log: () => {},
    });
    this.engine.feed = {
      verbatim: (_database, args) => this.propagated.push(wordsOf(args)),
      message: (_database, args) => this.propagated.push(wordsOf(args)),
      command: (_database, parts) => this.propagated.push(parts.map(textOf).join(' ')),
      unitEnds: () => false,
      holdUnit() {},
      resumeUnit() {},
      part: () => undefined,
    };
    this.#first = this.session();
  }

  /** The `run` and `wire` functions of the default test client, which uses RESP2. */
  get run(): (...parts: Part[]) => Plain {
    return this.#first.run;
  }

  get wire(): (...parts: Part[]) => string {
    return this.#first.wire;
  }

  /** Creates another client. */
  session(protocol: 2 | 3 = 2): TestSession {
    this.#sessions++;
    const session = new TestSession(this, this.#sessions);
    session.session.reply.resp = protocol;
    return session;
  }

  /**
   * Returns the keyspace events since the last call, each as an event name and a key: `set key`.
   */
  events(): string[] {
    return this.engine.events.splice(0);
  }

  /** Returns the commands that were propagated since the last call. */
  feed(): string[] {
    return this.propagated.splice(0);
  }

  /** Puts a request into the context as a connection does, and runs it. */
  execute(session: Session, parts: readonly Part[]): void {
    const pieces = parts.map(bytesOf);
    const length = pieces.reduce((sum, piece) => sum + piece.length + between.length, 0);
    const bytes = new Uint8Array(length + between.length);
    const bounds = new Int32Array(2 * pieces.length);
    let at = 0;
    for (const [i, piece] of pieces.entries()) {
      bytes.set(between, at);
      at += between.length;
      bytes.set(piece, at);
      bounds[2 * i] = at;
      at += piece.length;
      bounds[2 * i + 1] = at;
    }
    bytes.set(between, at);
    this.engine.time.is(this.nowMs, this.engine.monotonicUs());
    this.engine.context.args.set(bytes, bounds, pieces.length);
    execute(this.engine, session, undefined);
    if (this.engine.waits.hasDue) this.engine.waits.runDue();
    bytes.fill(overwritten);
  }
}

export function testEngine(families: readonly (readonly CommandDefinition[])[]): TestEngine {
  return new TestEngine(families);
}

function bytesOf(part: Part): Uint8Array {
  return part instanceof Uint8Array ? part : latin1Bytes(String(part));
}

function textOf(part: Part): string {
  return part instanceof Uint8Array ? latin1(part, 0, part.length) : String(part);
}

function wordsOf(args: Args): string {
  const words: string[] = [];
  for (let i = 0; i < args.count; i++) words.push(latin1(args.bytes, args.start(i), args.end(i)));
  return words.join(' ');
}

function plainOf(reply: Reply): Plain {
  switch (reply.is) {
    case 'simple':
    case 'bignumber':
      return reply.text;
    case 'error':
      return { error: reply.text };
    case 'bulk':
    case 'verbatim':
      return latin1(reply.bytes, 0, reply.bytes.length);
    case 'null':
      return null;
    case 'array':
      return reply.items.map(plainOf);
    case 'set':
      return { set: reply.items.map(plainOf) };
    case 'push':
      return { push: reply.items.map(plainOf) };
    case 'map':
      return { map: reply.entries.map(([key, value]) => [plainOf(key), plainOf(value)]) };
    case 'attribute':
      return plainOf(reply.reply);
    default:
      return reply.value;
  }
}
