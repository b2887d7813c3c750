/** Converts the content of a TEXT, TAG or NUMERIC field into the values to index. */
import { trimEnds } from '../../../../common/base/ascii.ts';
import { latin1 } from '../../../../common/base/bytes.ts';
import { parseDouble } from '../../../../common/base/number.ts';
import type { TagField } from '../schema/definition.ts';
import { textBytesMax } from '../settings.ts';
import { foldCase } from '../text/case-folding.ts';
import { type FieldInput, IndexingFailure, type JsonMatch } from './field-index.ts';

const quotedBytesMax = 128;
const elementBytes = 64;

const tooLong = new IndexingFailure('LIMIT_OVER', `The field is longer than ${textBytesMax} bytes`);

/**
 * Returns the matches of a JSON path. If the only match is an array, returns the array's elements
 * instead. Nulls are skipped.
 */
function elementsOf(matches: readonly JsonMatch[]): JsonMatch[] {
  const [first] = matches;
  const elements: readonly JsonMatch[] =
    matches.length === 1 && Array.isArray(first) ? first : matches;
  return elements.filter((element) => element !== null);
}

/** Returns the heap that a field's content takes. */
export function inputBytes(input: FieldInput): number {
  if (input.kind === 'hash') return input.bytes.length;
  let bytes = 0;
  for (const element of elementsOf(input.matches)) {
    bytes += elementBytes + (typeof element === 'string' ? element.length : 0);
  }
  return bytes;
}

export function textsOf(input: FieldInput, type: 'TEXT' | 'TAG'): string[] | IndexingFailure {
  if (input.kind === 'hash') {
    const { bytes } = input;
    return bytes.length > textBytesMax ? tooLong : [latin1(bytes, 0, bytes.length)];
  }
  const texts: string[] = [];
  let length = 0;
  for (const element of elementsOf(input.matches)) {
    const text = typeof element === 'boolean' && type === 'TAG' ? String(element) : element;
    if (typeof text !== 'string') return wrongType(text, type);
    texts.push(text);
    length += text.length + 1;
  }
  return length > textBytesMax ? tooLong : texts;
}

export function numbersOf(input: FieldInput): number[] | IndexingFailure {
  if (input.kind === 'hash') {
    const { bytes } = input;
    const value = bytes.length > textBytesMax ? undefined : parseDouble(bytes, 0, bytes.length);
    if (value !== undefined) return [value];
    const text = latin1(bytes, 0, Math.min(bytes.length, quotedBytesMax));
    return new IndexingFailure('NUMERIC_VALUE_INVALID', `Invalid numeric value: '${text}'`);
  }
  const elements = elementsOf(input.matches);
  const wrong = elements.find((element) => typeof element !== 'number');
  return wrong === undefined ? (elements as number[]) : wrongType(wrong, 'NUMERIC');
}

export function tagsOf(
  texts: readonly string[],
  field: TagField,
  tagsMax: number,
): string[] | IndexingFailure {
  const { indexesEmpty, isCaseSensitive, separator } = field;
  const tags: string[] = [];
  for (const text of texts) {
    const parts = separator === '' ? [text] : text.split(separator, tagsMax + 1);
    if (tags.length + parts.length > tagsMax) {
      return new IndexingFailure('LIMIT_OVER', `The field has more than ${tagsMax} tags`);
    }
    for (const part of parts) {
      const tag = separator === '' ? part : trimEnds(part);
      if (tag !== '' || indexesEmpty) tags.push(isCaseSensitive ? tag : foldCase(tag));
    }
  }
  return tags;
}

function wrongType(match: JsonMatch, type: string): IndexingFailure {
  const kind = Array.isArray(match) ? 'nested array' : typeof match;
  return new IndexingFailure(
    'JSON_TYPE_INVALID',
    `Invalid JSON type: a ${type} field cannot index this ${kind}`,
  );
}
