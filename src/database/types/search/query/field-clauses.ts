/**
 * Parses the query clauses on fields other than TEXT: tags, ranges, comparisons, shapes and
 * vectors.
 */
import { asciiLower } from '../../../../common/base/ascii.ts';
import { refuse } from '../errors.ts';
import { parseAttributes, setAlias } from './attributes.ts';
import type { Token, TokenKind } from './lexer.ts';
import { fixedText, integerOf, numberOf } from './numbers.ts';
import { failAt, shown, type TokenStream } from './token-stream.ts';
import {
  type DistanceUnit,
  type GeoNode,
  metersPerUnit,
  type NumericNode,
  type PatternNode,
  type QueryNode,
  type ShapeNode,
  type TagValue,
  type VectorNode,
} from './tree.ts';

const rangeForm = 'a range is written as [min max], and a radius as [lon lat radius unit]';
const knnForm = 'a KNN clause is written as =>[KNN k @field $vector]';
const vectorRangeForm = 'a vector range is written as [VECTOR_RANGE radius $vector]';
const relations = ['within', 'contains', 'intersects', 'disjoint'];

interface Bound {
  readonly value: number;
  readonly isExcluded: boolean;
  /**
   * The original text of the bound. It is set only if the bound comes from a query parameter or a
   * command argument.
   */
  readonly given?: string;
}

export function isPattern(kind: TokenKind): kind is PatternNode['kind'] {
  return kind === 'prefix' || kind === 'suffix' || kind === 'infix' || kind === 'wildcard';
}

export function isWord(kind: TokenKind): boolean {
  return kind === 'word' || kind === 'number' || kind === 'parameter';
}

/** Parses what follows `@field:{`. */
export function parseTags(tokens: TokenStream, field: Token): QueryNode {
  const isKnown = tokens.checkField(field, 'TAG');
  const values = [tagValue(tokens)];
  while (tokens.accept('|')) values.push(tagValue(tokens));
  if (!tokens.accept('}') && !(tokens.isDialect1 && tokens.kind === 'end')) rejectInTag(tokens);
  // In dialect 1, a word after `} |` is another tag of the same list.
  while (tokens.isDialect1 && tokens.kind === '|') {
    const next = tokens.peek(1).kind;
    if (!isWord(next) && !isPattern(next)) break;
    tokens.take();
    values.push(tagValue(tokens));
  }
  return isKnown ? { kind: 'tag', field: field.text, values } : { kind: 'nothing' };
}

function tagValue(tokens: TokenStream): TagValue {
  const { kind } = tokens;
  if (isPattern(kind)) return { kind, text: tokens.takeTerm() };
  if (kind === 'quoted') return { kind: 'words', words: [tokens.takeText()] };
  const words: string[] = [];
  while (isWord(tokens.kind)) words.push(tokens.takeTerm());
  if (words.length > 0) return { kind: 'words', words };
  return kind === '}' || kind === '|' ? tokens.reject('a tag is missing') : rejectInTag(tokens);
}

function rejectInTag(tokens: TokenStream): never {
  const { kind } = tokens;
  if (kind === 'end') tokens.reject("the tag list has no closing '}'");
  if (kind === '"' && tokens.isDialect1) tokens.reject('quoted tags require DIALECT 2');
  const character = kind === 'field' ? '@' : kind;
  if (character.length > 1)
    tokens.reject('escape punctuation and spaces in a tag with a backslash');
  return tokens.reject(`escape '${character}' in a tag as '\\${character}'`);
}

/** Parses what follows `@field:[`. */
export function parseBrackets(tokens: TokenStream, field: Token): QueryNode {
  if (tokens.isDialect1) {
    const isNew = [...relations, 'vector_range'].some((keyword) => tokens.isKeyword(keyword));
    if (isNew) tokens.reject('shapes and vector ranges require DIALECT 2');
  }
  if (tokens.isKeyword('vector_range')) return parseVectorRange(tokens, field);
  if (tokens.kind === 'word' && tokens.peek(1).kind === 'parameter') {
    return parseShape(tokens, field);
  }
  const first = parseBound(tokens);
  const isSingle = !tokens.isDialect1 && !first.isExcluded && tokens.kind === ']';
  const second = isSingle ? first : parseBound(tokens);
  if (tokens.accept(']')) {
    if (!tokens.checkField(field, 'NUMERIC')) return { kind: 'nothing' };
    const node = rangeOf(field.text, first, second);
    if (node.min > node.max && first.given === undefined && second.given === undefined) {
      const range = `@${shown(field.text)}:[${fixedText(node.min)} ${fixedText(node.max)}]`;
      refuse('SYNTAX', `Invalid numeric range (min > max): ${range}`);
    }
    return node;
  }
  const third = parseBound(tokens);
  const unit = asciiLower(tokens.value(rangeForm));
  tokens.expect(']', rangeForm);
  if (!tokens.checkField(field, 'GEO')) return { kind: 'nothing' };
  const [longitude, latitude, radius] = [first, second, third].map(({ value, given }) =>
    Number.isNaN(value)
      ? refuse('NUMERIC_VALUE_INVALID', `Invalid numeric value (${shown(given ?? '')})`)
      : value,
  ) as [number, number, number];
  if (!isDistanceUnit(unit)) refuse('SYNTAX', 'Invalid GeoFilter unit');
  return checkedCircle({ kind: 'geo', field: field.text, longitude, latitude, radius, unit });
}

export function isDistanceUnit(text: string): text is DistanceUnit {
  return Object.hasOwn(metersPerUnit, text);
}

