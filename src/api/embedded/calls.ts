/**
 * The client behind `db.call`: one connection, over which commands are pipelined in order.
 *
 * (1) A command never runs twice. It is sent again only if the server has said that it did not run
 *     (`server/farewell.ts`). If the connection is lost otherwise, the commands in flight reject,
 *     and the next command opens a new one.
 * (2) A new connection has the same database and user. It cannot restore WATCH or MULTI, so the
 *     rest of such a transaction rejects instead of running outside it.
 * (3) The process stays alive while a reply is awaited.
 * (4) Commands wait until the server has answered the greeting. A connection that a stopping server
 *     never served is therefore replaced without doubt.
 * (5) `transaction` sends MULTI, the commands and EXEC as one request, so nothing comes between
 *     them, and (1) applies to the whole.
 * (6) On a shared connection, no command changes what another caller's commands do. MULTI and WATCH
 *     are refused, and SELECT and AUTH are accepted only before the first other command.
 * (7) The caller's stack may overflow in the middle of a call, which must then have no effect. A
 *     stream of Node could be left with half a write, so it gets the commands in a promise job.
 */

import type { EventEmitter } from 'node:events';
import { unicodeText } from '../../common/base/byte-text.ts';
import { delayMsMax } from '../../common/platform/clock.ts';
import type { Reply } from '../../common/resp/reply.ts';
import { ReplyParser } from '../../common/resp/reply-parser.ts';
import { starlingVersion } from '../../database/engine/version.ts';
import { clearTimeout, queueMicrotask, setTimeout } from '../../platforms/node/timers.ts';
import { waitsForKey, waitsForWrites } from './blocking-commands.ts';
import { callsLibrary } from './messages.ts';
import type { Line } from './ordered-calls.ts';
import { ReplyError, rejectWithFrames } from './reply-error.ts';
import { encode } from './request.ts';

/** A socket, or a `ClientStream`, which emits parsed replies instead of data. */
export interface Stream extends EventEmitter {
  readonly destroyed: boolean;
  /** See (7). */
  readonly hasAtomicWrites?: boolean;
  write(data: Uint8Array): boolean;
  cork?(): void;
  uncork?(): void;
  end(): unknown;
  unref(): unknown;
  destroy(): unknown;
}

/** `failures` counts the connections in a row that were lost before they answered the greeting. */
export type Connect = (failures: number) => Promise<Stream>;

interface Pending {
  readonly request: Uint8Array;
  /** The command's name, or those of the commands between MULTI and EXEC. */
  readonly names: string | readonly unknown[];
  /** True if the command depends on an earlier WATCH or MULTI. */
  readonly isInTransaction: boolean;
  /** The number of replies before the one that counts: those to MULTI and to queued commands. */
  readonly queued: number;
  readonly isBinary: boolean;
  readonly mayBlock: boolean;
  resolve: (value: unknown) => void;
  reject: (error: Error) => void;
  next: Pending | undefined;
}

/** A bulk string that was converted where it arrived. A copy would take 200 bytes of heap. */
interface Converted {
  readonly is: 'bulk';
  readonly bytes: Uint8Array;
  readonly value: string | Uint8Array;
}

const noBytes = new Uint8Array(0);

/** Commands after which replies no longer match requests one to one, or change their types. */
const unsupported = /^(?:[ps]?(?:un)?subscribe|monitor|hello|p?sync|replconf|reset|quit)$/i;
const stateful = /^(?:auth|select|multi|watch|exec|discard|unwatch|client)$/i;
const special = new RegExp(`${unsupported.source}|${stateful.source}`, 'i');

const refusedConnection = /^(?:ERR max number of clients|DENIED)/;
const aborted = 'The transaction was aborted by a restart';

/** How long `drain` waits for a command that may block forever. */
const blockedMsMax = 1000;
/** It gives up on other commands, which a snapshot can slow, after this long without a reply. */
const drainMsMax = 10_000;

const dollar = 36;
const zero = 48;

