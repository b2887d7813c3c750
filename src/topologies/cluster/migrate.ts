/**
 * MIGRATE: transfers keys to another server and deletes them locally once the target has them.
 *
 *   payloads ──▶ RESTORE on the target ──▶ OK ──▶ local delete ──▶ reply
 *                                      └─▶ error or no reply: the keys stay
 *
 * (1) The server keeps serving clients during the transfer. A command that may write one of the
 *     keys waits (engine/waiting/moving-keys.ts), because the local delete would discard its write.
 * (2) A key is deleted only if the target has confirmed it and nothing has written it since, and
 *     only on a primary. If this server has become a replica, only its primary may delete the key.
 * (3) Connections are cached for a while, because migrating a slot takes many calls.
 * (4) A Raft leader first commits an entry in the client's name. The target therefore receives only
 *     committed values, and the next leader does not repeat the command. If the leader steps down,
 *     it leaves the keys and the client to its successor.
 */
import { latin1 } from '../../common/base/bytes.ts';
import { Link, type Words } from '../../common/link/link.ts';
import type { Platform } from '../../common/platform/platform.ts';
import type { Reply } from '../../common/resp/reply.ts';
import type { Args } from '../../database/engine/args.ts';
import { type CommandDefinition, family } from '../../database/engine/command.ts';
import type { Context } from '../../database/engine/context.ts';
import type { Engine } from '../../database/engine/engine.ts';
import { requireFreeHeap } from '../../database/engine/large-requests/heap-guard.ts';
import { fail, replyErrors } from '../../database/engine/reply-error.ts';
import type { Session } from '../../database/engine/session.ts';
import type { Transfer } from '../../database/engine/waiting/moving-keys.ts';
import { backLengthSetting } from '../../database/persistence/back-length.ts';
import { PayloadWriter } from '../../database/persistence/rdb/payload.ts';
import { rdbVersions } from '../../database/persistence/rdb/types.ts';
import type { Database } from '../../storage/keyspace/database.ts';
import { eventClasses } from '../../storage/keyspace/events.ts';
import { expiryOf } from '../../storage/values/value.ts';
import { migrateRows } from './migrate-rows.ts';

type MigrateEngine = Pick<
  Engine,
  'config' | 'deleted' | 'keyChanged' | 'keyspace' | 'moving' | 'stats' | 'unblock' | 'waits'
>;

export interface MigrationHost {
  readonly engine: MigrateEngine;
  readonly platform: Platform;
  readonly isCluster: boolean;
  /** Whether connections to targets use TLS. */
  readonly isTls: boolean;
  /**
   * Whether transferred keys can be deleted at this moment: 'later' while writes are paused, a
   * script runs or the cluster is down, and 'never' on a replica.
   */
  readonly mayDeleteKeys: 'yes' | 'later' | 'never';
  /** Set while the server leads a Raft group. */
  readonly leader: MigrationLeader | undefined;
  event(work: () => void): void;
}

interface MigrationLeader {
  readonly hasEnded: boolean;
  /** Calls `done` when this turn's changes are committed, or when the leader has ended. */
  afterCommit(done: () => void): void;
}

interface Order {
  readonly host: string;
  readonly port: number;
  readonly database: number;
  readonly timeoutMs: number;
  readonly copies: boolean;
  readonly replaces: boolean;
  readonly auth: Words | undefined;
  readonly firstKey: number;
  readonly endKey: number;
}

interface MovedKey {
  readonly key: Uint8Array;
  readonly name: string;
  readonly request: Words;
  /** True if the key's type can link it to other keys. */
  readonly hasLinks: boolean;
}

interface CachedConnection {
  readonly link: Link;
  /** The database selected on the target, or -1 if unknown. */
  database: number;
  usedMs: number;
  lossReason: string;
}

const timeoutMsDefault = 1000;
const idleMsMax = 10_000;
const cachedConnectionsMax = 64;
const retryMs = 20;
const writtenError =
  'ERR A key was modified during the transfer, and remains on this server. ' +
  'Repeat MIGRATE with REPLACE';
