/** Reads the fields of a hash or JSON key, for indexing and for replies. */
import { latin1, latin1Bytes, stringBytesMax } from '../../../../common/base/bytes.ts';
import type { ReplyWriter } from '../../../../common/resp/reply-writer.ts';
import type { Keyspace } from '../../../../storage/keyspace/keyspace.ts';
import type { Element } from '../../../../storage/structures/element.ts';
import { HashCursor } from '../../../../storage/values/hash-cursor.ts';
import { hasTimes } from '../../../../storage/values/timed-root.ts';
import { expiryOf, typeOf, types } from '../../../../storage/values/value.ts';
import { fail } from '../../../engine/reply-error.ts';
import type { IndexDefinition } from '../schema/definition.ts';
import { doubleOf } from '../schema/words.ts';
import { type Language, languageNamed } from '../text/languages.ts';
import type { FieldInput, JsonMatch } from './field-index.ts';
import { JsonSource } from './json-source.ts';
import type { StoredDocument } from './reader.ts';

export class KeyDocument implements StoredDocument {
  readonly #keyspace: Keyspace;
  readonly #definition: IndexDefinition;
  /** Undefined for an index on hashes. */
  readonly #json: JsonSource | undefined;
  readonly #cursor: HashCursor;
  #ref = 0;

  constructor(keyspace: Keyspace, definition: IndexDefinition) {
    this.#keyspace = keyspace;
    this.#definition = definition;
    this.#json = definition.keyType === 'JSON' ? new JsonSource(keyspace) : undefined;
    this.#cursor = new HashCursor(keyspace.arena, keyspace);
  }

  /** Limits the JSON values that one path may give from now on. */
  limitElements(count: number): void {
    if (this.#json !== undefined) this.#json.elementsMax = count;
  }

  /**
   * Selects the key to read. Returns false if the key has expired or is not of the type that the
   * index covers.
   */
  open(ref: number): boolean {
    const keyspace = this.#keyspace;
    this.#ref = ref;
    if (keyspace.isExpired(ref)) return false;
    if (this.#json !== undefined) return this.#json.holds(ref);
    if (typeOf(keyspace.arena, ref) !== types.hash) return false;
    if (!hasTimes(keyspace.arena, ref)) return true;
    this.#cursor.begin(ref);
    return this.#cursor.next();
  }

  /**
   * Returns the time after which the index must check the key again, or infinity if no check is
   * needed. Neither the key nor any hash field in `paths` expires before that time.
   */
  deadlineMs(paths: readonly string[]): number {
    const { arena, values } = this.#keyspace;
    const expiry = expiryOf(arena, this.#ref);
    let deadline = expiry < 0 ? Number.POSITIVE_INFINITY : expiry;
    if (this.#json !== undefined || !hasTimes(arena, this.#ref)) return deadline;
    for (const path of paths) {
      const atMs = values.hashes.timeOf(this.#ref, latin1Bytes(path), 0, path.length);
      if (atMs >= 0) deadline = Math.min(deadline, atMs);
    }
    // If every field of a hash has an expiry time, the key disappears when its last field expires.
    // That cannot happen before the latest expiry time among a few sampled fields, so the key is
    // checked again at that time.
    let lastMs = 0;
    this.#cursor.begin(this.#ref);
    for (let i = 0; i < 16 && this.#cursor.next(); i++) {
      if (this.#cursor.time < 0) return deadline;
      lastMs = Math.max(lastMs, this.#cursor.time);
    }
    return Math.min(deadline, lastMs);
  }

  get language(): Language {
    const { language, languageField } = this.#definition;
    const name = this.scalar(languageField);
    return (typeof name === 'string' && name.length < 32 && languageNamed(name)) || language;
  }

  get score(): number {
    const { score, scoreField } = this.#definition;
    const value = this.scalar(scoreField);
    return (typeof value === 'string' ? doubleOf(value) : value) ?? score;
  }

  get payload(): string | undefined {
    const { payloadField } = this.#definition;
    return payloadField === undefined ? undefined : this.hashValue(payloadField);
  }

  /** Undefined if the document lacks the field. */
  input(path: string): FieldInput | undefined {
    if (this.#json !== undefined) {
      const matches = this.jsonMatches(path);
      return matches.length === 0 ? undefined : { kind: 'json', matches };
    }
    const value = this.#find(path);
    if (value === undefined) return undefined;
    const bytes = value.bytes.subarray(value.start, value.end);
    return { kind: 'hash', bytes: value.isInteger ? bytes.slice() : bytes };
  }

  /**
   * Returns the value of a hash field. For a JSON document, returns the first match of the path if
   * that match is a string, number or boolean.
   */
  scalar(path: string | undefined): string | number | undefined {
    if (path === undefined) return undefined;
    if (this.#json === undefined) return this.hashValue(path);
    const [match] = this.jsonMatches(path);
    if (typeof match === 'boolean') return Number(match);
    return typeof match === 'string' || typeof match === 'number' ? match : undefined;
  }

  entries(): [name: string, value: string][] {
    if (this.#json !== undefined) return [['$', this.jsonTexts('$')[0]]];
    const cursor = this.#cursor;
    const entries: [string, string][] = [];
    for (cursor.begin(this.#ref); cursor.next();) {
      if (!this.#isPayload(cursor.field))
        entries.push([textOf(cursor.field), textOf(cursor.value)]);
    }
    return entries;
  }

  replyEntries(reply: ReplyWriter): void {
    if (this.#json !== undefined || this.#definition.payloadField !== undefined) {
      const entries = this.entries();
      reply.map(entries.length);
      for (const text of entries.flat()) reply.bulkText(text);
      return;
    }
    const cursor = this.#cursor;
    const { field, value } = cursor;
    reply.map(this.#keyspace.values.hashes.visible(this.#ref));
    for (cursor.begin(this.#ref); cursor.next();) {
      reply.bulk(field.bytes, field.start, field.end);
      reply.bulk(value.bytes, value.start, value.end);
    }
  }

  hashValue(name: string): string | undefined {
    const value = this.#json === undefined ? this.#find(name) : undefined;
    return value === undefined ? undefined : textOf(value);
  }

  jsonMatches(path: string): JsonMatch[] {
    return this.#json?.matches(this.#ref, path) ?? [];
  }

  jsonTexts(path: string): string[] {
    return this.#json?.texts(this.#ref, path) ?? [];
  }

  #find(name: string): Element | undefined {
    const { hashes } = this.#keyspace.values;
    return hashes.get(this.#ref, latin1Bytes(name), 0, name.length) ? hashes.value : undefined;
  }

  #isPayload(field: Element): boolean {
    const { payloadField } = this.#definition;
    return field.length === payloadField?.length && textOf(field) === payloadField;
  }
}

function textOf({ bytes, end, start }: Element): string {
  if (end - start > stringBytesMax) fail('ERR a field of the document is too long');
  return latin1(bytes, start, end);
}
