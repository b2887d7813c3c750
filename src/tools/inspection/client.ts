/**
 * A connection for `starling doctor` and `starling compare`. Replies have the console's form, so
 * that the console's model can read them.
 *
 * (1) A lost connection and a timeout throw an Error. Error replies are returned.
 * (2) The caller must wait for one call to finish before it makes the next.
 */

import { errorOf, type Reply } from '../../common/replies/reply.ts';
import type { Reply as WireReply } from '../../common/resp/reply.ts';
import { addressFrom, targetOf } from '../client/address.ts';
import { Connection, ConnectionLost } from '../client/connection.ts';
import type { Login } from '../client/login.ts';
import { logIn } from '../client/login.ts';

export type Words = readonly string[];

const connectMsMax = 5000;

export class Client {
  readonly connection: Connection;
  readonly #silenceMsMax: number;
  /** Set if the login failed. It is then the reply to every command. */
  #refusal: Reply | undefined;

  private constructor(connection: Connection, silenceMsMax: number) {
    this.connection = connection;
    this.#silenceMsMax = silenceMsMax;
  }

  static async open(address: string, login: Login, silenceMsMax: number): Promise<Client> {
    const target = targetOf(addressFrom(address), login.tls);
    const connection = await Connection.open(target, connectMsMax).catch(rethrow);
    const client = new Client(connection, silenceMsMax);
    await client.#logIn(login);
    return client;
  }

  async ask(commands: readonly Words[]): Promise<Reply[]> {
    const refusal = this.#refusal;
    if (refusal !== undefined) return commands.map(() => refusal);
    this.connection.sendAll(commands);
    const replies: Reply[] = [];
    while (replies.length < commands.length) {
      const queued = this.connection.take();
      replies.push(queued === undefined ? await this.next() : converted(queued));
    }
    return replies;
  }

  /** Waits for a reply or a Pub/Sub message. */
  async next(): Promise<Reply> {
    const timer = setTimeout(() => this.connection.giveUp(this.#silenceMsMax), this.#silenceMsMax);
    try {
      return converted(await this.connection.next().catch(rethrow));
    } finally {
      clearTimeout(timer);
    }
  }

  async #logIn(login: Login): Promise<void> {
    const attempt = async (words: Words) => errorOf((await this.ask([words]))[0]);
    const error = await logIn(attempt, { ...login, isOptional: true });
    if (error !== undefined) this.#refusal = { error: error.split('. ')[0] };
  }
}

function rethrow(error: unknown): never {
  throw error instanceof ConnectionLost ? new Error(error.message) : error;
}

/** Converts a RESP2 reply, or INFO in RESP3. */
function converted(reply: WireReply): Reply {
  switch (reply.is) {
    case 'verbatim':
    case 'bulk': {
      const { buffer, byteOffset, length } = reply.bytes;
      return Buffer.from(buffer, byteOffset, length).toString('latin1');
    }
    case 'simple':
      return reply.text;
    case 'error':
      return { error: reply.text };
    case 'integer':
      return typeof reply.value === 'number' ? reply.value : String(reply.value);
    case 'array':
      return reply.items.map(converted);
    default:
      return null;
  }
}
