/** Parses the fields of FT.CREATE and FT.ALTER. */
import { refuse } from '../errors.ts';
import { pathKind } from '../index/json-source.ts';
import {
  type Field,
  type FieldBase,
  fieldsMax,
  type IndexDefinition,
  narrowTextFieldsMax,
  textFieldsMax,
} from './definition.ts';
import { parseVector } from './vector-parser.ts';
import { badArgument, doubleOf, type Words } from './words.ts';

type Common = { -readonly [Name in keyof FieldBase]: FieldBase[Name] };

/** Parses the remaining arguments as fields, and returns the definition with those fields added. */
export function withFields(definition: IndexDefinition, words: Words): IndexDefinition {
  const fields = [...definition.fields];
  while (!words.isAtEnd) {
    if (fields.length === fieldsMax)
      refuse('LIMIT_OVER', `Schema is limited to ${fieldsMax} fields`);
    fields.push(parseField(words, { ...definition, fields }));
  }
  const texts = textFieldCount(fields);
  if (texts > textFieldsMax)
    refuse('LIMIT_OVER', `Schema is limited to ${textFieldsMax} TEXT fields`);
  return { ...definition, fields, isWide: definition.isWide || texts > narrowTextFieldsMax };
}

function textFieldCount(fields: readonly Field[]): number {
  return fields.filter((field) => field.type === 'TEXT' && field.isIndexed).length;
}

function parseField(words: Words, definition: IndexDefinition): Field {
  const { fields } = definition;
  const common = parseNames(words, definition);
  const isJson = definition.keyType === 'JSON';
  const kind = isJson ? pathKind(common.path) : 'single';
  if (words.isAtEnd) refuse('PARSE_ARGS', `Field \`${common.name}\` does not have a type`);
  if (kind === 'invalid') {
    const { name, path } = common;
    refuse(
      'PATH_BAD',
      `Invalid JSONPath '${path}' in attribute '${name}' in index '${definition.name}'`,
    );
  }
  if (words.take('VECTOR')) {
    const parameters = parseVector(words);
    common.indexesMissing = words.take('INDEXMISSING');
    return { type: 'VECTOR', ...common, ...parameters, isMulti: kind === 'multiple' };
  }
  const own = parseType(words, common, isJson);
  parseStorage(words, common);
  if (
    common.isSortable &&
    (isJson || own.type === 'NUMERIC' || (own.type === 'TAG' && own.isCaseSensitive))
  ) {
    common.isUnnormalized = true;
  }
  if (own.type !== 'TEXT') return { ...own, ...common };
  return { ...own, ...common, textNumber: common.isIndexed ? textFieldCount(fields) : -1 };
}

function parseNames(words: Words, { fields }: IndexDefinition): Common {
  const path = words.next()!;
  const name = words.take('AS')
    ? (words.next() ?? refuse('PARSE_ARGS', 'AS requires an argument'))
    : path;
  if (fields.some((field) => field.name === name))
    refuse('QUERY_BAD', `Duplicate field in schema - ${name}`);
  return {
    name,
    path,
    number: fields.length,
    isSortable: false,
    isUnnormalized: false,
    isIndexed: true,
    indexesEmpty: false,
    indexesMissing: false,
    hasSuffixTrie: false,
  };
}

function parseType(words: Words, common: Common, isJson: boolean) {
  if (words.take('TEXT')) return parseText(words, common);
  if (words.take('TAG')) return parseTag(words, common, isJson);
  const type =
    (['NUMERIC', 'GEO', 'GEOSHAPE'] as const).find((name) => words.take(name)) ??
    refuse('PARSE_ARGS', `Invalid field type for field \`${common.name}\``);
  const isFlat = type === 'GEOSHAPE' && !words.take('SPHERICAL') && words.take('FLAT');
  common.indexesMissing = words.take('INDEXMISSING');
  if (type === 'GEOSHAPE') return { type, coordinates: isFlat ? 'FLAT' : 'SPHERICAL' } as const;
  return type === 'GEO' ? ({ type: 'GEO' } as const) : ({ type: 'NUMERIC' } as const);
}

function parseText(words: Words, common: Common) {
  let weight = 1;
  let isStemmed = true;
  let isPhonetic = false;
  for (;;) {
    if (words.take('NOSTEM')) {
      isStemmed = false;
    } else if (words.take('WEIGHT')) {
      weight = doubleOf(words.next() ?? '') ?? badArgument('weight', 'malformed');
    } else if (words.take('PHONETIC')) {
      checkMatcher(words.next() ?? refuse('PARSE_ARGS', 'PHONETIC requires an argument'));
      isPhonetic = true;
    } else if (!takeTermOption(words, common)) {
      return { type: 'TEXT', weight, isStemmed, isPhonetic } as const;
    }
  }
}

function checkMatcher(matcher: string): void {
  if (/^dm:(?:en|fr|pt|es)$/i.test(matcher)) return;
  refuse(
    'QUERY_BAD',
    'Matcher Format: <2 chars algorithm>:<2 chars language>. Support algorithms: double ' +
      'metaphone (dm). Supported languages: English (en), French (fr), Portuguese (pt) and ' +
      'Spanish (es)',
  );
}

function parseTag(words: Words, common: Common, isJson: boolean) {
  let separator = isJson ? '' : ',';
  let isCaseSensitive = false;
  for (;;) {
    if (words.take('SEPARATOR')) {
      separator = words.next() ?? refuse('PARSE_ARGS', 'SEPARATOR requires an argument');
      if (separator.length !== 1) {
        refuse('PARSE_ARGS', `Tag separator must be a single character. Got \`%s\`${separator}`);
      }
    } else if (words.take('CASESENSITIVE')) {
      isCaseSensitive = true;
    } else if (!takeTermOption(words, common)) {
      return { type: 'TAG', separator, isCaseSensitive } as const;
    }
  }
}

/** Consumes one of the options that TEXT and TAG fields share. Returns false if none is next. */
function takeTermOption(words: Words, common: Common): boolean {
  if (words.take('WITHSUFFIXTRIE')) common.hasSuffixTrie = true;
  else if (words.take('INDEXEMPTY')) common.indexesEmpty = true;
  else if (words.take('INDEXMISSING')) common.indexesMissing = true;
  else return false;
  return true;
}

function parseStorage(words: Words, common: Common): void {
  for (;;) {
    if (words.take('SORTABLE')) {
      common.isSortable = true;
      common.isUnnormalized = words.take('UNF');
    } else if (words.take('NOINDEX')) {
      common.isIndexed = false;
    } else {
      break;
    }
  }
  if (common.indexesMissing && !common.isIndexed) {
    refuse(
      'PARSE_ARGS',
      `'Field cannot be defined with both \`NOINDEX\` and \`INDEXMISSING\` \`${common.name}\` '`,
    );
  }
}