export class Calls implements Line {
  /** True if unrelated callers use the connection; see (6). */
  isShared = false;
  /** True once a command has relied on the connection's database and user. */
  isUsed = false;
  readonly #connect: Connect;
  /** The caller's last AUTH and SELECT, unless they have failed, by their names in lower case. */
  readonly #setUp = new Map<string, readonly unknown[]>();
  /** Those that a new connection sends. */
  readonly #confirmed = new Map<string, readonly unknown[]>();
  readonly #hold = setTimeout(() => {}, delayMsMax).unref();
  #stream: Stream | undefined;
  #state: 'none' | 'greeting' | 'ready' = 'none';
  /** The names of the commands whose replies the greeting still awaits. */
  #greeting: unknown[] = [];
  #opening: Promise<void> | undefined;
  #failures = 0;
  #first: Pending | undefined;
  #last: Pending | undefined;
  /** The first command that the stream has not been given. */
  #unwritten: Pending | undefined;
  #isWriteDue = false;
  /** Set from `interrupt` until the stream has closed. */
  #interrupted: (() => void) | undefined;
  #transaction: 'none' | 'watching' | 'queuing' | 'lost' = 'none';
  #closed: Error | undefined;
  #idle: (() => void) | undefined;
  #drained: Promise<void> | undefined;
  /** How many of the first request's `queued` replies have arrived, and the first error in them. */
  #queued = 0;
  #refusal: ReplyError | undefined;

  constructor(connect: Connect, password: string) {
    this.#connect = connect;
    if (password !== '') this.#confirmed.set('auth', ['AUTH', password]);
  }

