/**
 * MONITOR: sends a line for every executed command to the monitoring sessions.
 *
 *   +1700000000.123000 [0 127.0.0.1:50000] "set" "key" "value"
 *    time of the event  database and client  the request, quoted, with secrets redacted
 *
 * (1) A command is shown once, after it has run and replied. A transaction's commands appear
 *     between MULTI and EXEC, and a blocking command appears when it first blocks.
 * (2) Commands flagged `admin` or `skip_monitor` are not shown.
 * (3) Requests of several MiB are truncated.
 * (4) If a monitoring session runs a transaction itself, its lines are deferred until the
 *     transaction ends, so that they do not become part of the EXEC reply.
 */
import { writeLatin1 } from '../../../common/base/bytes.ts';
import type { Args } from '../args.ts';
import { type Command, commandFlags } from '../command.ts';
import { quote } from '../config/split-args.ts';
import type { Session } from '../session.ts';

/**
 * A line must fit in a JavaScript string, so long arguments and long argument lists are truncated.
 */
const shownBytesMax = 1024 * 1024;
const lineLengthMax = 4 * 1024 * 1024;

/** Allocating an array for each line would take longer than encoding it. */
const lineBytes = new Uint8Array(4096);

const neverShown = commandFlags.admin | commandFlags.noMonitor;

/** A command that ran. */
export interface Shown {
  readonly session: Session;
  readonly database: number;
  readonly command: Command;
  readonly args: Args;
  /** Unix milliseconds. */
  readonly nowMs: number;
  /** The session that is still executing a command, such as EXEC. Its reply might be incomplete. */
  readonly running: Session | undefined;
}

export type Observer = (shown: Shown) => void;

export class Monitors {
  readonly #sessions = new Set<Session>();
  #late: { readonly session: Session; readonly line: Uint8Array }[] = [];
  /** In-process callbacks that receive the same commands as the monitoring sessions. */
  readonly #observers = new Set<Observer>();
  /**
   * The number of monitors and observers. Every command reads this number, so it is a plain field,
   * which is cheaper to read than a getter.
   */
  count = 0;

  add(session: Session): void {
    session.isMonitor = true;
    this.#sessions.add(session);
    this.#countAll();
  }

  forget(session: Session): void {
    if (!session.isMonitor) return;
    session.isMonitor = false;
    this.#sessions.delete(session);
    this.#countAll();
  }

  addObserver(observer: Observer): void {
    this.#observers.add(observer);
    this.#countAll();
  }

  removeObserver(observer: Observer): void {
    this.#observers.delete(observer);
    this.#countAll();
  }

  #countAll(): void {
    this.count = this.#sessions.size + this.#observers.size;
  }

  /**
   * `isForced` shows a command regardless of its flags. EVAL and FCALL use it to appear before the
   * commands that their scripts call.
   */
  show(shown: Shown, isForced = false): void {
    if (!isForced && (shown.command.flags & neverShown) !== 0) return;
    for (const observer of this.#observers) observer(shown);
    if (this.#sessions.size === 0) return;
    // The reply is encoded once for all monitors.
    const text = `+${lineOf(shown).replace(/[\r\n]/g, ' ')}\r\n`;
    const line = text.length > lineBytes.length ? new Uint8Array(text.length) : lineBytes;
    const end = writeLatin1(text, line, 0);
    for (const session of this.#sessions) {
      if (session === shown.running) this.#late.push({ session, line: line.slice(0, end) });
      else send(session, line, end);
    }
  }

  /** Sends the lines deferred by (4). */
  commandEnds(): void {
    if (this.#late.length === 0) return;
    const late = this.#late;
    this.#late = [];
    for (const { session, line } of late) send(session, line, line.length);
  }
}

function lineOf({ args, database, nowMs, session }: Shown): string {
  const seconds = Math.floor(nowMs / 1000);
  const micros = String((nowMs % 1000) * 1000).padStart(6, '0');
  const { carrier } = session;
  const origin = carrier.isUnixSocket
    ? `unix:${carrier.remoteAddress.slice(0, -':0'.length)}`
    : carrier.remoteAddress;
  let line = `${seconds}.${micros} [${database} ${origin}]`;
  for (let i = 0; i < args.count; i++) {
    if (line.length > lineLengthMax) return `${line} "... (${args.count - i} more arguments)"`;
    line += ` ${quote(args.shown(i, shownBytesMax))}`;
  }
  return line;
}

function send(session: Session, line: Uint8Array, end: number): void {
  if (session.isClosing || session.isMuted) return;
  session.reply.raw(line, 0, end);
  session.carrier.wake();
}
