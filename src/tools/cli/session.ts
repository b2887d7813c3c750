/**
 * A CLI session: the current connection and the state that the server holds for it.
 *
 *          open, AUTH, SELECT, HELLO               lost
 *   none ────────────────────────────▶ connected ──────▶ none
 *                                       ▲     │ `connect` typed, redirected
 *                                       └─────┘
 *
 * The *wanted* database is the one to select after reconnecting. The *current* database is the one
 * that is selected on this connection. RESP3 pushes are normally printed or dropped. While
 * SUBSCRIBE awaits its confirmations, which are themselves pushes, pushes are handled *in-band*:
 * they are returned like ordinary replies.
 *
 * (1) If AUTH, SELECT or HELLO fails while connecting, the session stays connected. The user's
 *     command is still sent, and any error that it returns is shown.
 * (2) If the connection is lost, the next command reports the loss, because an open transaction may
 *     have been lost with the connection.
 * (3) `subscribed` and `inMulti` describe the connection, so they are reset when it is closed.
 */

import type { Reply } from '../../common/resp/reply.ts';
import { Connection, ConnectionLost } from '../client/connection.ts';
import { authCommand } from '../client/login.ts';
import { Debugging } from './debugging.ts';
import { formatReply, replyText } from './format.ts';
import type { CommandHelp } from './help.ts';
import type { Options } from './options.ts';
import { Exit, print, printError } from './output.ts';

export type PushHandling = 'drop' | 'print' | 'in-band';

export class Session {
  readonly options: Options;
  readonly debugging: Debugging;
  connection: Connection | undefined;
  host: string;
  port: number;
  interactive = false;
  wantedDatabase: number;
  currentDatabase = 0;
  databaseBeforeMulti = 0;
  inMulti = false;
  subscribed = false;
  monitoring = false;
  resp3 = false;
  pushes: PushHandling = 'drop';
  /** SHUTDOWN was sent, so losing the connection means success. */
  shutdownSent = false;
  /** The kind of redirection in the last reply (MOVED or ASK), or `no` if there was none. */
  redirected: 'no' | 'moved' | 'ask' = 'no';
  /** The command help, which is loaded on first use. */
  help: CommandHelp | undefined;
  #interrupted = false;

  constructor(options: Options) {
    this.options = options;
    this.debugging = new Debugging(options);
    this.host = options.host;
    this.port = options.port;
    this.wantedDatabase = options.database;
  }

  /** The prompt string. */
  get prompt(): string {
    if (this.debugging.isOn && this.connection !== undefined) return 'lua debugger> ';
    if (this.connection === undefined) return 'not connected> ';
    const database = this.currentDatabase === 0 ? '' : `[${this.currentDatabase}]`;
    const transaction = this.inMulti ? '(TX)' : '';
    const subscribed = this.subscribed ? '(subscribed mode)' : '';
    return `${this.#where('redis ')}${database}${transaction}${subscribed}> `;
  }

