/**
 * A connection to one server or Sentinel. Several callers may use it concurrently: requests are
 * sent immediately and replies are matched in order.
 *
 * (1) A lost connection produces an error reply, so callers handle only one kind of failure.
 * (2) Queries about a node's state time out after `answerMsMax`. Other commands have no timeout.
 */
import { Info } from '../../common/replies/info.ts';
import type { Reply } from '../../common/resp/reply.ts';
import { replyText } from '../cli/format.ts';
import type { NodeAddress } from './address.ts';
import { targetOf } from './address.ts';
import { Connection, ConnectionLost } from './connection.ts';
import { type Login, logIn } from './login.ts';

/**
 * This timeout is ample for a healthy node. Without it, the tool would wait indefinitely for a host
 * that drops packets.
 */
const answerMsMax = 5000;
/** The pipeline batch size. The replies to one batch must fit in memory at both ends. */
const requestsAtOnce = 1000;

export class NodeClient {
  readonly #connection: Connection;
  #latest: Promise<unknown> = Promise.resolve();

  private constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Returns the link, or an error message. */
  static async open(
    endpoint: NodeAddress,
    login: Login,
    socketPath?: string,
  ): Promise<NodeClient | string> {
    const { host, port } = endpoint;
    const target = {
      ...targetOf(endpoint, login.tls),
      ...(socketPath !== undefined && { socketPath }),
    };
    const where = socketPath ?? (target.socketPath ? host : `${host}:${port}`);
    let connection: Connection;
    try {
      connection = await Connection.open(target, answerMsMax);
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
      return `Could not connect to Redis at ${where}: ${error.message}`;
    }
    const link = new NodeClient(connection);
    const refusal = await logIn(async (words) => errorOf(await link.askSoon(...words)), login);
    if (refusal === undefined) return link;
    link.close();
    return `Node ${where} replied with error:\n${refusal}`;
  }

  /** The raw connection. After a read from it, the link must not be used. */
  get connection(): Connection {
    return this.#connection;
  }

  ask(...words: readonly (string | number)[]): Promise<Reply> {
    this.#connection.send(words.map(String));
    return this.#next();
  }

  /**
   * Like `ask`, but for a query that the node should answer quickly. If the query times out, the
   * connection is closed; see (2).
   */
  async askSoon(...words: readonly (string | number)[]): Promise<Reply> {
    const limit = setTimeout(() => this.#connection.giveUp(answerMsMax), answerMsMax);
    try {
      return await this.ask(...words);
    } finally {
      clearTimeout(limit);
    }
  }

  /** Pipelines the commands and returns their replies in order. */
  async askAll(commands: readonly (readonly (string | number)[])[]): Promise<Reply[]> {
    const replies: Reply[] = [];
    for (let at = 0; at < commands.length; at += requestsAtOnce) {
      const some = commands.slice(at, at + requestsAtOnce);
      this.#connection.sendAll(some.map((words) => words.map(String)));
      replies.push(...(await Promise.all(some.map(() => this.#next()))));
    }
    return replies;
  }

  close(): void {
    this.#connection.close();
  }

  #next(): Promise<Reply> {
    const reply = this.#latest.then(() => this.#take());
    this.#latest = reply;
    return reply;
  }

  /** Returns the next reply, or an error reply if the connection is lost; see (1). */
  async #take(): Promise<Reply> {
    try {
      return await this.#connection.next();
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
      return { is: 'error', text: error.message };
    }
  }
}

export function errorOf(reply: Reply): string | undefined {
  return reply.is === 'error' ? reply.text : undefined;
}

/** Returns the value of an integer reply, and otherwise 0. */
export function numberOf(reply: Reply): number {
  return reply.is === 'integer' ? Number(reply.value) : 0;
}

/** Returns the strings of an array reply. */
export function textsOf(reply: Reply): string[] {
  return reply.is === 'array' ? reply.items.map((item) => replyText(item) ?? '') : [];
}

/** Parses a reply to INFO or CLUSTER INFO. */
export function infoOf(reply: Reply): Info {
  return new Info(replyText(reply) ?? '');
}

/** Parses an array of alternating names and values. */
export function fieldsOf(reply: Reply): ReadonlyMap<string, string> {
  const texts = textsOf(reply);
  return new Map(texts.flatMap((name, i) => (i % 2 === 0 ? [[name, texts[i + 1]] as const] : [])));
}
