/**
 * Presents a ready client of ioredis to `Calls` as one connection. It takes encoded requests, and
 * emits `reply` for each, in order. When the connection is lost it closes, and is never reused.
 *
 * (1) A cluster has a connection to each node. The loss of one ends only its own calls, for which
 *     `unanswered` is emitted.
 * (2) After READONLY, the primary is elsewhere, although perhaps under the same name. From then on,
 *     and once the server has closed the connection, requests are not sent. A farewell makes
 *     `Calls` take them to a new connection.
 * (3) The connection fails if the next reply takes longer than the timeout, unless its command may
 *     block.
 */
import { EventEmitter } from 'node:events';
import { Cluster, Command, type Redis } from 'ioredis';
import { byteText } from '../../../common/base/byte-text.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import { RequestParser } from '../../../common/resp/request-parser.ts';
import { clearTimeout, setTimeout } from '../../../platforms/node/timers.ts';
import { waitsForKey, waitsForWrites } from '../blocking-commands.ts';
import type { Stream } from '../calls.ts';

type Words = readonly [name: string, ...args: Buffer[]];

/** One command or transaction. */
interface Request {
  readonly mayBlock: boolean;
  /** An error means that the connection was lost. */
  outcome: readonly Reply[] | Error | undefined;
  next: Request | undefined;
}

/** In a cluster, these would concern only the node that happens to get them. */
const nodeCommands =
  /^(?:AUTH|WATCH|MULTI|WAIT(?:AOF)?|KEYS|SCAN|DBSIZE|RANDOMKEY|FLUSH(?:ALL|DB)|SCRIPT|FUNCTION|CONFIG)$/;
const parser = new RequestParser({ maxBulkBytes: Number.POSITIVE_INFINITY });

export class ClientStream extends EventEmitter implements Stream {
  destroyed = false;
  readonly #client: Redis | Cluster;
  readonly #timer: NodeJS.Timeout;
  #first: Request | undefined;
  #last: Request | undefined;
  #state: 'open' | 'leaving' | 'ending' = 'open';

  constructor(client: Redis | Cluster, timeoutMs: number) {
    super();
    this.#client = client;
    this.#timer = setTimeout(() => {
      if (this.#first === undefined || this.#first.mayBlock) return;
      const error = new Error(`The server has not replied for ${timeoutMs} ms`);
      this.#close(Object.assign(error, { code: 'ETIMEDOUT' }));
    }, timeoutMs).unref();
    client.once('end', () => this.#deliver());
  }

