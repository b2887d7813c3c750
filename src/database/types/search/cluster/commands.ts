/** Chooses what a search command does in a cluster. Commands that are not listed run locally. */
import type { CommandDefinition, Handler } from '../../../engine/command.ts';
import type { Context } from '../../../engine/context.ts';
import { changeCheckOf, deniedPattern } from '../catalog/change-permissions.ts';
import { parseProfile } from '../execute/profile.ts';
import { aggregate, hybrid } from './aggregate.ts';
import { changeDefinitions } from './change.ts';
import { getMany } from './documents.ts';
import { info } from './info.ts';
import { search } from './search.ts';
import { spellcheck, tagValues } from './terms.ts';

const queries: Readonly<Record<string, Handler>> = {
  'ft.search': search,
  'ft.aggregate': aggregate,
  'ft.hybrid': hybrid,
  'ft.tagvals': tagValues,
  'ft.spellcheck': spellcheck,
  'ft.info': info,
  'ft.profile': profile,
  'ft.mget': getMany,
};

const changes =
  /^_?ft\._?(?:create|restore|alter|drop|alias(?:add|update|del)|synupdate|dict(?:add|del))/;

export function withCluster(definition: CommandDefinition): CommandDefinition {
  const { name } = definition;
  const local = definition.run as Handler;
  const query = queries[name];
  if (query === undefined && !changes.test(name)) return definition;
  return {
    ...definition,
    deniedKey: query === undefined ? deniedPattern : undefined,
    run(ctx) {
      const { engine, session } = ctx;
      const shards = session.repeats ? undefined : engine.cluster?.shards();
      if (query === undefined && shards?.roleOf(session) !== 'coordinator') changeCheckOf(ctx)?.();
      if (shards === undefined) local(ctx);
      else if (query === undefined) changeDefinitions(ctx, shards, local);
      else if (shards.roleOf(session) === 'alone' && !mayOutliveSlots(ctx)) local(ctx);
      else query(ctx);
    },
  };
}

/** A local cursor would lose the documents that a shard gives away before it is read. */
function mayOutliveSlots({ args, engine }: Context): boolean {
  if (!engine.mode.movesSlots) return false;
  for (let i = 3; i < args.count; i++) if (args.is(i, 'withcursor')) return true;
  return false;
}

function profile(ctx: Context): void {
  const profiling = parseProfile(ctx);
  const run = { SEARCH: search, AGGREGATE: aggregate, HYBRID: hybrid }[profiling.kind];
  run(ctx, profiling);
}
