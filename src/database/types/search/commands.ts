/** Pairs the command table rows of the FT.* commands with their handlers, and adds arity checks. */
import { asciiUpper } from '../../../common/base/ascii.ts';
import { type CommandDefinition, family } from '../../engine/command.ts';
import type { Engine } from '../../engine/engine.ts';
import { fail, wrongArity } from '../../engine/reply-error.ts';
import { aggregateHandlers } from './aggregate/command.ts';
import { cursorsOf } from './aggregate/cursors.ts';
import { config } from './catalog/config-command.ts';
import { documentHandlers } from './catalog/document-commands.ts';
import { indexHandlers } from './catalog/index-commands.ts';
import { indexerOf } from './catalog/indexer.ts';
import { info } from './catalog/info.ts';
import { withCluster } from './cluster/commands.ts';
import { syncCommand } from './cluster/sync-command.ts';
import { synchronizerOf } from './cluster/synchronizer.ts';
import { queryHandlers } from './execute/commands.ts';
import { hybridHandlers } from './hybrid/command.ts';
import { searchRows } from './rows.ts';
import { suggestionHandlers } from './suggest/commands.ts';
import { dictionaryHandlers } from './suggest/dictionary-commands.ts';

/**
 * The arity of each command, by name. The names omit the prefix `ft.`, any underscores, and any
 * suffix `ifx` or `ifnx`.
 */
const arities: Readonly<Record<string, number>> = {
  create: -5,
  restore: -4,
  alter: -5,
  dropindex: -2,
  drop: -2,
  info: -2,
  config: -3,
  aliasadd: 3,
  aliasupdate: 3,
  aliasdel: 2,
  aliaslist: 2,
  search: -3,
  aggregate: -3,
  hybrid: -3,
  cursor: -4,
  explain: -3,
  explaincli: -3,
  profile: -5,
  spellcheck: -3,
  tagvals: 3,
  synupdate: -4,
  syndump: 2,
  dictadd: -3,
  dictdel: -3,
  dictdump: 2,
  sugadd: -4,
  sugdel: 3,
  sugget: -3,
  suglen: 2,
  add: -4,
  del: -3,
  get: 3,
  mget: -3,
};

export const searchCommands: CommandDefinition[] = family(searchRows, {
  ...indexHandlers,
  ...documentHandlers,
  ...aggregateHandlers,
  ...hybridHandlers,
  ...suggestionHandlers,
  ...dictionaryHandlers,
  'ft.info': info,
  'ft.config': config,
  'ft._sync': syncCommand,
  ...queryHandlers,
  '_ft._createifnx': indexHandlers['ft._createifnx'],
  '_ft._restoreifnx': indexHandlers['ft._restoreifnx'],
  '_ft._alterifnx': indexHandlers['ft._alterifnx'],
  '_ft._dropindexifx': indexHandlers['ft._dropindexifx'],
  '_ft._dropifx': indexHandlers['ft._dropifx'],
  '_ft._aliasaddifnx': indexHandlers['ft._aliasaddifnx'],
  '_ft._aliasdelifx': indexHandlers['ft._aliasdelifx'],
  '_ft.aliasupdate': indexHandlers['ft.aliasupdate'],
  '_ft.synupdate': indexHandlers['ft.synupdate'],
})
  .map(withCluster)
  .map(withArity);

export function searchWork(engine: Engine, isOver?: () => boolean): boolean {
  cursorsOf(engine.keyspace).expire();
  if (engine.cluster !== undefined) synchronizerOf(engine).watch();
  return indexerOf(engine).work(isOver);
}

/** Adds the arity check. As in Redis, the error message names the command in upper case. */
function withArity(definition: CommandDefinition): CommandDefinition {
  const { deniedKey, name, run } = definition;
  const arity = arities[name.replace(/^_?ft\._?|ifn?x$/g, '')] ?? -1;
  const takes = (count: number): boolean => (arity > 0 ? count === arity : count >= -arity);
  return {
    ...definition,
    deniedKey: (request) => (takes(request.args.count) ? deniedKey?.(request) : undefined),
    run(ctx) {
      if (!takes(ctx.args.count)) fail(wrongArity(asciiUpper(name)));
      run!(ctx);
    },
  };
}
