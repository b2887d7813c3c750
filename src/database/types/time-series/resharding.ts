/**
 * While a slot is migrated key by key, the source and the destination of a compaction rule can be
 * on different nodes. A write to the source also writes the destination, so it gets TRYAGAIN until
 * both are on one node again, as a command with several keys does.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { rootOf, typeOf } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { findKeys, KeyPositions } from '../../engine/registry/key-specs.ts';
import { fail } from '../../engine/reply-error.ts';
import { rootWords, rulesOf, textAt } from './layout.ts';
import { destinationName } from './rules.ts';
import { timeSeriesTag } from './tag.ts';

const separated = 'TRYAGAIN TSDB: the keys of a compaction rule are being migrated';
const keys = new KeyPositions();

/** Fails the command if one of its keys has a rule whose other key is not available here. */
export function requireLinkedKeys(ctx: Context): void {
  if (ctx.engine.cluster?.isSlotOpen(ctx.command) === true && !ctx.session.repeats) check(ctx);
}

function check({ args, command, db, engine, keyspace: { arena } }: Context): void {
  const isAway = (name: string): boolean => {
    const key = latin1Bytes(name);
    return engine.moving.has(db.index, key, 0, key.length) || db.find(key, 0, key.length) === 0;
  };
  findKeys(command, args, keys);
  for (let i = 0; i < keys.count; i++) {
    const ref = db.find(args.bytes, args.start(keys.indexes[i]), args.end(keys.indexes[i]));
    if (ref === 0 || typeOf(arena, ref) !== timeSeriesTag) continue;
    const root = rootOf(arena, ref);
    const names = [...rulesOf(arena, root)].map((rule) => destinationName(arena, rule));
    // A new rule would replace the link to a source that seems to be gone.
    const source =
      command.name === 'ts.createrule' ? textAt(arena, root, rootWords.source) : undefined;
    if (names.some(isAway) || (source !== undefined && isAway(source))) fail(separated);
  }
}
