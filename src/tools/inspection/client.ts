/**
 * A connection for `starling doctor` and `starling compare`. Replies have the console's form, so
 * that the console's model can read them.
 *
 * (1) A lost connection and a timeout throw an Error. Error replies are returned.
 * (2) The caller must wait for one call to finish before it makes the next.
 */
import { errorOf, type Reply } from '../../replies/reply.ts';
import type { Reply as WireReply } from '../../resp/reply.ts';
import { exactVariable } from '../cli/exact-words.ts';
import { Connection, ConnectionLost } from '../client/connection.ts';
import type { Login } from '../client/login.ts';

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
    const colon = address.lastIndexOf(':');
    const host = address.slice(0, colon).replace(/^\[|\]$/g, '');
    const port = Number(address.slice(colon + 1));
    const target = { host, port, socketPath: undefined, ...(login.tls && { tls: login.tls }) };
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

  /** A Sentinel may need the servers' password, its own, or none. */
  async #logIn({ password, user }: Login): Promise<void> {
    const sentinelPassword = exactVariable('STARLING_SENTINEL_AUTH');
    const attempts = [
      ...(user ? [['AUTH', user, password ?? '']] : password ? [['AUTH', password]] : []),
      ['INFO', 'server'],
      ...(sentinelPassword ? [['AUTH', sentinelPassword]] : []),
    ];
    let first: string | undefined;
    for (const attempt of attempts) {
      const error = errorOf((await this.ask([attempt]))[0]);
      if (error === undefined) return;
      // The error for an unknown command quotes its arguments.
      first ??= error.replace(/, with args.*/s, '');
      // The server closes the connection after these.
      if (/^DENIED|max number of clients/.test(error)) break;
    }
    this.#refusal = { error: String(first).split('. ')[0] };
  }
}

function rethrow(error: unknown): never {
  throw error instanceof ConnectionLost ? new Error(error.message) : error;
}

/** Converts a RESP2 reply. */
function converted(reply: WireReply): Reply {
  switch (reply.is) {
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