export function checkedCircle(node: GeoNode): GeoNode {
  const { longitude, latitude, radius } = node;
  if (Math.abs(longitude) > 180 || Math.abs(latitude) > 90)
    refuse('SYNTAX', 'Invalid GeoFilter lat/lon');
  return radius > 0 ? node : refuse('SYNTAX', 'Invalid GeoFilter radius');
}

function parseBound(tokens: TokenStream): Bound {
  let isExcluded = tokens.accept('(');
  let sign = 1;
  for (;;) {
    if (tokens.accept('-')) sign = -sign;
    else if (tokens.isDialect1 && tokens.accept('(')) isExcluded = true;
    else break;
  }
  if (tokens.kind !== 'parameter') {
    return { value: sign * numberOf(tokens.expect('number', rangeForm).text), isExcluded };
  }
  const bound = boundOf(tokens.takeText());
  return { ...bound, value: sign * bound.value, isExcluded: isExcluded || bound.isExcluded };
}

/** Parses a bound that was given as a command argument, such as `(5`. */
export function boundOf(given: string): Bound {
  const isExcluded = given.startsWith('(');
  return { value: numberOf(isExcluded ? given.slice(1) : given), isExcluded, given };
}

export function rangeOf(field: string, min: Bound, max: Bound): NumericNode {
  if (Number.isNaN(min.value)) refuse('PARSE_ARGS', `Bad lower range: ${shown(min.given ?? '')}`);
  if (Number.isNaN(max.value)) refuse('PARSE_ARGS', `Bad upper range: ${shown(max.given ?? '')}`);
  return {
    kind: 'numeric',
    field,
    min: min.value,
    max: max.value,
    excludesMin: min.isExcluded,
    excludesMax: max.isExcluded,
  };
}

/** Parses what follows `@field` in `@field >= 5`. */
export function parseComparison(tokens: TokenStream, field: Token): QueryNode {
  if (tokens.isDialect1) tokens.reject('comparison operators require DIALECT 2');
  const operator = tokens.take().text;
  if (tokens.kind === '(') tokens.reject('a comparison needs a number');
  const bound = { ...parseBound(tokens), isExcluded: operator.length === 1 };
  tokens.checkField(field, 'NUMERIC');
  const min = operator[0] === '<' ? boundOf('-inf') : bound;
  const max = operator[0] === '>' ? boundOf('inf') : bound;
  const range = rangeOf(field.text, min, max);
  return operator === '!=' ? { kind: 'not', child: range } : range;
}

function parseShape(tokens: TokenStream, field: Token): ShapeNode {
  const relation = asciiLower(tokens.take().text) as ShapeNode['relation'];
  if (!relations.includes(relation)) {
    refuse('SYNTAX', `Syntax error: Expecting a geoshape predicate at offset ${tokens.peek().at}`);
  }
  const shape = tokens.takeText();
  tokens.expect(']', 'a shape clause is written as [WITHIN $shape]');
  tokens.checkField(field, 'GEOSHAPE');
  return { kind: 'shape', field: field.text, relation, shape };
}

/** Parses what follows `ismissing(`. */
export function parseMissing(tokens: TokenStream): QueryNode {
  const form = 'the function is written as ismissing(@field)';
  const token = tokens.expect('field', form);
  tokens.expect(')', form);
  const field = tokens.context.field(token.text) ?? failAt('Unknown field', token);
  if (field.indexesMissing) return { kind: 'missing', field: token.text };
  return failAt("'ismissing' requires defining the field with 'INDEXMISSING'", token);
}

function parseVectorRange(tokens: TokenStream, field: Token): VectorNode {
  tokens.take();
  if (tokens.kind === 'word') tokens.reject(vectorRangeForm);
  const given = tokens.value(vectorRangeForm);
  const limit = numberOf(given);
  if (Number.isNaN(limit))
    refuse('NUMERIC_VALUE_INVALID', `Invalid numeric value (${shown(given)})`);
  const vector = parseVector(tokens, vectorRangeForm);
  tokens.expect(']', vectorRangeForm);
  tokens.checkField(field, 'VECTOR');
  return { kind: 'vectorRange', field: field.text, limit, ...vector, options: [] };
}

/** Parses what follows `=>[`. */
export function parseKnn(tokens: TokenStream, filter: QueryNode): VectorNode {
  if (!tokens.isKeyword('knn')) tokens.reject(knnForm);
  tokens.take();
  const count = tokens.peek();
  if (!count.isParameter && !/^\d+$/.test(count.text)) tokens.reject(knnForm);
  const given = tokens.value(knnForm);
  const limit = integerOf(given);
  if (!(limit >= 0)) {
    refuse(
      'NUMERIC_VALUE_INVALID',
      `Invalid numeric value (${shown(given)}) for parameter \`${shown(count.text)}\``,
    );
  }
  const field = tokens.expect('field', knnForm);
  const node: VectorNode = {
    kind: 'knn',
    field: field.text,
    limit,
    ...parseVector(tokens, knnForm),
    options: [],
    ...(filter.kind === 'all' ? {} : { filter }),
  };
  while (tokens.kind === 'word') {
    const name = tokens.take().text;
    const value = tokens.value(`${shown(name)} needs a value`);
    if (asciiLower(name) === 'as') setAlias(node, value);
    else node.options.push([name, value]);
  }
  tokens.expect(']', knnForm);
  tokens.checkField(field, 'VECTOR');
  if (tokens.accept('=>')) parseAttributes(tokens, node);
  node.alias ??= `__${field.text}_score`;
  return node;
}

function parseVector(tokens: TokenStream, form: string): { blob: string; blobName: string } {
  if (tokens.kind !== 'parameter') tokens.reject(form);
  return { blobName: tokens.peek().text, blob: tokens.takeText() };
}
