/**
 * The commands that create, change and drop indexes, aliases and synonyms.
 *
 * As in Redis, these commands are propagated as lenient variants, such as FT._CREATEIFNX and
 * FT._DROPINDEXIFX. A lenient variant does nothing if the change has already been made.
 */

import { asciiUpper } from '../../../../common/base/ascii.ts';
import { definedBytesOf } from '../../../../storage/keyspace/auxiliary.ts';
import type { Handler } from '../../../engine/command.ts';
import type { Context } from '../../../engine/context.ts';
import {
  requireDefinitionRoom,
  requireFreeHeap,
} from '../../../engine/large-requests/heap-guard.ts';
import { RequestBuilder } from '../../../engine/large-requests/request-builder.ts';
import { fail, wrongArity } from '../../../engine/reply-error.ts';
import { refuse, searchError } from '../errors.ts';
import type { QueryContext } from '../execute/query-context.ts';
import { checkPathLength } from '../index/json-source.ts';
import { endId } from '../index/reader.ts';
import type { SearchIndex } from '../index/search-index.ts';
import { withFields } from '../schema/field-parser.ts';
import { parseDefinition } from '../schema/index-parser.ts';
import { Words } from '../schema/words.ts';
import type { StoredIndex } from '../storage/index-writer.ts';
import { parseSchemaDump } from '../storage/schema-dump.ts';
import { Synonyms } from '../text/synonyms.ts';
import { contentOf, entryOf, immediateKeysMax, openIndex } from './access.ts';
import { type IndexEntry, sizesOf } from './catalog.ts';
import { indexerOf, keysOf } from './indexer.ts';
import { replyName } from './info.ts';
import { checkMayWrite, checkTemporary, includesKey, writeTest } from './permissions.ts';

const indexesMax = 10_000;
/**
 * The limit on the total size of all definitions. A snapshot encodes them as one string, and V8
 * limits the length of a string.
 */
const textMegabytesMax = 64;
/**
 * FT.DROPINDEX keeps the error of older versions. redis-om drops an index before it creates one,
 * and fails on any other text.
 */
export const unknownIndex = 'Unknown index name';
const unknownOption = searchError('ARG_UNRECOGNIZED', 'Unknown argument').text;

type Form = 'strict' | 'lenient';

const as =
  (handler: (ctx: Context, form: Form) => void, form: Form): Handler =>
  (ctx) =>
    handler(ctx, form);

export const indexHandlers = {
  'ft.create': as(create, 'strict'),
  'ft._createifnx': as(create, 'lenient'),
  'ft._restoreifnx': restore,
  'ft.alter': as(alter, 'strict'),
  'ft._alterifnx': as(alter, 'lenient'),
  'ft.dropindex': as(drop, 'strict'),
  'ft._dropindexifx': as(drop, 'lenient'),
  'ft.drop': as(drop, 'strict'),
  'ft._dropifx': as(drop, 'lenient'),
  'ft.aliasadd': as(addAlias, 'strict'),
  'ft._aliasaddifnx': as(addAlias, 'lenient'),
  'ft.aliasdel': as(deleteAlias, 'strict'),
  'ft._aliasdelifx': as(deleteAlias, 'lenient'),
  'ft.aliasupdate': updateAlias,
  'ft.aliaslist': listAliases,
  'ft._list': list,
  'ft.synupdate': updateSynonyms,
  'ft.syndump': dumpSynonyms,
  'ft.tagvals': tagValues,
};

/** Increments the dirty counter, propagates the command under the name `name`, and replies OK. */
function succeed(ctx: Context, name: string): void {
  ctx.dirty(1);
  if (ctx.isFed) RequestBuilder.of(name).addRange(ctx.args, 1).propagate(ctx);
  ctx.reply.ok();
}

/**
 * Throws a reply error if the definitions have no room for the command's arguments, or for
 * `extraBytes` more of text. `definedBytes` is the growth of the heap's account, if it is known.
 */
function checkDefinitionSize(ctx: Context, extraBytes = 0, definedBytes?: number): void {
  const { args, engine, session } = ctx;
  if (session.repeats) return;
  const addedBytes = args.end(args.count - 1) - args.start(1) + extraBytes;
  if (indexerOf(engine).catalog.textBytes + addedBytes > textMegabytesMax * 2 ** 20) {
    refuse(
      'LIMIT_OVER',
      `Index definitions, aliases and synonyms are limited to ${textMegabytesMax} MiB in total`,
    );
  }
  requireDefinitionRoom(ctx, definedBytes ?? definedBytesOf(addedBytes, 3 * args.count));
}

