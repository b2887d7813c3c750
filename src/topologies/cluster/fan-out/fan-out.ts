/**
 * Runs a session's query over all shards. If the session is a normal client, this node coordinates
 * the query: it collects a partial result (a part) from each shard and merges the parts.
 *
 * If the session has sent the internal command SHARDSCOPE, the client is another node that is
 * coordinating the query. This node then replies only with the encoded result of its own shard.
 */

import type { Reply } from '../../../common/resp/reply.ts';
import { keyRightsOf } from '../../../database/engine/acl/key-rights.ts';
import { access } from '../../../database/engine/acl/selector.ts';
import { joinRequest } from '../../../database/engine/args.ts';
import type { Context } from '../../../database/engine/context.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import { replyError } from '../../../database/engine/execute.ts';
import type { FanOutQuery } from '../../../database/engine/fan-out.ts';
import { gateBits } from '../../../database/engine/gates/gates.ts';
import { resultMeter } from '../../../database/engine/large-requests/heap-guard.ts';
import { fail, ReplyError } from '../../../database/engine/reply-error.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { Shards } from '../../../database/engine/shards.ts';
import type { ClusterView } from '../cluster-view.ts';
import { Coordinator, type Outcome } from './coordinator.ts';
import { decodeRequest, decodeResult } from './messages.ts';
import { encodePlain, type Meter } from './plain-data.ts';
import { answerShard, type InvokedQuery, type ShardRequest, type ShardResult } from './shard.ts';
import {
  type LinkHost,
  type NodeLinks,
  protocolVersion,
  resultBytesMax,
  ShardLinks,
} from './shard-links.ts';
import { ClusterShards } from './shards.ts';

type FanOutEngine = Pick<Engine, 'acl' | 'config' | 'gates' | 'keyspace'>;

/** Up to this length, a string takes less of the heap than a `Uint8Array`. */
const textWordBytesMax = 128;
const needsAllKeys = 'NOPERM SHARDSCOPE requires read access to all keys';

interface FanOutHost extends LinkHost {
  readonly engine: FanOutEngine;
}

/** What differs in a cluster of Raft groups, whose shards have their own authentication. */
export interface GroupPeers extends NodeLinks {
  /** True if the session has authenticated as a shard. */
  isShard(session: Session): boolean;
  /** Returns an error if this node must not compute its own part now. */
  ownRefusal(): string | undefined;
  /** Called when the running command begins to change state on other connections. */
  changing(): void;
}

export class FanOut {
  readonly shards: Shards;
  readonly #host: FanOutHost;
  readonly #node: { readonly cluster: ClusterView; readonly engine: FanOutEngine };
  readonly #links: NodeLinks;
  readonly #peers: GroupPeers | undefined;
  /**
   * The sessions of other nodes, each with the SHARDSCOPE request that applies to its next query.
   */
  readonly #requests = new WeakMap<Session, ShardRequest | undefined>();