const late = new Set(['timed out waiting for a reply', 'connection timed out']);

export function migrateFamily(migration: () => Migration): CommandDefinition[] {
  return family(migrateRows, { migrate: (ctx) => migration().migrate(ctx) });
}

export class Migration {
  readonly #host: MigrationHost;
  #writer: PayloadWriter | undefined;
  readonly #connections = new Map<string, CachedConnection>();

  constructor(host: MigrationHost) {
    this.#host = host;
  }

  migrate(ctx: Context): void {
    const { db, reply, session } = ctx;
    const order = readOrder(ctx);
    if (session.deniesBlocking) fail("ERR MIGRATE isn't allowed in a transaction or a script");
    requireFreeHeap(ctx.engine.heapUse, order.endKey - order.firstKey);
    const keys = this.#pack(ctx, order);
    if (keys.length === 0) {
      reply.simple('NOKEY');
      return;
    }
    ctx.engine.blockWithoutKeys(session, {
      timeoutMs: 0,
      ignoresClientUnblock: true,
      ended: () => reply.ok(),
    });
    const { leader } = this.#host;
    const transfer = order.copies ? undefined : beginTransfer(ctx, keys);
    const move = new Move(this, { db, keys, leader, order, session, transfer });
    if (leader === undefined) move.send();
    else {
      ctx.propagateAs('PING');
      leader.afterCommit(() => move.send());
    }
  }

  /** Number of cached connections. */
  get connectionCount(): number {
    this.#forgetIdle(this.#host.engine.keyspace.nowMs);
    return this.#connections.size;
  }

  get host(): MigrationHost {
    return this.#host;
  }

  #pack(ctx: Context, order: Order): MovedKey[] {
    const { args, keyspace, nowMs } = ctx;
    const keys: MovedKey[] = [];
    const compresses = this.#host.engine.config.bool('rdbcompression');
    const restore = this.#host.isCluster ? 'RESTORE-ASKING' : 'RESTORE';
    const more = order.replaces ? ['REPLACE'] : [];
    const form = backLengthSetting(ctx.engine.config);
    if (this.#writer?.backLength !== form) {
      // Use the RDB version of Redis 7.0, which later versions of Redis accept too.
      this.#writer = new PayloadWriter(keyspace, rdbVersions.redis70, form);
    }
    for (let i = order.firstKey; i < order.endKey; i++) {
      args.checkText(i);
      const ref = ctx.read(i);
      if (ref === 0) continue;
      const store = keyspace.values.optionalStoreOf(ref);
      if (this.#host.isCluster && !order.copies) {
        const link = store?.crossSlotLink?.(ref, ctx.db);
        if (link !== undefined) fail(`ERR Can't migrate: ${link}`);
      }
      const expiryMs = expiryOf(keyspace.arena, ref);
      const ttlMs = expiryMs < 0 ? 0 : Math.max(1, expiryMs - nowMs);
      this.#writer.write(ref, compresses, ctx.engine.config.enumeration('rdb-version') === '10');
      const payload = this.#writer.bytes.slice(0, this.#writer.length);
      const key = args.copy(i);
      const request = [restore, key, ttlMs, payload, ...more];
      keys.push({ key, name: args.text(i), request, hasLinks: store?.crossSlotLink !== undefined });
    }
    return keys;
  }

  /** Returns a cached connection to the target, or opens a new one. */
  connectionTo({ host, port, timeoutMs }: Order): {
    readonly way: CachedConnection;
    readonly isNew: boolean;
  } {
    const { engine, platform } = this.#host;
    const { nowMs } = engine.keyspace;
    this.#forgetIdle(nowMs);
    const name = `${host}:${port}:${timeoutMs}`;
    const known = this.#connections.get(name);
    if (known !== undefined && !known.link.isClosed) {
      known.usedMs = nowMs;
      return { way: known, isNew: false };
    }
    const link = new Link({
      platform,
      to: { host, port, isTls: this.#host.isTls },
      connectMsMax: timeoutMs,
      replyMsMax: timeoutMs,
      event: (work) => this.#host.event(work),
      listener: {
        lost: (reason) => {
          cached.lossReason = reason;
        },
      },
    });
    const cached: CachedConnection = { link, database: -1, usedMs: nowMs, lossReason: '' };
    this.#connections.set(name, cached);
    link.open();
    return { way: cached, isNew: true };
  }

  #forgetIdle(nowMs: number): void {
    for (const [name, { link, usedMs }] of this.#connections) {
      const isIdle = nowMs - usedMs > idleMsMax || this.#connections.size > cachedConnectionsMax;
      if (link.pendingCount > 0 || !(isIdle || link.isClosed)) continue;
      link.close();
      this.#connections.delete(name);
    }
  }
}