  /** Connects if necessary. Returns false on failure, which is reported unless `quiet`. */
  async connect(how: { readonly force?: boolean; readonly quiet?: boolean }): Promise<boolean> {
    let welcome = true;
    if (this.connection === undefined || how.force === true) {
      this.disconnect();
      if (!(await this.#open(how.quiet === true))) return false;
      welcome = await this.#introduce();
    }
    if (welcome && this.options.showPushes) this.pushes = 'print';
    return welcome;
  }

  disconnect(): void {
    this.connection?.close();
    this.connection = undefined;
    this.currentDatabase = 0;
    this.inMulti = false;
    this.subscribed = false;
    this.monitoring = false;
    this.resp3 = false;
    this.pushes = 'drop';
  }

  /**
   * Handles Ctrl-C by closing the connection to end MONITOR or a subscription. Returns false if
   * neither is active.
   */
  interrupt(): boolean {
    if (!this.monitoring && !this.subscribed) return false;
    this.#interrupted = true;
    this.connection?.close();
    return true;
  }

  /** Returns true if Ctrl-C was pressed since the last call. */
  takeInterrupt(): boolean {
    const interrupted = this.#interrupted;
    this.#interrupted = false;
    return interrupted;
  }

  /** Returns the next reply, handling pushes according to `pushes`. Throws `ConnectionLost`. */
  async nextReply(): Promise<Reply> {
    if (this.connection === undefined) throw new ConnectionLost('Not connected', false);
    for (;;) {
      const reply = await this.connection.next();
      if (reply.is !== 'push' || this.pushes === 'in-band') return reply;
      if (this.pushes === 'print') print(this.#formatPush(reply));
    }
  }

  /**
   * Sends a command that the CLI itself needs, such as AUTH, and returns the reply without printing
   * it. Throws `ConnectionLost`.
   */
  async command(...words: readonly string[]): Promise<Reply> {
    this.connection?.send(words);
    return this.nextReply();
  }

  /** Like `command`, but a lost connection is reported and ends the program. */
  async query(...words: readonly string[]): Promise<Reply> {
    try {
      return await this.command(...words);
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
      printError('\nI/O error');
      throw new Exit(1);
    }
  }

  /** Selects the wanted database. Returns false on failure. */
  async select(): Promise<boolean> {
    if (this.wantedDatabase === this.currentDatabase) return true;
    const reply = await this.command('SELECT', String(this.wantedDatabase));
    if (reply.is === 'error') {
      printError(`SELECT ${this.wantedDatabase} failed: ${reply.text}`);
      return false;
    }
    this.currentDatabase = this.wantedDatabase;
    return true;
  }

  async #open(quiet: boolean): Promise<boolean> {
    const { tls } = this.options;
    const socketPath = this.#usesSocket() ? this.options.socketPath : undefined;
    try {
      this.connection = await Connection.open({
        host: this.host,
        port: this.port,
        socketPath,
        tls,
      });
      return true;
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
      if (!quiet) printError(`Could not connect to Redis at ${this.#where('')}: ${error.message}`);
      return false;
    }
  }

  async #introduce(): Promise<boolean> {
    try {
      return (
        (await this.#authenticate()) && (await this.select()) && (await this.#switchProtocol())
      );
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
      printError('\nI/O error');
      this.connection = undefined;
      return false;
    }
  }

  async #authenticate(): Promise<boolean> {
    const auth = authCommand(this.options);
    if (auth === undefined) return true;
    const reply = await this.command(...auth);
    if (reply.is === 'error') printError(`AUTH failed: ${reply.text}`);
    return reply.is !== 'error';
  }

  async #switchProtocol(): Promise<boolean> {
    const { protocol, forceResp2 } = this.options;
    if (protocol === undefined || forceResp2) return true;
    const reply = await this.command('HELLO', '3');
    if (reply.is === 'error') {
      printError(`HELLO 3 failed: ${reply.text}`);
      return protocol === 'preferred';
    }
    this.resp3 = true;
    return true;
  }

  #formatPush(reply: Extract<Reply, { readonly is: 'array' | 'set' | 'push' }>): string {
    const keys = reply.items[1];
    const isInvalidation =
      reply.items.length === 2 &&
      keys.is === 'array' &&
      replyText(reply.items[0])?.startsWith('invalidate') === true;
    if (this.options.output !== 'standard' || !isInvalidation) {
      return formatReply(reply, this.options.output, this.options);
    }
    return `-> invalidate: ${keys.items.map((key) => `'${replyText(key)}'`).join(', ')}\n`;
  }

  #usesSocket(): boolean {
    const elsewhere = this.options.followRedirects && this.redirected !== 'no';
    return this.options.socketPath !== undefined && !elsewhere;
  }

  #where(socketPrefix: string): string {
    if (this.#usesSocket()) return `${socketPrefix}${this.options.socketPath}`;
    const isPrompt = socketPrefix !== '';
    const host = isPrompt && this.host.includes(':') ? `[${this.host}]` : this.host;
    return `${host}:${this.port}`;
  }
}
