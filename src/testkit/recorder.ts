/**
 * Records the commands that clients send to a server, for tests to inspect.
 *
 * (1) Handshake and discovery commands of client libraries are left out, as are commands from other
 *     nodes and from scripts.
 * (2) Only the latest commands are kept: at most `commandsMax` commands, with at most `lengthMax`
 *     characters in total.
 */
import { unicodeText } from '../base/byte-text.ts';
import { aclCategories, type Command } from '../engine/command.ts';
import type { Session } from '../engine/session.ts';
import type { Shown } from '../engine/stats/monitor.ts';

const commandsMax = 10_000;
const lengthMax = 16 * 1024 * 1024;
/** Longer arguments are truncated. */
const argumentBytesMax = 64 * 1024;
/** `log` shows at most this many commands, and at most this many notes (see `note`). */
const loggedMax = 50;
const lineLengthMax = 160;
const ownCommands: ReadonlySet<string> = new Set(['info', 'command', 'cluster', 'sentinel']);

export class Recorder {
  #commands: (readonly string[])[] = [];
  #length = 0;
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
    return this.#commands.slice(-commandsMax).map((words) => [...words]);
  }

  readonly take = ({ args, command, session }: Shown): void => {
    if (isOwn(command) || !this.#knows(session)) return;
    const words: string[] = [];
    for (let i = 0; i < args.count; i++) {
      words.push(unicodeText(args.shown(i, argumentBytesMax)));
      this.#length += words[i].length;
    }
    words[0] = words[0].toUpperCase();
    this.#commands.push(words);
    if (this.#commands.length > 2 * commandsMax || this.#length > lengthMax) this.#forgetOld();
    this.#count++;
    this.listener?.(words[0], session);
  };

  /** Records a note about a fault or a change of the clock. `log` shows it among the commands. */
  note(text: string): void {
    this.#notes.push({ afterCommands: this.#count, text });
    if (this.#notes.length > loggedMax) this.#notes.shift();
  }

  /** The latest commands and notes in order, one per line. */
  get log(): string {
    const commands = this.#commands.slice(-loggedMax);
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
    const kept: (readonly string[])[] = [];
    this.#length = 0;
    for (const words of this.#commands.slice(-commandsMax).reverse()) {
      this.#length += words.reduce((sum, { length }) => sum + length, 0);
      if (this.#length > lengthMax / 2 && kept.length > 0) break;
      kept.push(words);
    }
    this.#commands = kept.reverse();
  }

  clear(): void {
    this.#commands = [];
    this.#length = 0;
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
