/**
 * Exports a node's search definitions (indexes, aliases, synonyms and dictionaries) as JSON, and
 * applies them on another node. `adopt` changes only what differs, and uses the ordinary FT.*
 * commands to do so. Unchanged indexes therefore keep their content, and replicas and the AOF
 * receive the changes as usual.
 */
import { asciiLower } from '../../../../common/base/ascii.ts';
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import type { Keyspace } from '../../../../storage/keyspace/keyspace.ts';
import type { Context } from '../../../engine/context.ts';
import { fail } from '../../../engine/reply-error.ts';
import { catalogOf, type IndexEntry } from '../catalog/catalog.ts';
import { indexHandlers } from '../catalog/index-commands.ts';
import { indexerOf } from '../catalog/indexer.ts';
import { creationCommands, fieldWords, optionWords } from '../storage/rewrite.ts';
import { dictionariesOf } from '../suggest/dictionary-commands.ts';
import { isStamp, type Stamp, setVersion, stampOf } from './stamp.ts';

type Words = readonly string[];

interface IndexSnapshot {
  readonly database: number;
  readonly name: string;
  /** The commands that create the index with all its fields. */
  readonly creation: readonly Words[];
  readonly options: Words;
  readonly fields: readonly Words[];
  /** Pairs of a synonym group's ID and a term. */
  readonly synonyms: readonly Words[];
  readonly aliases: Words;
}

export interface Snapshot {
  readonly stamp: Stamp;
  readonly indexes: readonly IndexSnapshot[];
  /** Each entry is a dictionary's name followed by the dictionary's terms. */
  readonly dictionaries: readonly Words[];
}

const termsPerCommand = 256;

export function snapshotOf(keyspace: Keyspace): Snapshot {
  const dictionaries = dictionariesOf({ keyspace });
  return {
    stamp: stampOf(keyspace),
    indexes: [...catalogOf(keyspace).entries].map(describe),
    dictionaries: dictionaries.names.map((name) => [name, ...dictionaries.terms(name)!]),
  };
}

function describe({ aliases, database, definition, synonyms }: IndexEntry): IndexSnapshot {
  return {
    database,
    name: definition.name,
    creation: creationCommands(definition),
    options: optionWords(definition),
    fields: definition.fields.map(fieldWords),
    synonyms: [...synonyms.groups].flatMap(([term, ids]) => ids.map((id) => [id, term])),
    aliases: [...aliases],
  };
}

export function parseSnapshot(text: string, { databases }: Keyspace): Snapshot {
  const isWords = (value: unknown) => isListOf(value, (word) => typeof word === 'string');
  const isCreation = (words: Words) =>
    isWords(words) && /^FT\._(?:CREATE|ALTER)IFNX$/.test(words[0]) && words.length >= 5;
  const isIndex = (index: IndexSnapshot | null) =>
    typeof index?.database === 'number' &&
    databases[index.database] !== undefined &&
    [[index.name], index.options, index.aliases].every(isWords) &&
    isListOf(index.creation, isCreation) &&
    isListOf(index.fields, (words: Words) => isWords(words) && words.length > 0) &&
    isListOf(index.synonyms, (pair: Words) => isWords(pair) && pair.length === 2);
  const snapshot = parseJson(text) as Snapshot | undefined;
  const isValid =
    isStamp(snapshot?.stamp) &&
    isListOf(snapshot.indexes, isIndex) &&
    isListOf(snapshot.dictionaries, (words: Words) => isWords(words) && words.length > 1);
  return isValid ? snapshot : fail('ERR invalid search definitions');
}

export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function isListOf(value: unknown, isItem: (item: never) => boolean): boolean {
  return Array.isArray(value) && value.every((item) => isItem(item as never));
}

/**
 * Changes this node's definitions to match `snapshot`. `skipsScan` is true if the command that
 * changed the definitions had the option SKIPINITIALSCAN.
 */
export function adopt(ctx: Context, snapshot: Snapshot, skipsScan: boolean): void {
  const wanted = new Map(snapshot.indexes.map((one) => [`${one.database} ${one.name}`, one]));
  // Remove indexes and aliases first, because a new index or alias can reuse a removed name.
  for (const entry of [...catalogOf(ctx.keyspace).entries]) {
    const { aliases, database, definition } = entry;
    const index = wanted.get(`${database} ${definition.name}`);
    if (index === undefined || !canAlterTo(describe(entry), index)) {
      run(ctx, database, ['FT._DROPINDEXIFX', definition.name, '_FORCEKEEPDOCS']);
      continue;
    }
    for (const alias of without([...aliases], index.aliases)) {
      run(ctx, database, ['FT._ALIASDELIFX', alias]);
    }
  }
  for (const index of snapshot.indexes) complete(ctx, index, skipsScan);
  adoptDictionaries(ctx, snapshot.dictionaries);
  setVersion(ctx, snapshot.stamp[0]);
}

