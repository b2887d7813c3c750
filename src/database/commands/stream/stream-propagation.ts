/**
 * Propagates the stream changes made by XNACK and idempotent XADD (IDMP). Redis has commands for
 * these changes only from version 8.8. Those commands are called the *native* commands here.
 *
 * The AOF gets the native commands, unless `rdb-version 10` asks for files that older servers can
 * load. Replicas get a *portable* command instead, which every Redis version accepts and from which
 * Starling can reproduce the whole change. Replicas cannot be sent the native command directly,
 * because they all share one replication stream and a Redis replica does not report its version.
 * Once a Redis 8 replica has connected, the portable command is followed by an EVAL that runs the
 * native command only on Redis 8.8 or later.
 */
import type { Context } from '../../engine/context.ts';
import type { FeedPart } from '../../engine/feed.ts';

/** A command whose first or second argument is the key. */
export type Request = readonly FeedPart[];

export interface StateChange {
  /** Undefined if Redis has no command for this change. */
  readonly native: Request | undefined;
  readonly portable: Request;
  /** A command that undoes the side effects of the portable command on Redis 8.8. */
  readonly cleanup?: Request | undefined;
}

/**
 * A script that runs the native command on Redis 8.8 or later. It does nothing on Starling, which
 * also reports version 8.8 but has already applied the portable command.
 */
const onRedis88 =
  'if (redis.REDIS_VERSION_NUM or 0) >= 0x80800 and not redis.STARLING_VERSION then ' +
  'redis.pcall(unpack(ARGV)) end';

/** Propagates a change to the stream at argument 1. */
export function propagateState(ctx: Context, { cleanup, native, portable }: StateChange): void {
  const { args, db, engine } = ctx;
  const { feed } = engine;
  ctx.propagateNothing();
  if (feed === undefined) return;
  if (native === undefined) {
    feed.command(db.index, portable);
    return;
  }
  const log = engine.config.enumeration('rdb-version') === '10' ? undefined : feed.part('log');
  log?.command(db.index, native);
  (log === undefined ? feed : feed.part('replicas'))?.command(db.index, portable);
  const redis8 = feed.part('redis8');
  for (const request of cleanup === undefined ? [native] : [native, cleanup]) {
    redis8?.command(db.index, ['EVAL', onRedis88, 1, args.slice(1), ...request]);
  }
}