  get #isInTransaction(): boolean {
    return this.#transaction !== 'none';
  }

  /** Returns another connection, which starts with the same database and user. */
  duplicate(): Calls {
    const other = new Calls(this.#connect, '');
    for (const [name, words] of this.#confirmed) other.#confirmed.set(name, words);
    if (this.#closed !== undefined) other.close(this.#closed);
    return other;
  }

  call(words: readonly unknown[], isBinary: boolean): Promise<unknown> {
    return new Promise((resolve) => {
      if (this.#closed !== undefined) throw this.#closed;
      const [name] = words;
      if (typeof name !== 'string')
        throw new TypeError("call expects a command, as in call('PING')");
      const request = encode(words);
      const isSpecial = special.test(name) || this.#transaction === 'lost';
      const pending = {
        request,
        names: name,
        isInTransaction: this.#isInTransaction,
        queued: 0,
        isBinary,
        mayBlock: waitsForKey(words) || waitsForWrites(words),
        resolve,
        reject: (error: Error) => rejectWithFrames(resolve, error),
        next: undefined,
      };
      if (isSpecial) this.#follow(name.toLowerCase(), words, pending);
      else this.isUsed = true;
      this.#send(pending);
    });
  }

  /** See (5). Resolves to null if a watched key has changed. */
  async transaction(commands: unknown, isBinary: boolean): Promise<unknown> {
    if (this.#closed !== undefined) throw this.#closed;
    const checked = checkedCommands(commands);
    const parts = [['MULTI'], ...checked, ['EXEC']].map(encode);
    const names = checked.map(([name]) => name);
    const request = Buffer.concat(parts);
    const isInTransaction = this.#isInTransaction;
    this.isUsed = true;
    const state = this.#transaction;
    if (state === 'queuing') throw new TypeError('transaction cannot be used after MULTI');
    this.#transaction = 'none';
    if (state === 'lost') throw new Error(aborted);
    const queued = parts.length - 1;
    const replies = await new Promise((resolve) => {
      this.#send({
        request,
        names,
        isInTransaction,
        queued,
        isBinary,
        mayBlock: false,
        resolve,
        reject: (error) => rejectWithFrames(resolve, error),
        next: undefined,
      });
    });
    const failed = Array.isArray(replies) && replies.find((one) => one instanceof ReplyError);
    if (failed) throw Object.assign(new ReplyError(failed.message, failed.command), { replies });
    return replies;
  }

  /** Sets the AUTH and SELECT with which each connection begins. */
  beginWith(commands: readonly (readonly unknown[])[]): void {
    for (const words of commands) this.#confirmed.set(String(words[0]).toLowerCase(), words);
  }

  /** Rejects unless the server accepts commands. A SELECT may still follow; see (6). */
  async check(): Promise<void> {
    await this.call(['PING'], false).catch((error: ReplyError) => {
      if (error.code !== 'NOPERM' && error.code !== 'LOADING' && error.code !== 'BUSY') throw error;
    });
    this.isUsed = false;
  }

  /** Opens the connection without waiting for a reply. The next call reports a failure. */
  async connect(): Promise<void> {
    if (this.#state === 'none' && this.#closed === undefined) this.#open();
    await this.#opening;
  }

  /** While the process exits, sends all commands at once. `connectNow` may return a new stream. */
  flush(connectNow?: () => Stream | undefined): void {
    if (this.#first === undefined) return;
    const stream = this.#stream === undefined ? connectNow?.() : undefined;
    if (stream !== undefined) this.#greet(stream);
    this.#write();
  }

  /** Resolves when the calls so far have ended, up to the first blocking command. */
  settled(): Promise<void> {
    let last: Pending | undefined;
    for (let one = this.#first; one?.mayBlock === false; one = one.next) last = one;
    return endOf(last);
  }

  idle(): Promise<void> {
    return endOf(this.#last);
  }

  /** The server discards a blocked command when the input ends, but still sends earlier replies. */
  interrupt(): Promise<void> {
    return new Promise((done) => {
      if (this.#state === 'ready' && this.#unwritten !== this.#first) {
        this.#write();
        this.#interrupted = done;
        this.#stream?.end();
        return;
      }
      while (this.#first !== undefined) this.#next()?.reject(new Error('The call was aborted'));
      done();
    });
  }

  /** Resolves when every call has its reply, or after a timeout. Call it only before `close`. */
  async drain(): Promise<void> {
    if (this.#first === undefined) return;
    this.#drained ??= new Promise((resolve) => {
      const end = (): void => {
        for (const timer of timers) clearTimeout(timer);
        resolve();
      };
      const endIfStuck = (first: Pending | undefined): ReturnType<typeof setTimeout> =>
        setTimeout(() => {
          if (this.#first === first) end();
          else timers.push(endIfStuck(this.#first));
        }, drainMsMax);
      const timers: ReturnType<typeof setTimeout>[] = [
        setTimeout(() => void this.settled().then(end), blockedMsMax),
        endIfStuck(this.#first),
      ];
      this.#idle = end;
    });
    await this.#drained;
  }

  /** Rejects all pending and later calls with `error`. */
  close(error: Error): void {
    this.#closed ??= error;
    this.#lose(error);
    clearTimeout(this.#hold);
  }

  /** Tracks the state of the connection; see (2). */
  #follow(name: string, words: readonly unknown[], pending: Pending): void {
    const state = this.#transaction;
    if (unsupported.test(name) || (name === 'client' && /^reply$/i.test(String(words[1])))) {
      const what = name === 'client' ? 'CLIENT REPLY' : name.toUpperCase();
      throw new TypeError(`call does not support ${what}. Use a client library`);
    }
    const isSetUp = name === 'select' || name === 'auth';
    if (isSetUp && state === 'queuing') {
      throw new TypeError(`call does not support ${name.toUpperCase()} in a transaction`);
    }
    if (this.isShared && (name === 'multi' || name === 'watch')) {
      throw new TypeError(
        `db.call() does not support ${name.toUpperCase()}, because all its callers share one ` +
          'connection. Use db.transaction(), or db.connection() for WATCH',
      );
    }
    if (name === 'exec' || name === 'discard' || (name === 'unwatch' && state !== 'queuing')) {
      this.#transaction = 'none';
    }
    if (state === 'lost') {
      throw new Error(`${aborted}. End it with EXEC or DISCARD`);
    }
    if (name === 'multi') this.#transaction = 'queuing';
    else if (name === 'watch' && state === 'none') this.#transaction = 'watching';
    if (isSetUp) this.#changeSetUp(name, words, pending);
  }

  #changeSetUp(name: string, words: readonly unknown[], pending: Pending): void {
    const current = this.#setUp.get(name) ?? this.#confirmed.get(name);
    const usual = name === 'select' ? '0' : undefined;
    const isSame = (current?.slice(1).join('\0') ?? usual) === words.slice(1).join('\0');
    if (this.isShared && !isSame && (this.isUsed || this.#setUp.has(name))) {
      throw new TypeError(
        `${name.toUpperCase()} would affect the other callers of db.call(), which share one ` +
          'connection. Send it before any other command, or use db.connection()',
      );
    }
    const { reject, resolve } = pending;
    this.#setUp.set(name, words);
    pending.resolve = (value) => {
      this.#confirmed.set(name, words);
      resolve(value);
    };
    pending.reject = (error) => {
      if (this.#setUp.get(name) === words) this.#setUp.delete(name);
      reject(error);
    };
  }

  /** See (7). What may overflow comes before the command joins the list. */
  #send(pending: Pending): void {
    const stream = this.#isWritable && this.#unwritten === undefined ? this.#stream : undefined;
    const isWritten = stream?.hasAtomicWrites === true;
    if (isWritten) stream.write(pending.request);
    else {
      if (!this.#isWriteDue) queueMicrotask(this.#writeDue);
      this.#isWriteDue = true;
      this.#unwritten ??= pending;
    }
    if (this.#last === undefined) this.#first = pending;
    else this.#last.next = pending;
    this.#last = pending;
    if (isWritten && this.#first === pending) this.#hold.ref();
  }

  get #isWritable(): boolean {
    return this.#state === 'ready' && this.#interrupted === undefined;
  }

  readonly #writeDue = (): void => {
    this.#isWriteDue = false;
    if (this.#first === undefined) return;
    this.#hold.ref();
    if (this.#state === 'none') this.#open();
    else if (this.#isWritable) this.#write();
  };

  #open(): void {
    this.#state = 'greeting';
    this.#opening = this.#connect(this.#failures).then(
      (stream) => this.#greet(stream),
      (error: Error) => this.#lose(error),
    );
  }

  #greet(stream: Stream): void {
    this.#use(stream);
    this.#stream = stream;
    if (this.#closed !== undefined || stream.destroyed) {
      this.#reopen();
      return;
    }
    const commands = [
      this.#confirmed.get('auth'),
      ['CLIENT', 'SETINFO', 'LIB-NAME', callsLibrary],
      ['CLIENT', 'SETINFO', 'LIB-VER', starlingVersion],
      this.#confirmed.get('select'),
    ].filter((words) => words !== undefined);
    this.#greeting = commands.map(([name]) => name);
    for (const words of commands) stream.write(encode(words));
  }

  #greeted(reply: Reply): void {
    const name = this.#greeting.shift();
    // CLIENT may be renamed or forbidden.
    if (reply.is === 'error' && (name !== 'CLIENT' || refusedConnection.test(reply.text))) {
      this.#lose(new ReplyError(unicodeText(reply.text), name));
    } else if (this.#greeting.length === 0) {
      this.#state = 'ready';
      this.#failures = 0;
      this.#write();
    }
  }

  #write(): void {
    const stream = this.#stream;
    if (stream === undefined || this.#unwritten === undefined) return;
    stream.cork?.();
    for (let one: Pending | undefined = this.#unwritten; one !== undefined; one = one.next) {
      stream.write(one.request);
    }
    this.#unwritten = undefined;
    stream.uncork?.();
  }

  /** The interrupted commands that have no reply have not run. Later ones were not written. */
  #endInterruption(): void {
    while (this.#first !== this.#unwritten) this.#next()?.reject(new Error('The call was aborted'));
    this.#reopen();
  }

  /** Moves to a new connection. None of the pending commands has run. */
  #reopen(): void {
    if (this.#state === 'greeting') this.#failures++;
    this.#disconnect();
    while (this.#first?.isInTransaction === true) this.#next()?.reject(new Error(aborted));
    if (this.#first !== undefined) this.#open();
    else if (this.#transaction !== 'none') this.#transaction = 'lost';
  }

  #disconnect(): void {
    this.#stream?.destroy();
    this.#stream = undefined;
    this.#state = 'none';
    this.#unwritten = this.#first;
    this.#interrupted?.();
    this.#interrupted = undefined;
    this.#queued = 0;
    this.#refusal = undefined;
  }

  #use(stream: Stream): void {
    const parser = new ReplyParser();
    let input: Buffer;
    parser.bulkOf = (start, end): Converted => ({
      is: 'bulk',
      bytes: noBytes,
      value: this.#first?.isBinary
        ? Buffer.from(input.subarray(start, end))
        : input.toString('utf8', start, end),
    });
    let why = 'the server closed the connection';
    stream.unref();
    stream.on('error', (error: NodeJS.ErrnoException) => {
      why = error.message;
      // A new connection would wait as long again.
      const isLate = error.code === 'ETIMEDOUT' && this.#state === 'greeting';
      if (isLate && this.#stream === stream) this.#lose(error);
    });
    stream.on('close', () => {
      if (this.#stream !== stream) return;
      if (this.#state === 'greeting') this.#reopen();
      else if (this.#interrupted !== undefined) this.#endInterruption();
      else this.#lose(inDoubt(why));
    });
    stream.on('data', (bytes: Buffer) => {
      const isText = this.#first?.isBinary === false && this.#first.queued === 0;
      const start = parser.isIdle && isText ? bulkStart(bytes) : -1;
      if (start >= 0) {
        this.#next()?.resolve(bytes.toString('utf8', start, bytes.length - 2));
        return;
      }
      input = bytes;
      for (let at = 0; at < bytes.length && this.#stream === stream; at = parser.position) {
        const reply = parser.next(bytes, at, bytes.length);
        if (reply === undefined) return;
        if (reply.is === 'broken') this.#lose(new Error(`Invalid reply: ${reply.reason}`));
        else this.#receive(reply);
      }
    });
    stream.on('reply', (reply: Reply) => this.#stream === stream && this.#receive(reply));
    stream.on('unanswered', ({ message }: Error) => {
      if (this.#stream !== stream) return;
      if (this.#state === 'greeting') this.#reopen();
      else this.#next()?.reject(inDoubt(message));
    });
  }

  #receive(reply: Reply): void {
    if (reply.is === 'push' && this.#interrupted !== undefined) this.#endInterruption();
    else if (reply.is === 'push') this.#reopen();
    else if (this.#state === 'greeting') this.#greeted(reply);
    else this.#settle(reply);
  }

  #settle(reply: Reply): void {
    const pending = this.#first;
    if (pending === undefined) return;
    const { isBinary, names } = pending;
    let value: unknown;
    if (typeof names === 'string') value = toValue(reply, isBinary, names);
    else if (reply.is === 'array')
      value = reply.items.map((it, i) => toValue(it, isBinary, names[i]));
    else
      value = toValue(
        reply,
        isBinary,
        this.#queued === 0 ? 'MULTI' : (names[this.#queued - 1] ?? 'EXEC'),
      );
    // The error of a queued command says more than the EXECABORT that follows it.
    if (value instanceof ReplyError) this.#refusal ??= value;
    if (this.#queued++ < pending.queued) return;
    const refusal = this.#refusal;
    this.#queued = 0;
    this.#refusal = undefined;
    this.#next();
    if (refusal === undefined) pending.resolve(value);
    else pending.reject(refusal);
  }

  #next(): Pending | undefined {
    const pending = this.#first;
    this.#first = pending?.next;
    if (this.#unwritten === pending) this.#unwritten = this.#first;
    if (this.#first === undefined) this.#rest();
    return pending;
  }

  #rest(): void {
    this.#first = this.#last = this.#unwritten = undefined;
    this.#hold.unref();
    this.#idle?.();
  }

  #lose(error: Error): void {
    const first = this.#first;
    this.#disconnect();
    this.#failures = 0;
    if (this.#transaction !== 'none') this.#transaction = 'lost';
    this.#rest();
    for (let pending = first; pending !== undefined; pending = pending.next) pending.reject(error);
  }
}

/** Resolves when the call has ended, without handling its rejection. */
function endOf(pending: Pending | undefined): Promise<void> {
  if (pending === undefined) return Promise.resolve();
  const { reject, resolve } = pending;
  return new Promise((done) => {
    pending.resolve = (value) => done(resolve(value));
    pending.reject = (error) => done(reject(error));
  });
}

function inDoubt(why: string): Error {
  return new Error(`The command may or may not have run: ${why}`);
}

function checkedCommands(commands: unknown): readonly (readonly unknown[])[] {
  const usage = "transaction expects an array of commands, as in transaction([['INCR', 'a']])";
  if (!Array.isArray(commands)) throw new TypeError(usage);
  for (const words of commands) {
    if (!Array.isArray(words) || typeof words[0] !== 'string') throw new TypeError(usage);
    if (special.test(words[0])) {
      throw new TypeError(`transaction does not support ${words[0].toUpperCase()}`);
    }
  }
  return commands;
}

/**
 * Returns where the text starts if `bytes` is exactly one bulk string, and otherwise -1. Decoding
 * such a reply in place makes GET a third faster.
 */
function bulkStart(bytes: Buffer): number {
  if (bytes[0] !== dollar) return -1;
  let length = 0;
  let at = 1;
  for (; bytes[at] >= zero && bytes[at] <= zero + 9; at++) length = 10 * length + bytes[at] - zero;
  return at > 1 && at + 4 + length === bytes.length ? at + 2 : -1;
}

/** The connection speaks RESP2, which has only these types. */
function toValue(reply: Reply | Converted, isBinary: boolean, command: unknown): unknown {
  switch (reply.is) {
    case 'bulk':
      if ('value' in reply) return reply.value;
      return isBinary ? Buffer.from(reply.bytes) : decoder.decode(reply.bytes);
    case 'simple':
      return reply.text === 'OK' ? 'OK' : unicodeText(reply.text);
    case 'integer':
      return reply.value;
    case 'error':
      return new ReplyError(unicodeText(reply.text), command);
    case 'array':
      return reply.items.map((item) => toValue(item, isBinary, command));
    default:
      return null;
  }
}

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
