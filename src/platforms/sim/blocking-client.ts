/** A synchronous client for tests: each call runs the simulation until the reply arrives. */

import { assert } from '../../common/base/assert.ts';
import { latin1 } from '../../common/base/bytes.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { ConnectTo } from '../../common/platform/network.ts';
import type { Platform } from '../../common/platform/platform.ts';
import type { Reply } from '../../common/resp/reply.ts';
import type { RequestWord } from '../../common/resp/request-writer.ts';
import { PipelinedClient } from './pipelined-client.ts';
import type { World } from './world.ts';

const retryMs = 20;
/** Reply timeout in virtual time. */
const timeoutUs = 60_000_000;

export class BlockingClient extends PipelinedClient {
  readonly #world: World;

  private constructor(world: World) {
    super();
    this.#world = world;
  }

  /** Connects to a server, retrying until it is listening. */
  static connect(world: World, platform: Platform, server: ConnectTo): BlockingClient {
    const client = new BlockingClient(world);
    client.#connect(platform, server);
    const isConnected = world.runUntil(() => client.connection !== undefined, timeoutUs);
    assert(isConnected, 'sim client: the server is running');
    return client;
  }

  #connect(platform: Platform, server: ConnectTo): void {
    platform.network.connect(server, this, (result) => {
      if (!(result instanceof Failure)) this.connection = result;
      else platform.clock.after(retryMs, () => this.#connect(platform, server));
    });
  }

  get hasReply(): boolean {
    return this.replies.length > 0;
  }

  /** Waits for the next reply and returns it as a string. An error begins with `-`. */
  next(): string {
    const isThere = this.#world.runUntil(() => this.hasReply, timeoutUs);
    assert(isThere, 'sim client: every request gets a reply');
    return String(this.replies.shift());
  }

  ask(...words: RequestWord[]): string {
    this.send(words);
    return this.next();
  }

  protected override decode(reply: Reply): string {
    return textOf(reply);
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