function beginTransfer({ command, db, engine }: Context, keys: readonly MovedKey[]): Transfer {
  const { cluster, moving } = engine;
  return moving.begin({
    database: db.index,
    names: new Set(keys.map(({ name }) => name)),
    slot: cluster?.isSlotOpen(command) === true ? cluster.slotOf(command) : undefined,
    hasLinks: keys.some(({ hasLinks }) => hasLinks),
  });
}

interface MovePlan {
  readonly db: Database;
  readonly keys: readonly MovedKey[];
  readonly leader: MigrationLeader | undefined;
  readonly order: Order;
  readonly session: Session;
  /** Undefined with COPY, which deletes nothing, so that no command has to wait. */
  readonly transfer: Transfer | undefined;
}

/** One MIGRATE call, from sending the keys to the reply. */
class Move {
  readonly #migration: Migration;
  readonly #plan: MovePlan;
  #arrived: MovedKey[] = [];
  #error: string | undefined;
  #unanswered = 0;
  #isAgain = false;

  constructor(migration: Migration, plan: MovePlan) {
    this.#migration = migration;
    this.#plan = plan;
  }

  send(): void {
    if (this.#abandons()) return;
    const { keys, order } = this.#plan;
    const { isNew, way: cached } = this.#migration.connectionTo(order);
    const { link } = cached;
    this.#arrived = [];
    this.#error = undefined;
    this.#unanswered = 0;
    let isRefused = false;
    const check = (reply: Reply | undefined): void => {
      if (reply?.is !== 'error') return;
      this.#error ??= reply.text;
      isRefused = true;
    };
    if (order.auth !== undefined) link.send(order.auth, check);
    if (cached.database !== order.database) link.send(['SELECT', order.database], check);
    cached.database = order.database;
    link.batchWrites(() => {
      for (const [i, moved] of keys.entries()) {
        link.send(moved.request, (reply) => {
          if (reply === undefined) this.#unanswered++;
          else if (reply.is === 'error') this.#error ??= reply.text;
          else if (!isRefused) this.#arrived.push(moved);
          if (i === keys.length - 1) this.#answered(cached, isNew);
        });
      }
    });
  }

  #answered(cached: CachedConnection, isNew: boolean): void {
    const { keys } = this.#plan;
    if (this.#error !== undefined || this.#unanswered > 0) cached.database = -1;
    const wasStale = this.#unanswered === keys.length && !isNew && !this.#isAgain;
    const { platform } = this.#migration.host;
    if (wasStale) {
      // The target may just have closed an idle cached connection. Retry once.
      this.#isAgain = true;
      platform.clock.soon(() => this.#migration.host.event(() => this.send()));
      return;
    }
    // Defer `#settle` until `lossReason` is set. A link that loses its connection fails all pending
    // requests first, and reports the reason afterwards.
    platform.clock.soon(() => this.#migration.host.event(() => this.#settle(cached)));
  }

  /** Deletes the transferred keys as soon as that is allowed, then replies. */
  #settle(cached: CachedConnection): void {
    const { engine, event, mayDeleteKeys, platform } = this.#migration.host;
    const { session, transfer } = this.#plan;
    if (this.#abandons()) return;
    if (mayDeleteKeys === 'later') {
      platform.clock.after(retryMs, () => event(() => this.#settle(cached)));
      return;
    }
    if (transfer !== undefined) engine.moving.end(transfer);
    const mayDelete = transfer !== undefined && mayDeleteKeys === 'yes';
    const kept = mayDelete && !this.#removeArrived(transfer) ? writtenError : undefined;
    const isLost = this.#unanswered > 0;
    const lost = isLost ? lossError(cached) : undefined;
    const refused =
      this.#error === undefined ? lost : `ERR Target instance replied with error: ${this.#error}`;
    if (!session.isClosed) engine.unblock(session, refused ?? kept);
    if (transfer !== undefined) engine.waits.retry('migration');
  }

  /** Gives up if the Raft leader has stepped down; see (4). Returns true if it has. */
  #abandons(): boolean {
    const { engine, event, platform } = this.#migration.host;
    const { leader, transfer } = this.#plan;
    if (leader?.hasEnded !== true) return false;
    if (transfer !== undefined) {
      engine.moving.end(transfer);
      platform.clock.soon(() => event(() => engine.waits.retry('migration')));
    }
    return true;
  }

  /** Deletes the keys that the target has confirmed. Returns false if one has to stay; see (2). */
  #removeArrived({ written }: Transfer): boolean {
    const { engine } = this.#migration.host;
    const { db } = this.#plan;
    const { keyspace } = engine;
    let isComplete = true;
    for (const { key, name } of this.#arrived) {
      const ref = db.find(key, 0, key.length);
      if (ref === 0) continue;
      if (written.has(name)) {
        isComplete = false;
        continue;
      }
      keyspace.remove(db, ref, keyspace.settings.lazyServerDel);
      engine.deleted(db.index, key, 0, key.length, false);
      engine.keyChanged(db, key, 0, key.length, eventClasses.generic, 'del');
      engine.stats.dirty++;
    }
    return isComplete;
  }
}

function lossError({ lossReason }: CachedConnection): string {
  const isLate = late.has(lossReason);
  if (!isLate && lossReason !== 'closed') return 'IOERR error or timeout connecting to the client';
  return 'IOERR error or timeout reading to target instance';
}

function readOrder({ args }: Context): Order {
  let copies = false;
  let replaces = false;
  let auth: Words | undefined;
  let firstKey = 3;
  let endKey = 4;
  for (let i = 6; i < args.count; i++) {
    const left = args.count - 1 - i;
    if (args.is(i, 'copy')) copies = true;
    else if (args.is(i, 'replace')) replaces = true;
    else if (args.is(i, 'auth') && left >= 1) auth = ['AUTH', secret(args, ++i)];
    else if (args.is(i, 'auth2') && left >= 2) {
      auth = ['AUTH', secret(args, ++i), secret(args, ++i)];
    } else if (args.is(i, 'keys')) {
      if (args.length(3) > 0) {
        fail(
          'ERR When using MIGRATE KEYS option, the key argument must be set to the empty string',
        );
      }
      firstKey = i + 1;
      endKey = args.count;
      break;
    } else fail(replyErrors.syntax);
  }
  const timeoutMs = args.integer(5);
  const database = args.integer(4);
  const port = args.safeInteger(2);
  return {
    host: latin1(args.bytes, args.start(1), args.end(1)),
    port:
      port > 0 && port < 65_536 ? port : fail('IOERR error or timeout connecting to the client'),
    database,
    timeoutMs: timeoutMs <= 0 ? timeoutMsDefault : timeoutMs,
    copies,
    replaces,
    auth,
    firstKey,
    endKey,
  };
}

function secret(args: Args, index: number): Uint8Array {
  args.hide(index);
  return args.copy(index);
}
