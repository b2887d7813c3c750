/** FT.CONFIG, the older interface to the `search-*` directives. */
import { asciiUpper } from '../../../../common/base/ascii.ts';
import type { DirectiveName } from '../../../engine/config/directives/table.ts';
import type { Context } from '../../../engine/context.ts';
import { fail, wrongArity } from '../../../engine/reply-error.ts';
import { refuse } from '../errors.ts';
import { searchModule } from '../module.ts';
import { wordErrors } from '../schema/words.ts';

const directives = new Map<string, DirectiveName>(Object.entries(searchModule.arguments));
const unlimited = String(2 ** 31);

/** FT.CONFIG GET option | SET option value */
export function config(ctx: Context): void {
  const { args } = ctx;
  if (args.count < 3) fail(wrongArity('FT.CONFIG'));
  if (args.is(1, 'get') || args.is(1, 'help')) get(ctx, args.word(2));
  else if (args.is(1, 'set'))
    set(ctx, directives.get(args.word(2)) ?? refuse('OPTION_INVALID', 'Invalid option'));
  else fail('No such configuration action');
}

function get({ engine, reply }: Context, wanted: string): void {
  const found = [...directives].filter(([name]) => wanted === '*' || name === wanted);
  if (reply.resp === 2) reply.array(found.length);
  else reply.map(found.length);
  for (const [name, directive] of found) {
    const value = engine.config.textOf(directive);
    if (reply.resp === 2) reply.array(2);
    reply.simple(asciiUpper(name));
    reply.bulkText({ [unlimited]: 'unlimited', yes: 'true', no: 'false' }[value] ?? value);
  }
}

function set({ args, engine, reply, session }: Context, directive: DirectiveName): void {
  const { row } = engine.config.find(directive)!.slot;
  if (row.flags?.includes('immutable') || row.kind === 'bool')
    refuse('OPTION_BAD', 'Not modifiable at runtime');
  if (args.count < 4) refuse('PARSE_ARGS', wordErrors.missing);
  if (row.kind === 'integer') args.integer(3, wordErrors.malformed);
  const isUnlimited = directive.endsWith('-results') && args.is(3, '-1');
  const caller = { isLocal: session.carrier.isLocal, isLoading: engine.isLoading };
  if (
    engine.config.set([[directive, isUnlimited ? unlimited : args.text(3)]], caller) !== undefined
  ) {
    if (row.kind === 'enum') refuse('VALUE_BAD', 'Invalid ON_TIMEOUT value');
    if (row.kind === 'text') refuse('VALUE_BAD', 'Invalid default scorer value');
    const isDialect = directive === 'search-default-dialect' && args.integer(3) > 0;
    refuse(
      'PARSE_ARGS',
      isDialect ? 'Default dialect version cannot be higher than 4' : wordErrors.outOfRange,
    );
  }
  reply.ok();
}
