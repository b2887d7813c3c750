/**
 * One console user's connections to other nodes.
 *
 * (1) The caller must check that a node belongs to this node's topology before contacting it.
 * (2) A connection is closed after `idleMsMax` without use.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { CommandQueue, type Commands, type RepliedAll } from './command-queue.ts';
import type { ConsoleHost } from './host.ts';
import type { Credentials } from './login.ts';
import { RemoteClient } from './remote-client.ts';

const idleMsMax = 30_000;
/**
 * If this many connections are open, the least recently used idle connection is closed to make room
 * for a new one.
 */
const openMax = 128;
const changing: ReadonlySet<string> = new Set([
  ...['asking', 'client', 'multi', 'readonly', 'readwrite', 'select', 'watch'],
]);

/** The address at which a node accepts clients. */
export interface NodeAddress {
  readonly host: string;
  readonly port: number;
}

interface Remote {
  readonly client: RemoteClient;
  readonly queue: CommandQueue;
  usedMs: number;
}

export class RemoteNodes {
  readonly #host: ConsoleHost;
  readonly #credentials: Credentials;
  readonly #refusal: (words: readonly string[]) => string | undefined;
  readonly #open = new Map<string, Remote>();
  #isWatching = false;

  constructor(
    host: ConsoleHost,
    credentials: Credentials,
    refusal: (words: readonly string[]) => string | undefined,
  ) {
    this.#host = host;
    this.#credentials = credentials;
    this.#refusal = refusal;
  }

  /** Queues commands for a node. Returns false if its queue is full. */
  run(
    endpoint: NodeAddress,
    commands: Commands,
    done: RepliedAll,
    stringBytesMax?: number,
  ): boolean {
    const remote = this.#remote(endpoint);
    remote.usedMs = this.#host.platform.clock.nowMs();
    return remote.queue.run(commands, done, stringBytesMax);
  }

  close(): void {
    for (const { client } of this.#open.values()) client.close();
  }

  #remote({ host, port }: NodeAddress): Remote {
    const name = `${host}:${port}`;
    const known = this.#open.get(name);
    if (known !== undefined) return known;
    const { platform } = this.#host;
    const isTls = this.#host.peersUseTls();
    const client = new RemoteClient({
      platform,
      to: { host, port, isTls },
      credentials: this.#credentials,
      ended: () => {
        if (this.#open.get(name)?.client === client) this.#open.delete(name);
      },
    });
    const queue = new CommandQueue({
      clock: platform.clock,
      commander: client,
      lost: `ERR No reply from ${name}`,
      refusal: this.#refusal,
      undo: (commands) => {
        if (commands.some(([word]) => changing.has(asciiLower(word)))) client.reset();
      },
    });
    const remote = { client, queue, usedMs: 0 };
    this.#makeRoom();
    this.#open.set(name, remote);
    this.#watch();
    return remote;
  }

  #makeRoom(): void {
    if (this.#open.size < openMax) return;
    const idle = [...this.#open].filter(([, { queue }]) => queue.isIdle);
    const [oldest] = idle.sort(([, one], [, other]) => one.usedMs - other.usedMs);
    if (oldest === undefined) return;
    this.#open.delete(oldest[0]);
    oldest[1].client.close();
  }

  #watch(): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    const { clock } = this.#host.platform;
    clock.after(idleMsMax, () => {
      this.#isWatching = false;
      for (const { client, queue, usedMs } of this.#open.values()) {
        if (queue.isIdle && clock.nowMs() - usedMs >= idleMsMax) client.close();
      }
      if (this.#open.size > 0) this.#watch();
    });
  }
}
