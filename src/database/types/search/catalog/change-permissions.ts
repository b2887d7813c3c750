/**
 * Decides who may create, change or drop an index, its aliases and its synonyms. As in Redis, the
 * user must be able to read all keys with the index's prefixes.
 */
import { access } from '../../../engine/acl/selector.ts';
import type { DryRun } from '../../../engine/command.ts';
import type { Context } from '../../../engine/context.ts';
import { fail, ReplyError } from '../../../engine/reply-error.ts';
import type { IndexDefinition } from '../schema/definition.ts';
import { parseDefinition } from '../schema/index-parser.ts';
import { Words } from '../schema/words.ts';
import { parseSchemaDump } from '../storage/schema-dump.ts';
import { catalogOf } from './catalog.ts';
import { deletesDocuments } from './index-commands.ts';
import { checkTemporary, coversIndex } from './permissions.ts';

const loggedPrefixBytesMax = 1024;

/**
 * Returns a function that throws NOPERM unless the running command may make its change. A cluster
 * node calls it after the handler has returned, when it has the current definitions.
 */
export function changeCheckOf(ctx: Context): (() => void) | undefined {
  const { engine, session } = ctx;
  return checkOf(ctx, (object) => {
    engine.acl.note(engine, session, { reason: 'key', object });
    fail('NOPERM User does not have the required permissions to query the index');
  });
}

/** Returns the pattern of the keys that the user lacks for the change, for ACL DRYRUN. */
export function deniedPattern(request: DryRun): string | undefined {
  let denied: string | undefined;
  try {
    checkOf(request, (pattern) => {
      denied ??= pattern;
    })?.();
  } catch (error) {
    if (!(error instanceof ReplyError)) throw error;
    // A TEMPORARY index needs all keys. The other errors are about the syntax.
    if (error.text.startsWith('NOPERM')) return '*';
  }
  return denied;
}

function checkOf(request: DryRun, refuse: (pattern: string) => void): (() => void) | undefined {
  const { args, command, db, keyRights, keyspace } = request;
  if (keyRights === undefined || command.name.includes('.dict')) return undefined;
  const restored = command.name.includes('restore') ? parseSchemaDump(args).definition : undefined;
  const [name, ...rest] = restored === undefined ? args.texts(1) : [restored.name];
  const database = db.index;
  const check = (definition: IndexDefinition | undefined): void => {
    if (definition === undefined || coversIndex({ keyRights }, definition)) return;
    const prefix = definition.prefixes.find((one) => !keyRights.covers(one, access.read))!;
    refuse(`${prefix.slice(0, loggedPrefixBytesMax)}*`);
  };
  return () => {
    const catalog = catalogOf(keyspace);
    const entry = catalog.find(database, name);
    if (/create|restore/.test(command.name)) {
      // Applications create their index at every start, and expect to be told that it exists.
      if (catalog.named(database, name) !== undefined) return;
      const created =
        restored ?? parseDefinition(name, new Words(rest), command.name !== 'ft.create');
      checkTemporary({ keyRights }, created);
      check(created);
    } else if (command.name.includes('alias')) {
      check(catalog.aliased(database, name)?.definition);
      if (rest.length > 0) check(catalog.named(database, rest[0])?.definition);
    } else if (command.name.includes('drop') && entry !== undefined) {
      // Each document is checked later. An index that has only the user's documents is the user's.
      const isShared = entry.definition.prefixes.every((one) =>
        keyRights.overlaps(one, access.write),
      );
      if (isShared && deletesDocuments(entry, command.name, rest) === true) return;
    }
    // For a new index, this is the index whose alias it would hide.
    check(entry?.definition);
  };
}
