/**
 * Queues the requests that the console's web page makes to one node. Each request is a list of
 * commands.
 *
 * (1) Requests and their commands run sequentially. Each command waits for the previous reply, so
 *     other clients are served in between.
 * (2) If a request changes the connection's state (SELECT, MULTI), that state is reset when the
 *     request ends.
 * (3) If a request starts with a SELECT that fails, its other commands are not sent, because they
 *     would run in database 0.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import type { Clock } from '../../../common/platform/clock.ts';
import type { Commander } from './exchange.ts';
import type { Json } from './json.ts';

/** The maximum queue length. */
const requestsMax = 32;
/** The limit on the total size of a request's replies. */
const replyBytesMax = 2 * 1024 * 1024;
const notRun = { error: 'ERR The command was not run because SELECT failed' };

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
  run(commands: Commands, done: RepliedAll): boolean {
    if (this.#requests.length >= requestsMax) return false;
    this.#requests.push({ commands, done });
    if (this.#requests.length === 1) this.#begin();
    return true;
  }

  #begin(): void {
    if (this.#requests.length === 0) return;
    const [{ commands, done }] = this.#requests;
    const replies: Json[] = [];
    let leftBytes = replyBytesMax;
    const next = (): void => {
      if (replies.length === commands.length) {
        this.#requests.shift();
        this.#options.undo(commands);
        done(replies);
        this.#begin();
        return;
      }
      this.#send(commands[replies.length], leftBytes, (reply, keptBytes) => {
        leftBytes -= keptBytes;
        replies.push(reply === undefined ? { error: this.#options.lost } : reply);
        if (replies.length === 1 && isFailedSelect(commands[0], reply)) {
          while (replies.length < commands.length) replies.push(notRun);
        }
        next();
      });
    };
    next();
  }

  #send(
    words: readonly string[],
    bytesMax: number,
    replied: (reply: Json | undefined, keptBytes: number) => void,
  ): void {
    const { clock, commander, refusal } = this.#options;
    const error = refusal(words);
    if (error === undefined) commander.send(words, bytesMax, replied);
    else clock.soon(() => replied({ error }, 0));
  }
}

function isFailedSelect([name]: readonly string[], reply: Json | undefined): boolean {
  const isError = typeof reply === 'object' && reply !== null && 'error' in reply;
  return isError && asciiLower(name) === 'select';
}
