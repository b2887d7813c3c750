/**
 * Queues the requests that the console's web page makes to one node. Each request is a list of
 * commands.
 *
 * (1) Requests and their commands run sequentially. Each command waits for the previous reply, so
 *     other clients are served in between.
 * (2) If a request changes the connection's state (SELECT, MULTI), that state is reset when the
 *     request ends.
 * (3) If a request starts with a SELECT that fails, its other commands are not sent, because they
 *     would run in database 0. The same holds after a MULTI that fails, and after a command of a
 *     transaction that is refused here, which the server therefore does not abort.
 */
import { asciiUpper } from '../../../common/base/ascii.ts';
import type { Clock } from '../../../common/platform/clock.ts';
import type { Commander, Replied } from './exchange.ts';
import { fieldOf, type Json } from './json.ts';

/** The maximum queue length. */
const requestsMax = 32;
/** The limit on the total size of a request's replies. */
const replyBytesMax = 2 * 1024 * 1024;

const nameLengthMax = 64;

export type Commands = readonly (readonly string[])[];
export type RepliedAll = (replies: readonly Json[]) => void;

export interface QueueOptions {
  readonly clock: Clock;
  readonly commander: Pick<Commander, 'send'>;
  /** Returns an error if the command must not be sent. */
  readonly refusal: (words: readonly string[]) => string | undefined;
  /** The error reported if the connection closes before the reply. */
  readonly lost: string;
  /** Resets the connection state that these commands may have changed. */
  readonly undo: (commands: Commands) => void;
}

interface Request {
  readonly commands: Commands;
  readonly done: RepliedAll;
  readonly stringBytesMax: number | undefined;
}

export class CommandQueue {
  readonly #options: QueueOptions;
  readonly #requests: Request[] = [];

  constructor(options: QueueOptions) {
    this.#options = options;
  }

  get isIdle(): boolean {
    return this.#requests.length === 0;
  }

  /** Queues a request. Returns false if the queue is full. */
  run(commands: Commands, done: RepliedAll, stringBytesMax?: number): boolean {
    if (this.#requests.length >= requestsMax) return false;
    this.#requests.push({ commands, done, stringBytesMax });
    if (this.#requests.length === 1) this.#begin();
    return true;
  }

  #begin(): void {
    if (this.#requests.length === 0) return;
    const [{ commands, done, stringBytesMax }] = this.#requests;
    const replies: Json[] = [];
    let leftBytes = replyBytesMax;
    let isInTransaction = false;
    const next = (): void => {
      if (replies.length === commands.length) {
        this.#requests.shift();
        this.#options.undo(commands);
        done(replies);
        this.#begin();
        return;
      }
      const words = commands[replies.length];
      const name = asciiUpper(words[0].slice(0, nameLengthMax));
      const refusal = this.#options.refusal(words);
      const isNeeded =
        name === 'MULTI' ||
        (name === 'SELECT' && replies.length === 0) ||
        (isInTransaction && refusal !== undefined);
      if (['MULTI', 'EXEC', 'DISCARD'].includes(name)) isInTransaction = name === 'MULTI';
      const replied: Replied = (reply = { error: this.#options.lost }, keptBytes) => {
        leftBytes -= keptBytes;
        replies.push(reply);
        if (isNeeded && fieldOf(reply, 'error') !== undefined) {
          const error = `ERR The command was not run because ${name} failed`;
          while (replies.length < commands.length) replies.push({ error });
        }
        next();
      };
      const { clock, commander } = this.#options;
      if (refusal !== undefined) clock.soon(() => replied({ error: refusal }, 0));
      else commander.send(words, { bytesMax: leftBytes, stringBytesMax }, replied);
    };
    next();
  }
}