/** Call it before parsing, which compiles the paths. */
function checkPaths({ args, engine, session }: Context): void {
  if (session.repeats) return;
  requireFreeHeap(engine.heapUse, args.count);
  let isInSchema = false;
  for (let i = 2; i < args.count; i++) {
    if (isInSchema && /[$.[]/.test(args.text(i))) checkPathLength(args.length(i));
    isInSchema ||= args.is(i, 'schema');
  }
}

/**
 * Indexes the existing keys again: synchronously if there are few, otherwise in the background.
 * With `skipsScan`, only a Raft member does so, and only for the documents of the index.
 */
function reindex(ctx: Context, entry: IndexEntry, skipsScan = false): void {
  const indexer = indexerOf(ctx.engine);
  if (skipsScan) indexer.skipScan(entry);
  else indexer.rescan(entry);
  if (ctx.engine.isLoading || (skipsScan && !indexer.isShared)) return;
  if (ctx.db.size <= immediateKeysMax) indexer.complete(entry, immediateKeysMax);
  else indexer.start(entry);
}

/** FT.CREATE index [option ...] SCHEMA field ... */
function create(ctx: Context, form: Form): void {
  const { args, db } = ctx;
  if (indexerOf(ctx.engine).catalog.named(db.index, args.text(1)) !== undefined) {
    if (form === 'strict') refuse('INDEX_EXISTS', 'Index already exists');
    ctx.reply.ok();
    return;
  }
  checkPaths(ctx);
  const isReplayed = ctx.engine.isLoading || ctx.session.isPrimary || form !== 'strict';
  const definition = parseDefinition(args.text(1), new Words(args.texts(2)), isReplayed);
  if (
    definition.skipsInitialScan &&
    !isReplayed &&
    ctx.engine.cluster &&
    ctx.engine.mode.movesSlots
  ) {
    fail('ERR SKIPINITIALSCAN is not allowed in a shard: moving a key would add it to the index');
  }
  addIndex(ctx, { definition, aliases: new Set(), synonyms: new Synonyms() });
  succeed(ctx, 'FT._CREATEIFNX');
}

/** FT._RESTOREIFNX, with which Redis copies each index to the target of a slot migration. */
function restore(ctx: Context): void {
  const { args, db, engine } = ctx;
  const { catalog } = indexerOf(engine);
  const stored = parseSchemaDump(args);
  if (catalog.named(db.index, stored.definition.name) === undefined) {
    for (const alias of stored.aliases) {
      const isTaken = alias === stored.definition.name || catalog.find(db.index, alias);
      if (isTaken) stored.aliases.delete(alias);
    }
    addIndex(ctx, stored);
    ctx.dirty(1);
    // Propagate the arguments as bytes, because the schema can exceed the length limit of
    // `args.text`.
    const rest = Array.from({ length: args.count - 1 }, (_, i) => args.slice(i + 1));
    ctx.propagateAs('FT._RESTOREIFNX', ...rest);
  }
  ctx.reply.ok();
}

function addIndex(ctx: Context, stored: StoredIndex): void {
  const { definition } = stored;
  const indexer = indexerOf(ctx.engine);
  const { catalog } = indexer;
  if (catalog.entries.size >= indexesMax)
    refuse('LIMIT_OVER', `A server is limited to ${indexesMax} indexes`);
  const aliasBytes = definedBytesOf([...stored.aliases].join('').length, 2 * stored.aliases.size);
  checkDefinitionSize(ctx, stored.synonyms.bytes, sizesOf(stored).definedBytes + aliasBytes);
  // The definition may have come with FT._SYNC, which change-permissions.ts does not see.
  checkTemporary(ctx, definition);
  indexer.settle();
  const entry = catalog.add(ctx.db.index, stored);
  entry.usedMs = ctx.engine.isLoading ? undefined : ctx.nowMs;
  if (definition.skipsInitialScan && indexer.isShared && ctx.db.size > 0) entry.subset = [];
  if (definition.skipsInitialScan) indexer.start(entry, false).isIrregular = ctx.db.size > 0;
  else reindex(ctx, entry);
}

/** FT.ALTER index [SKIPINITIALSCAN] SCHEMA ADD field ... */
function alter(ctx: Context, form: Form): void {
  const entry = entryOf(ctx, ctx.args.text(1));
  const words = new Words(ctx.args.texts(2));
  const skipsScan = words.take('SKIPINITIALSCAN');
  if (!words.take('SCHEMA')) fail('ALTER must be followed by SCHEMA');
  if (!words.take('ADD')) fail('Unknown action passed to ALTER SCHEMA');
  if (words.isAtEnd) fail('No fields provided');
  const [path, keyword = '', alias] = ctx.args.texts(skipsScan ? 5 : 4);
  const first = asciiUpper(keyword) === 'AS' ? alias : path;
  if (form === 'lenient' && entry.definition.fields.some(({ name }) => name === first)) {
    ctx.reply.ok();
    return;
  }
  checkPaths(ctx);
  const definition = withFields(entry.definition, words);
  checkDefinitionSize(ctx, 0, sizesOf({ ...entry, definition }).definedBytes - entry.definedBytes);
  indexerOf(ctx.engine).settle();
  entry.definition = definition;
  indexerOf(ctx.engine).catalog.recount(entry);
  entry.content?.addFields();
  reindex(ctx, entry, skipsScan);
  succeed(ctx, 'FT._ALTERIFNX');
}

/** FT.DROPINDEX index [DD], and FT.DROP index [KEEPDOCS] */
function drop(ctx: Context, form: Form): void {
  const { args, db } = ctx;
  if (args.count > 3) fail(wrongArity(asciiUpper(ctx.command.name)));
  const indexer = indexerOf(ctx.engine);
  const entry = indexer.catalog.find(db.index, args.text(1));
  if (entry === undefined) {
    if (form === 'strict') fail(unknownIndex);
    ctx.reply.ok();
    return;
  }
  const deletes = deletesDocuments(entry, ctx.command.name, args.texts(2));
  if (typeof deletes === 'string') fail(deletes);
  let keys: string[] = [];
  if (deletes) {
    const content = contentOf(ctx, entry);
    if (content === undefined) return;
    // With exact replicas a command is atomic, also across a failover.
    const mayBlock = !ctx.session.deniesBlocking && !ctx.engine.mode.hasExactReplicas;
    if (mayBlock && indexer.mayPurge(entry) && purge(ctx, entry)) return;
    keys = keysOf(content);
    checkMayWrite(ctx, keys);
  }
  indexer.catalog.drop([entry]);
  indexer.deleteKeys(db.index, keys);
  ctx.dirty(1);
  ctx.propagateAs('FT._DROPINDEXIFX', entry.definition.name, '_FORCEKEEPDOCS');
  ctx.reply.ok();
}

/**
 * Deletes the index's documents in the background, and blocks the client until that is done. The
 * deletion continues if the client disconnects. Returns false if the caller must delete the
 * documents synchronously instead.
 */
function purge(ctx: Context, entry: IndexEntry): boolean {
  const { engine, reply, session } = ctx;
  const indexer = indexerOf(engine);
  const mayDelete = writeTest(ctx);
  // In a cluster, the index definitions have a version number. Dropping an index advances that
  // number only if the drop happens inside a command. The background task therefore deletes the
  // documents but keeps the index. The command then runs again to drop the index.
  if (engine.cluster !== undefined) {
    if (mayDelete !== undefined) checkMayWrite(ctx, keysOf(entry.content!));
    if (!indexer.empty(entry)) return false;
    indexer.waitFor(entry);
    return true;
  }
  const ended = (): void => reply.ok();
  engine.blockWithoutKeys(session, { timeoutMs: 0, ignoresClientUnblock: true, ended });
  const { blocked } = session;
  indexer.purge(entry, {
    mayDelete,
    ended(error) {
      if (session.blocked !== blocked) return;
      // A later WAIT or WAITAOF from this client must also wait for the deletions.
      if (engine.feed !== undefined) engine.fed.notify(session);
      engine.unblock(session, error);
    },
  });
  return true;
}

/**
 * Returns true if a command that drops an index also deletes the index's documents. Returns an
 * error message if the options are invalid.
 */
export function deletesDocuments(
  { definition }: IndexEntry,
  command: string,
  options: readonly string[],
): boolean | string {
  if (options.length > 1) return wrongArity(asciiUpper(command));
  const [option] = options.map(asciiUpper);
  if (option === '_FORCEKEEPDOCS') return false;
  const isTemporary = definition.idleSecondsMax !== undefined;
  // Some clients pass an empty argument to FT.DROP when they want the documents deleted.
  if (!command.includes('dropindex'))
    return option === 'KEEPDOCS' ? isTemporary : !option || unknownOption;
  return option === undefined ? isTemporary : option === 'DD' || unknownOption;
}

/** FT.ALIASADD alias index */
function addAlias(ctx: Context, form: Form): void {
  const alias = ctx.args.text(1);
  const entry = aliasTarget(ctx);
  const owner = indexerOf(ctx.engine).catalog.aliased(ctx.db.index, alias);
  if (owner !== undefined && (form === 'strict' || owner !== entry))
    refuse('INDEX_EXISTS', 'Alias already exists');
  checkDefinitionSize(ctx);
  if (owner === undefined) indexerOf(ctx.engine).catalog.setAlias(entry, alias);
  succeed(ctx, 'FT._ALIASADDIFNX');
}

/** FT.ALIASUPDATE alias index */
function updateAlias(ctx: Context): void {
  const alias = ctx.args.text(1);
  const entry = aliasTarget(ctx);
  checkDefinitionSize(ctx);
  indexerOf(ctx.engine).catalog.setAlias(entry, alias);
  succeed(ctx, 'FT.ALIASUPDATE');
}

function aliasTarget({ args, db, engine }: Context): IndexEntry {
  const { catalog } = indexerOf(engine);
  const entry =
    catalog.named(db.index, args.text(2)) ??
    refuse('INDEX_NOT_FOUND', 'Unknown index name (or name is an alias itself)');
  if (catalog.named(db.index, args.text(1)) !== undefined) {
    refuse('ALIAS_CONFLICT', 'Alias conflicts with an existing index name');
  }
  return entry;
}

/** FT.ALIASDEL alias */
function deleteAlias(ctx: Context, form: Form): void {
  const { catalog } = indexerOf(ctx.engine);
  const alias = ctx.args.text(1);
  if (catalog.deleteAlias(ctx.db.index, alias)) {
    succeed(ctx, 'FT._ALIASDELIFX');
  } else if (form === 'lenient') {
    ctx.reply.ok();
  } else {
    const isIndex = catalog.named(ctx.db.index, alias) !== undefined;
    refuse(
      'INDEX_NOT_FOUND',
      isIndex ? 'Alias does not belong to provided spec' : 'Alias does not exist',
    );
  }
}

/** FT.ALIASLIST index */
function listAliases(ctx: Context): void {
  const { aliases } = entryOf(ctx, ctx.args.text(1));
  ctx.reply.set(aliases.size);
  for (const alias of aliases) ctx.reply.bulkText(alias);
}

/** FT._LIST */
function list({ args, db, engine, reply }: Context): void {
  if (args.count > 2) fail(wrongArity('FT._LIST'));
  const entries = indexerOf(engine).catalog.in(db.index);
  reply.set(entries.length);
  for (const { definition } of entries) replyName(reply, definition.name);
}

/** FT.SYNUPDATE index group [SKIPINITIALSCAN] term ... */
function updateSynonyms(ctx: Context): void {
  const { args } = ctx;
  const entry = entryOf(ctx, args.text(1));
  const group = args.text(2);
  const skipsScan = args.is(3, 'skipinitialscan');
  const words = args.texts(skipsScan ? 4 : 3);
  // The group's ID is stored with each word, so its size counts once per word.
  checkDefinitionSize(ctx, words.length * group.length);
  indexerOf(ctx.engine).settle();
  for (const word of words) entry.synonyms.add(word, group);
  indexerOf(ctx.engine).catalog.recount(entry);
  reindex(ctx, entry, skipsScan);
  succeed(ctx, 'FT.SYNUPDATE');
}

/** FT.SYNDUMP index */
function dumpSynonyms(ctx: Context): void {
  const { reply } = ctx;
  const { groups } = entryOf(ctx, ctx.args.text(1)).synonyms;
  reply.map(groups.size);
  for (const [term, ids] of groups) {
    reply.bulkText(term);
    reply.array(ids.length);
    for (const id of ids) reply.bulkText(id);
  }
}

/** FT.TAGVALS index field */
function tagValues(ctx: Context): void {
  const { args, reply } = ctx;
  const index = openIndex(ctx, args.text(1));
  if (index === undefined) return;
  const values = tagsOf(ctx, index, args.text(2));
  reply.set(values.length);
  for (const value of values) reply.bulkText(value);
}

export function tagsOf(ctx: QueryContext, index: SearchIndex, name: string): string[] {
  const field = index.field(name) ?? refuse('ATTR_BAD', 'No such field');
  if (field.type !== 'TAG') refuse('ATTR_BAD', 'Not a tag field');
  const { documents } = index;
  const tags = index.tags(field);
  const isVisible = (tag: string): boolean => {
    for (const cursor = tags.postings(tag)!; cursor.next() !== endId;) {
      const slot = documents.slotOf(cursor.id);
      if (slot >= 0 && includesKey(ctx, documents.key(slot))) return true;
    }
    return false;
  };
  return tags.expand({ kind: 'prefix', text: '' }, tags.termCount).filter(isVisible);
}
