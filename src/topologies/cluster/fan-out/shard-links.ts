/**
 * The connections on which this node sends commands to other shards. There is one connection per
 * node, opened on first use. It goes to the client port, because the cluster bus has no
 * authentication and a large reply on the bus would delay heartbeats.
 *
 * (1) Each command is preceded by the internal command SHARDSCOPE, which tells the receiving node
 *     to run the command on its own keys only.
 * (2) A new connection first sends SHARDSCOPE alone. Commands are sent only after the receiving
 *     node has accepted that SHARDSCOPE. A node that refused SHARDSCOPE would treat the next
 *     command as coming from a normal client, and would send that command to all shards again.
 */

import { Link, type Words } from '../../../common/link/link.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import type { Config } from '../../../database/engine/config/config.ts';
import type { ClusterNode } from '../node.ts';
import { migrationLogin } from '../slot-migration/login.ts';
import { encodePlain } from './plain-data.ts';
import type { ShardRequest } from './shard.ts';

export interface LinkHost {
  readonly config: Config;
  readonly platform: Platform;
  event(work: () => void): void;
}

export const protocolVersion = 1;
export const resultBytesMax = 256 * 1024 * 1024;

type Answered = (reply: Reply) => void;

export interface Message {
  readonly request: ShardRequest;
  readonly words: Words;
  /** If true, the command is sent again when an open link turns out to be broken. */
  readonly isIdempotent: boolean;
}

/** The way to the other nodes. */
export interface NodeLinks {
  /** Calls `answered` once. Any failure becomes an error reply that names the node. */
  send(node: ClusterNode, message: Message, answered: Answered): void;
  /** Names the node in messages. */
  addressOf(node: ClusterNode): string;
}

interface ShardLink {
  readonly link: Link;
  /**
   * The commands that are waiting for the node to accept SHARDSCOPE, or undefined once the node has
   * replied. See (2).
   */
  waiting: ((refusal: Reply | undefined) => void)[] | undefined;
}

export class ShardLinks implements NodeLinks {
  readonly #host: LinkHost;
  /** The links, keyed by `host:port`. */
  readonly #links = new Map<string, ShardLink>();

  constructor(host: LinkHost) {
    this.#host = host;
  }

  send(node: ClusterNode, message: Message, answered: Answered): void {
    const { isIdempotent, request, words } = message;
    const address = this.addressOf(node);
    const shard = this.#links.get(address) ?? this.#open(address, this.#endpointOf(node));
    const wasOpen = shard.waiting === undefined;
    const { config, platform } = this.#host;
    // If the link fails after `lateUs`, it has probably timed out, and a retry would time out too.
    const lateUs =
      platform.clock.monotonicUs() + (1000 * config.integer('cluster-node-timeout')) / 2;
    const replied = (reply: Reply | undefined): void => {
      const mayRepeat = wasOpen && isIdempotent && platform.clock.monotonicUs() < lateUs;
      if (reply !== undefined || !mayRepeat) {
        answered(reply ?? unreachable(address));
        return;
      }
      // The other host may have restarted while the link was idle. Retry once on a new link.
      if (this.#links.get(address) === shard) this.#links.delete(address);
      this.send(node, { ...message, isIdempotent: false }, answered);
    };
    const send = (refusal: Reply | undefined): void => {
      if (refusal !== undefined) {
        answered(refusal);
        return;
      }
      shard.link.batchWrites(() => {
        shard.link.send(['SHARDSCOPE', protocolVersion, encodePlain(request)]);
        shard.link.send(words, replied);
      });
    };
    if (shard.waiting === undefined) send(undefined);
    else shard.waiting.push(send);
  }

  addressOf(node: ClusterNode): string {
    const { host, port } = this.#endpointOf(node);
    return `${host}:${port}`;
  }

  /**
   * Returns the host and port to connect to. This node also connects to itself, but the host in its
   * own address is an empty string until another node has connected to it. An empty host is
   * therefore replaced by the loopback address.
   */
  #endpointOf({ address }: ClusterNode): { host: string; port: number; isTls: boolean } {
    const isTls = this.#host.config.bool('tls-cluster') && address.tlsPort !== 0;
    return { host: address.host || '127.0.0.1', port: address[isTls ? 'tlsPort' : 'port'], isTls };
  }

  #open(address: string, to: { host: string; port: number; isTls: boolean }): ShardLink {
    const { config, platform } = this.#host;
    const timeoutMs = config.integer('cluster-node-timeout');
    const forget = (): void => {
      if (this.#links.get(address) === shard) this.#links.delete(address);
    };
    const link = new Link({
      platform,
      to,
      listener: { lost: forget },
      ...migrationLogin(config),
      connectMsMax: timeoutMs,
      replyMsMax: timeoutMs,
      replyBytesMax: resultBytesMax + 1024,
      event: (work) => this.#host.event(work),
    });
    const shard: ShardLink = { link, waiting: [] };
    this.#links.set(address, shard);
    link.open();
    link.send(['SHARDSCOPE', protocolVersion], (reply) => {
      const refusal = refusalOf(address, reply);
      const { waiting = [] } = shard;
      shard.waiting = undefined;
      if (refusal !== undefined) {
        forget();
        // A link must not be closed from within one of its callbacks.
        platform.clock.soon(() => link.close());
      }
      for (const send of waiting) send(refusal);
    });
    return shard;
  }
}

function refusalOf(address: string, reply: Reply | undefined): Reply | undefined {
  if (reply === undefined) return unreachable(address);
  if (reply.is !== 'error') return undefined;
  const isLogin = /^(NOAUTH|NOPERM)|unauthenticated/.test(reply.text);
  const advice = isLogin ? ', set masteruser and masterauth' : '';
  return { is: 'error', text: `ERR Shard ${address} refused this node${advice}: ${reply.text}` };
}

function unreachable(address: string): Reply {
  return { is: 'error', text: `CLUSTERDOWN Shard ${address} is unreachable` };
}
