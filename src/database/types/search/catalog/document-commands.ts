/** The commands of RediSearch 1 that read and write hashes through an index. */
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import { formatDouble } from '../../../../common/base/number.ts';
import type { ReplyWriter } from '../../../../common/resp/reply-writer.ts';
import { eventClasses } from '../../../../storage/keyspace/events.ts';
import { encodings, types } from '../../../../storage/values/value.ts';
import type { Context } from '../../../engine/context.ts';
import { RequestBuilder } from '../../../engine/large-requests/request-builder.ts';
import { fail } from '../../../engine/reply-error.ts';
import { refuse } from '../errors.ts';
import type { QueryContext } from '../execute/query-context.ts';
import { IndexFilter } from '../index/index-filter.ts';
import { KeyDocument } from '../index/key-document.ts';
import type { IndexReader } from '../index/reader.ts';
import type { IndexDefinition } from '../schema/definition.ts';
import { doubleOf, Words } from '../schema/words.ts';
import { languageNamed } from '../text/languages.ts';
import { entryOf, openIndex } from './access.ts';
import { indexerOf } from './indexer.ts';
import { mayRead } from './permissions.ts';

export const documentHandlers = {
  'ft.add': add,
  'ft.del': remove,
  'ft.get': (ctx: Context) => get(ctx, false),
  'ft.mget': (ctx: Context) => get(ctx, true),
  'ft.synadd': () => fail('No longer supported, use FT.SYNUPDATE'),
};

function specialFields({ languageField, payloadField, scoreField }: IndexDefinition) {
  return {
    language: languageField ?? '__language',
    payload: payloadField ?? '__payload',
    score: scoreField ?? '__score',
  };
}

/** FT.ADD index key score [REPLACE [PARTIAL] [NOCREATE]] [option ...] FIELDS ... */
function add(ctx: Context): void {
  const { args, db, keyspace, reply } = ctx;
  const { definition } = entryOf(ctx, args.text(1));
  const key = args.text(2);
  const { condition, creates, isPartial, pairs, replaces } = parseAddition(ctx, definition);
  let ref = ctx.writeType(2, types.hash);
  if (ref === 0 && !creates) refuse('DOC_NOT_FOUND', 'Document does not exist');
  if (ref !== 0 && !replaces) refuse('DOCUMENT_EXISTS', 'Document already exists');
  if (ref !== 0 && condition !== undefined) {
    const document = new KeyDocument(keyspace, definition);
    const fieldNamed = (name: string) => definition.fields.find((field) => field.name === name);
    if (!document.open(ref) || !condition.accepts(key, document, fieldNamed)) {
      reply.simple('NOADD');
      return;
    }
  }
  if (ref !== 0 && !isPartial) {
    indexerOf(ctx.engine).deleteKeys(db.index, [key]);
    ref = 0;
  }
  const { hashes } = keyspace.values;
  ref ||= db.addCollection(
    args.bytes,
    args.start(2),
    args.end(2),
    types.hash,
    encodings.listpack,
    hashes.create(),
  );
  for (let i = 0; i < pairs.length; i += 2) {
    const [field, value] = [latin1Bytes(pairs[i]), latin1Bytes(pairs[i + 1])];
    hashes.set(ref, field, 0, field.length, value, 0, value.length);
  }
  db.fieldsChanged(ref);
  ctx.changed(2, eventClasses.hash, 'hset');
  const hset = RequestBuilder.of('HSET', key);
  for (const text of pairs) hset.add(text);
  hset.propagate(ctx);
  reply.ok();
}

function parseAddition({ args }: Context, definition: IndexDefinition) {
  const names = specialFields(definition);
  const score = doubleOf(args.text(3)) ?? refuse('ADD_ARGS', 'Could not parse document score');
  if (score < 0 || score > 1) refuse('ADD_ARGS', 'Score must be between 0 and 1');
  const special = score === definition.score ? [] : [names.score, formatDouble(score)];
  const words = new Words(args.texts(4));
  let replaces = false;
  let isPartial = false;
  let creates = true;
  let condition: IndexFilter | undefined;
  while (!words.take('FIELDS')) {
    if (words.take('REPLACE')) replaces = true;
    else if (words.take('PARTIAL')) isPartial = true;
    else if (words.take('NOCREATE')) creates = false;
    else if (words.take('PAYLOAD')) special.push(names.payload, words.text('PAYLOAD'));
    else if (words.take('IF')) condition = new IndexFilter(words.text('IF'), { isLenient: false });
    else if (words.take('LANGUAGE')) {
      special.push(
        names.language,
        languageNamed(words.text('LANGUAGE')) ?? refuse('ADD_ARGS', 'Unsupported language'),
      );
    } else
      refuse(
        'ADD_ARGS',
        words.isAtEnd ? 'No field list found' : `Unknown keyword \`${words.next()}\` provided`,
      );
  }
  const fields: string[] = [];
  while (!words.isAtEnd) fields.push(words.next()!);
  if (fields.length % 2 !== 0 || (fields.length === 0 && !isPartial))
    refuse('ADD_ARGS', 'Fields must be specified in FIELD VALUE pairs');
  // Without fields, a partial update only sets the score.
  if (fields.length + special.length === 0) special.push(names.score, formatDouble(score));
  return { condition, creates, isPartial, pairs: fields.concat(special), replaces };
}

/** FT.DEL index key */
function remove(ctx: Context): void {
  const { args, db } = ctx;
  entryOf(ctx, args.text(1));
  ctx.propagateNothing();
  ctx.reply.integer(indexerOf(ctx.engine).deleteKeys(db.index, [args.text(2)]));
}

/** FT.GET index key, and FT.MGET index key ... */
function get(ctx: Context, isMany: boolean): void {
  const { args, reply } = ctx;
  const index = openIndex(ctx, args.text(1));
  if (index === undefined) return;
  const keys = args.texts(2);
  checkMayRead(ctx, keys);
  if (isMany) reply.array(keys.length);
  for (const key of keys) {
    const exists = ctx.keyspace.find(ctx.db, latin1Bytes(key), 0, key.length) !== 0;
    replyFields(reply, exists ? fieldsOf(index, key) : undefined);
  }
}

export function checkMayRead(ctx: QueryContext, keys: readonly string[]): void {
  if (!keys.every((key) => mayRead(ctx, key))) fail('NOPERM No permissions to access a key');
}

/** The names and values of a document's fields, or undefined if the key is not in the index. */
export function fieldsOf(index: IndexReader, key: string): string[] | undefined {
  const slot = index.documents.find(key);
  if (slot < 0) return undefined;
  const hidden = Object.values(specialFields(index.definition));
  const entries = index.load(slot).entries();
  return entries.filter(([name]) => !hidden.includes(name)).flat();
}

export function replyFields(reply: ReplyWriter, fields: readonly string[] | undefined): void {
  if (fields === undefined) reply.nullBulk();
  else reply.array(fields.length);
  for (const text of fields ?? []) reply.bulkText(text);
}