  write(bytes: Uint8Array): boolean {
    const client = this.#client;
    if (this.#state === 'open' && !(client instanceof Cluster) && !client.stream.writable)
      this.#state = 'leaving';
    if (this.#state !== 'open') return true;
    const commands = commandsIn(bytes);
    const mayBlock = waitsForKey(commands[0]) || waitsForWrites(commands[0]);
    const request: Request = { mayBlock, outcome: undefined, next: undefined };
    if (this.#last === undefined) {
      this.#first = request;
      this.#timer.refresh();
    } else this.#last.next = request;
    this.#last = request;
    const settle = (outcome: Request['outcome']): void => {
      request.outcome = outcome;
      this.#deliver();
    };
    (commands.length > 1 ? this.#transact(commands) : this.#send(commands[0])).then(settle, settle);
    return true;
  }

  async #send(words: Words): Promise<Reply[]> {
    const refusal = this.#refusalOf(words);
    if (refusal !== undefined) return [refusal];
    const command = commandOf(words);
    this.#client.sendCommand(command);
    return [replyOf(await command.promise.catch((error: Error) => error))];
  }

  /** The first and last commands are MULTI and EXEC. */
  async #transact(commands: readonly Words[]): Promise<Reply[]> {
    const queued = commands.slice(1, -1);
    const refusal = queued.map((words) => this.#refusalOf(words)).find(Boolean);
    if (refusal !== undefined) return commands.map(() => refusal);
    const pipeline = this.#client.pipeline() as ReturnType<Redis['pipeline']> & {
      multi(): unknown;
      sendCommand(command: Command): unknown;
    };
    pipeline.multi();
    for (const words of queued) pipeline.sendCommand(commandOf(words));
    // The first call adds EXEC, and the second sends the commands.
    void pipeline.exec();
    const results = await pipeline.exec().catch((error: Error) => {
      if (!/should belong to the same slot/.test(error.message)) throw error;
    });
    const text = "CROSSSLOT Keys in request don't hash to the same slot";
    return (
      results?.map(([error, value]) => replyOf(error ?? value)) ??
      commands.map(() => ({ is: 'error', text }))
    );
  }

  #refusalOf([name]: Words): Reply | undefined {
    if (!(this.#client instanceof Cluster) || !nodeCommands.test(name)) return undefined;
    const text = `ERR ${name} would reach only one node of the cluster. Use a client library`;
    return { is: 'error', text };
  }

  #deliver(): void {
    for (let first = this.#first; first?.outcome !== undefined; first = this.#first) {
      const { next, outcome } = first;
      this.#first = next;
      if (next === undefined) this.#last = undefined;
      else this.#timer.refresh();
      if (!(outcome instanceof Error)) this.#emitReplies(outcome);
      else if (this.#client instanceof Cluster && this.#state !== 'ending') {
        this.emit('unanswered', outcome);
      } else this.#close(outcome);
    }
    if (this.#first !== undefined || this.destroyed) return;
    if (this.#state === 'leaving') this.emit('reply', { is: 'push', items: [] });
    else if (this.#client.status === 'end') this.#close();
  }

  #emitReplies(replies: readonly Reply[]): void {
    for (const reply of replies) {
      const isDemoted = reply.is === 'error' && reply.text.startsWith('READONLY');
      if (isDemoted && this.#state === 'open') this.#state = 'leaving';
      this.emit('reply', reply);
    }
  }

  #close(error?: Error): void {
    if (this.destroyed) return;
    this.destroy();
    if (error !== undefined) this.emit('error', error);
    this.emit('close');
  }

  /** The library closes only its sending side at first, so earlier replies still arrive. */
  end(): void {
    if (this.#state !== 'ending' && this.#client.status !== 'end') this.#client.disconnect();
    this.#state = 'ending';
  }

  destroy(): void {
    this.destroyed = true;
    this.#first = this.#last = undefined;
    clearTimeout(this.#timer);
    this.end();
  }

  unref(): void {}
}

function commandsIn(data: Uint8Array): Words[] {
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.length);
  const commands: Words[] = [];
  for (let at = 0; at < bytes.length; at = parser.position) {
    const length = parser.next(bytes, at, bytes.length);
    const { bounds } = parser;
    const [name, ...args] = Array.from({ length }, (_, i) =>
      bytes.subarray(bounds[2 * i], bounds[2 * i + 1]),
    );
    commands.push([name.toString().toUpperCase(), ...args]);
  }
  return commands;
}

/** The library would reshape the replies of some commands, such as HGETALL. */
class PlainCommand extends Command {
  override transformReply(reply: Buffer | Buffer[]): Buffer | Buffer[] {
    return reply;
  }

  /** It knows no module's commands, whose first argument is usually the key. */
  override getKeys(): (string | Buffer)[] {
    const keys = super.getKeys();
    return keys.length === 0 && this.name.includes('.')
      ? (this.args.slice(0, 1) as Buffer[])
      : keys;
  }
}

function commandOf([name, ...args]: Words): Command {
  return new PlainCommand(name, args);
}

/** Integers and status replies arrive as strings. An error of the connection is thrown. */
function replyOf(value: unknown): Reply {
  if (Array.isArray(value)) return { is: 'array', items: value.map(replyOf) };
  if (ArrayBuffer.isView(value)) return { is: 'bulk', bytes: value as Uint8Array };
  if (value === null) return { is: 'null' };
  if (typeof value !== 'string') {
    const { message, name } = value as Error;
    // The last redirection or refusal is reported as the library's own error.
    const text =
      name === 'ReplyError' ? message : /Last error: ReplyError: (.*)/.exec(message)?.[1];
    if (text === undefined) throw new Error(message, { cause: value });
    return { is: 'error', text: byteText(text) };
  }
  if (!/^-?\d+$/.test(value)) return { is: 'simple', text: byteText(value) };
  const number = Number(value);
  return { is: 'integer', value: Number.isSafeInteger(number) ? number : BigInt(value) };
}