/**
 * True if `local` can be changed into `wanted` by adding fields and synonyms. If they differ in any
 * other way, the index must be dropped and created again.
 */
function canAlterTo(local: IndexSnapshot, wanted: IndexSnapshot): boolean {
  const shared = wanted.fields.slice(0, local.fields.length);
  return (
    JSON.stringify([local.options, local.fields]) === JSON.stringify([wanted.options, shared]) &&
    without(local.synonyms, wanted.synonyms).length === 0
  );
}

function complete(ctx: Context, index: IndexSnapshot, skipsScan: boolean): void {
  const { creation, database, name } = index;
  const catalog = catalogOf(ctx.keyspace);
  const isNew = catalog.named(database, name) === undefined;
  if (isNew) for (const words of creation) run(ctx, database, words);
  const entry = catalog.named(database, name) ?? fail('ERR invalid search definitions');
  const local = describe(entry);
  const fields = index.fields.slice(local.fields.length);
  const synonyms = without(index.synonyms, local.synonyms);
  for (const field of fields) {
    run(ctx, database, ['FT._ALTERIFNX', name, 'SKIPINITIALSCAN', 'SCHEMA', 'ADD', ...field]);
  }
  for (const [group, term] of synonyms) {
    run(ctx, database, ['FT.SYNUPDATE', name, group, 'SKIPINITIALSCAN', term]);
  }
  for (const alias of without(index.aliases, local.aliases)) {
    // Add the alias directly instead of with FT.ALIASADD. That command refuses an alias that is
    // also an index name. The snapshot can contain such an alias, because an index with the same
    // name may have been created after the alias.
    catalog.setAlias(entry, alias);
    ctx.engine.propagation.replace(database, ['FT._ALIASADDIFNX', alias, name]);
  }
  // If this shard receives the index only after FT.CREATE has finished, scan the keys despite
  // SKIPINITIALSCAN. Keys that belong in the index may have been written here in the meantime.
  const isUnscanned = isNew && entry.definition.skipsInitialScan;
  if (!skipsScan && (isUnscanned || fields.length + synonyms.length > 0)) {
    indexerOf(ctx.engine).rescan(entry);
    ctx.engine.propagation.replace(database, ['FT._SYNC', 'RESCAN', name]);
  }
}

function adoptDictionaries(ctx: Context, lists: readonly Words[]): void {
  const dictionaries = dictionariesOf(ctx);
  const wanted = new Map(lists.map((words) => [words[0], new Set(words.slice(1))]));
  for (const name of new Set([...dictionaries.names, ...wanted.keys()])) {
    const terms = wanted.get(name) ?? new Set<string>();
    const local = [...(dictionaries.terms(name) ?? [])];
    const changes = {
      'FT.DICTDEL': local.filter((term) => !terms.has(term) && dictionaries.delete(name, term)),
      'FT.DICTADD': [...terms].filter((term) => dictionaries.add(name, term)),
    };
    for (const [command, changed] of Object.entries(changes)) {
      for (let at = 0; at < changed.length; at += termsPerCommand) {
        ctx.propagateAs(command, name, ...changed.slice(at, at + termsPerCommand));
      }
    }
  }
}

function without<Item>(items: readonly Item[], others: readonly Item[]): Item[] {
  const known = new Set(others.map((item) => JSON.stringify(item)));
  return items.filter((item) => !known.has(JSON.stringify(item)));
}

/** Runs an index command within the command that is executing, and discards the inner reply. */
function run(ctx: Context, database: number, words: Words): void {
  const { args, db, keyspace, reply } = ctx;
  const handler = indexHandlers[asciiLower(words[0]) as keyof typeof indexHandlers];
  const bounds = new Int32Array(2 * words.length);
  for (let i = 0, at = 0; i < words.length; i++) {
    bounds[2 * i] = at;
    at += words[i].length;
    bounds[2 * i + 1] = at;
  }
  const mark = reply.mark();
  ctx.db = keyspace.databases[database];
  try {
    const bytes = latin1Bytes(words.join(''));
    args.during({ bytes, bounds, count: words.length }, () => handler(ctx));
  } finally {
    ctx.db = db;
  }
  reply.rewind(mark);
}