  constructor(host: FanOutHost, cluster: ClusterView, peers?: GroupPeers) {
    this.#host = host;
    this.#node = { cluster, engine: host.engine };
    this.#links = peers ?? new ShardLinks(host);
    this.#peers = peers;
    const isShard = (session: Session) => peers?.isShard(session) ?? this.#requests.has(session);
    const changing = () => peers?.changing();
    this.shards = new ClusterShards({ cluster, host, isShard, changing, links: this.#links });
  }

  /** SHARDSCOPE version [request] */
  setScope({ args, reply, session }: Context): void {
    if (this.#peers?.isShard(session) === false) {
      fail('NOPERM Only another shard may run this command');
    }
    if (this.#requests.has(session)) this.#requests.set(session, undefined);
    if (args.count > 3 || !args.is(1, String(protocolVersion))) {
      fail('ERR unsupported version of SHARDSCOPE');
    }
    // Require read access to all keys. Otherwise the results would silently omit unreadable keys.
    if (session.user?.selectors.some((one) => one.hasFullAccess(access.read)) === false) {
      fail(needsAllKeys);
    }
    const request = args.count === 3 ? decodeRequest(args.copy(2)) : undefined;
    if (args.count === 3 && request === undefined) fail('ERR invalid shard request');
    this.#requests.set(session, request);
    if (request !== undefined && request.database < this.#host.engine.keyspace.databases.length) {
      session.database = request.database;
    }
    reply.ok();
  }

  run<Part>(ctx: Context, query: FanOutQuery<Part>): void {
    const { reply, session } = ctx;
    const role = this.shards.roleOf(session);
    const invoked = { invocation: ctx, query };
    if (role === 'shard') {
      const request = this.#requests.get(session) ?? fail('ERR invalid shard request');
      // `setScope` does not know the command, which the same selector must allow.
      const rights = keyRightsOf(session.user, ctx, request.database);
      if (rights?.allowsAll(access.read) === false) fail(needsAllKeys);
      const bytes = encodePlain(answerShard(this.#node, request, invoked));
      if (bytes.length > resultBytesMax) fail('ERR The result of one shard exceeds 256 MB');
      reply.bulk(bytes, 0, bytes.length);
    } else if (role === 'alone') {
      query.finish([answerShard(this.#node, requestOf(session), invoked).part], reply);
    } else if (session.deniesBlocking) {
      fail('ERR A query over several shards cannot run in a transaction or script');
    } else {
      this.#coordinate(ctx, query);
    }
  }

  #coordinate<Part>(
    { args, command, engine, reply, session }: Context,
    query: FanOutQuery<Part>,
  ): void {
    const { cluster } = this.#node;
    const words = Array.from({ length: args.count }, (_, i) =>
      args.length(i) <= textWordBytesMax ? args.text(i) : args.copy(i),
    );
    const head = words.slice(0, 2).map((_, i) => args.slice(i));
    const invocation = { command, args: joinRequest(head) };
    const meter = resultMeter(engine.heapUse);
    const request = requestOf(session);
    let parts: readonly Part[] = [];
    const ended = (): void => {
      const mark = reply.mark();
      const error = attempt(() => query.finish(parts, reply));
      if (error === undefined) return;
      reply.rewind(mark);
      replyError(engine, session, error);
    };
    engine.blockWithoutKeys(session, { timeoutMs: 0, ignoresClientUnblock: true, ended });
    const { blocked } = session;
    const isWanted = (): boolean => session.blocked === blocked;
    const coordinator = new Coordinator<Part>({
      cluster,
      host: this.#host,
      isWanted,
      isReady: (all) => attempt(() => query.isReady?.(all) ?? true),
      ask: (node, imports, answered) => {
        const asked = { ...request, imports };
        const message = { request: asked, words, isIdempotent: true };
        if (node === cluster.myself) answered(this.#answerHere(asked, { invocation, query }));
        else this.#links.send(node, message, (result) => answered(resultOf(result, meter)));
      },
      done(outcome) {
        if (typeof outcome !== 'string') parts = outcome;
        if (isWanted()) engine.unblock(session, typeof outcome === 'string' ? outcome : undefined);
      },
    });
    // Start after this command has returned, because the coordinator may finish immediately and a
    // session cannot be unblocked by the command that blocks it.
    this.#host.platform.clock.soon(() => this.#host.event(() => coordinator.start()));
  }

  #answerHere<Part>(request: ShardRequest, query: InvokedQuery<Part>): Outcome<ShardResult<Part>> {
    const { gates } = this.#host.engine;
    if (gates.busy !== undefined || (gates.bits & gateBits.loading) !== 0)
      return 'TRYAGAIN This node is busy';
    return this.#peers?.ownRefusal() ?? attempt(() => answerShard(this.#node, request, query));
  }
}

function requestOf({ database, user }: Session): ShardRequest {
  return { database, user: user === undefined || user.isFree ? undefined : user.name };
}

function resultOf<Part>(reply: Reply, meter: Meter): Outcome<ShardResult<Part>> {
  if (reply.is === 'error') return reply.text;
  const result =
    reply.is === 'bulk' ? attempt(() => decodeResult<Part>(reply.bytes, meter)) : undefined;
  return result ?? 'ERR A shard sent an invalid result';
}

/**
 * Runs `work` and returns its result or the text of an error reply. A TypeError means that a
 * shard's part does not have the structure that the query expects.
 */
function attempt<T>(work: () => T): Outcome<T> {
  try {
    return work();
  } catch (error) {
    if (error instanceof ReplyError) return error.text;
    if (!(error instanceof TypeError || error instanceof RangeError)) throw error;
    return `ERR The results of the shards cannot be merged: ${error.message}`;
  }
}
