/**
 * Records the commands that clients send to a server, for tests to inspect.
 *
 * (1) Handshake and discovery commands of client libraries are left out, as are commands from other
 *     nodes and from scripts.
 * (2) Only the latest commands are kept: at most `commandsMax` commands, with at most `bytesMax`
 *     bytes in total.
 * (3) Commands are stored as bytes and decoded when they are read. Strings for each command would
 *     cost more than the command itself.
 */
import { unicodeText } from '../../common/base/byte-text.ts';
import { aclCategories, type Command } from '../../database/engine/command.ts';
import type { Session } from '../../database/engine/session.ts';
import type { Shown } from '../../database/engine/stats/monitor.ts';

const commandsMax = 10_000;
const bytesMax = 16 * 1024 * 1024;
/** Longer arguments are truncated. */
const argumentBytesMax = 64 * 1024;
/** `log` shows at most this many commands, and at most this many notes (see `note`). */
const loggedMax = 50;
const lineLengthMax = 160;
const headBytes = 4;
/** Shorter arguments are copied by a loop, which needs no view. */
const loopBytesMax = 64;
const ownCommands: ReadonlySet<string> = new Set(['info', 'command', 'cluster', 'sentinel']);

export class Recorder {
  /** Each argument is a 32-bit length followed by its bytes. */
  #bytes = Buffer.alloc(0);
  /** The start of each command in `#bytes`, followed by the end of the last. */
  #starts = [0];
  /** The number of commands recorded since the last `clear`, including those already discarded. */
  #count = 0;
  #notes: { readonly afterCommands: number; readonly text: string }[] = [];
  /** Called for each recorded command, before its reply is sent. */
  listener: ((name: string, session: Session) => void) | undefined;
  readonly #isClient: (session: Session) => boolean;
  /** Caches the result of `#isClient` for each session. */
  readonly #clients = new WeakMap<Session, boolean>();

  constructor(isClient: (session: Session) => boolean) {
    this.#isClient = isClient;
  }

  get commands(): string[][] {
    return this.#latest(commandsMax);
  }

  readonly take = ({ args, command, session }: Shown): void => {
    if (isOwn(command) || !this.#knows(session)) return;
    let at = this.#starts[this.#starts.length - 1];
    for (let i = 0; i < args.count; i++) {
      if (args.isHidden(i) || args.length(i) > argumentBytesMax) {
        const shown = Buffer.from(args.shown(i, argumentBytesMax), 'latin1');
        at = this.#append(at, shown, 0, shown.length);
      } else at = this.#append(at, args.bytes, args.start(i), args.end(i));
    }
    if (this.#starts.push(at) > 2 * commandsMax || at > bytesMax) this.#forgetOld();
    this.#count++;
    this.listener?.(nameOf(args.text(0)), session);
  };

  /** Stores source[start, end) as an argument at `at`, and returns its end. */
  #append(at: number, source: Uint8Array, start: number, end: number): number {
    const length = end - start;
    const to = at + headBytes;
    if (to + length > this.#bytes.length) {
      const larger = Buffer.allocUnsafeSlow(2 * (to + length));
      this.#bytes.copy(larger, 0, 0, at);
      this.#bytes = larger;
    }
    const bytes = this.#bytes;
    for (let i = 0; i < headBytes; i++) bytes[at + i] = length >>> (8 * i);
    if (length > loopBytesMax) bytes.set(source.subarray(start, end), to);
    else for (let i = 0; i < length; i++) bytes[to + i] = source[start + i];
    return to + length;
  }

  #latest(countMax: number): string[][] {
    const starts = this.#starts.slice(-countMax - 1);
    return starts.slice(1).map((end, i) => {
      const words: string[] = [];
      for (let at = starts[i]; at < end;) {
        const from = at + headBytes;
        at = from + this.#bytes.readUInt32LE(at);
        words.push(unicodeText(this.#bytes.toString('latin1', from, at)));
      }
      words[0] = nameOf(words[0]);
      return words;
    });
  }

  /** Records a note about a fault or a change of the clock. `log` shows it among the commands. */
  note(text: string): void {
    this.#notes.push({ afterCommands: this.#count, text });
    if (this.#notes.length > loggedMax) this.#notes.shift();
  }

  /** The latest commands and notes in order, one per line. */
  get log(): string {
    const commands = this.#latest(loggedMax);
    const first = this.#count - commands.length;
    const notes = this.#notes.map(({ afterCommands, text }) => ({
      at: afterCommands - 0.5,
      line: `* ${text}`,
    }));
    const lines = commands.map((words, i) => ({ at: first + i, line: `> ${lineOf(words)}` }));
    if (first > 0) lines.push({ at: first - 0.75, line: `  (${first} earlier commands)` });
    const all = [...notes, ...lines].sort((one, other) => one.at - other.at);
    return all.map(({ line }) => line).join('\n');
  }

  #knows(session: Session): boolean {
    let isClient = this.#clients.get(session);
    if (isClient === undefined) {
      isClient = this.#isClient(session);
      this.#clients.set(session, isClient);
    }
    return isClient;
  }

  #forgetOld(): void {
    const starts = this.#starts.slice(-commandsMax - 1);
    const end = starts[starts.length - 1];
    // The latest command is kept even if it is too long.
    const kept = starts.filter((at, i) => end - at <= bytesMax / 2 || i >= starts.length - 2);
    const [first] = kept;
    this.#bytes.copyWithin(0, first, end);
    this.#starts = kept.map((at) => at - first);
  }

  clear(): void {
    this.#bytes = Buffer.alloc(0);
    this.#starts = [0];
    this.#count = 0;
    this.#notes = [];
  }
}

function lineOf(words: readonly string[]): string {
  const quoted = words.slice(0, lineLengthMax).map((word) => {
    const start = word.slice(0, lineLengthMax);
    return /^[!-~]+$/.test(start) ? start : JSON.stringify(start);
  });
  const line = quoted.join(' ');
  return line.length > lineLengthMax ? `${line.slice(0, lineLengthMax)}...` : line;
}

function isOwn({ categories, name, parent }: Command): boolean {
  const isGreeting = (categories & aclCategories.connection) !== 0;
  return isGreeting || ownCommands.has(parent?.name ?? name);
}

/** A test should not depend on the version and the types that the typed client adds to a name. */
function nameOf(sent: string): string {
  return sent.toUpperCase().replace(/(?<=:TYPED):.*/, '');
}
