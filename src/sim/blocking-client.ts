/** A synchronous client for tests: each call runs the simulation until the reply arrives. */

import { assert } from '../base/assert.ts';
import { latin1 } from '../base/bytes.ts';
import { Failure } from '../platform/failure.ts';
import type { Connection, ConnectionHandler, ConnectTo } from '../platform/network.ts';
import type { Platform } from '../platform/platform.ts';
import type { Reply } from '../resp/reply.ts';
import { ReplyParser } from '../resp/reply-parser.ts';
import { encodeRequests, type RequestWord } from '../resp/request-writer.ts';
import type { World } from './world.ts';

const retryMs = 20;
/** Reply timeout in virtual time. */
const timeoutUs = 60_000_000;

export class BlockingClient implements ConnectionHandler {
  readonly #world: World;
  readonly #parser = new ReplyParser();
  #connection: Connection | undefined;
  readonly #replies: Reply[] = [];
  #isClosed = false;

  private constructor(world: World) {
    this.#world = world;
  }

  /** Connects to a server, retrying until it is listening. */
  static connect(world: World, platform: Platform, server: ConnectTo): BlockingClient {
    const client = new BlockingClient(world);
    client.#connect(platform, server);
    const isConnected = world.runUntil(() => client.#connection !== undefined, timeoutUs);
    assert(isConnected, 'talker: the server is running');
    return client;
  }

  #connect(platform: Platform, server: ConnectTo): void {
    platform.network.connect(server, this, (result) => {
      if (!(result instanceof Failure)) this.#connection = result;
      else platform.clock.after(retryMs, () => this.#connect(platform, server));
    });
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get hasReply(): boolean {
    return this.#replies.length > 0;
  }

  /** Sends the requests in a single write. */
  send(...requests: (readonly RequestWord[])[]): void {
    const bytes = encodeRequests(requests);
    this.#connection?.write(bytes, 0, bytes.length);
  }

  /** Waits for the next reply and returns it as a string. An error begins with `-`. */
  next(): string {
    const isThere = this.#world.runUntil(() => this.#replies.length > 0, timeoutUs);
    assert(isThere, 'talker: every request gets a reply');
    return textOf(this.#replies.shift() as Reply);
  }

  ask(...words: RequestWord[]): string {
    this.send(words);
    return this.next();
  }

  received(bytes: Uint8Array, end: number): void {
    for (let at = 0; at < end; at = this.#parser.position) {
      const reply = this.#parser.next(bytes, at, end);
      if (reply === undefined) break;
      assert(reply.is !== 'broken', 'talker: replies are valid RESP');
      this.#replies.push(reply);
    }
  }

  drained(): void {}

  closed(): void {
    this.#isClosed = true;
  }
}

function textOf(reply: Reply): string {
  switch (reply.is) {
    case 'simple':
      return reply.text;
    case 'error':
      return `-${reply.text}`;
    case 'integer':
      return String(reply.value);
    case 'bulk':
      return latin1(reply.bytes, 0, reply.bytes.length);
    default:
      return reply.is;
  }
}
