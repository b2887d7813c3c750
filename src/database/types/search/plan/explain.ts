/**
 * Prints a query in the format of FT.EXPLAIN, after its words have been expanded with stems,
 * synonyms and phonetic codes.
 */

import { asciiUpper } from '../../../../common/base/ascii.ts';
import { formatGeneral } from '../../../../common/base/digits/decimal.ts';
import { checkSize } from '../query/limits.ts';
import { fixedText } from '../query/numbers.ts';
import {
  childrenOf,
  type NumericNode,
  type PatternNode,
  type QueryNode,
  type TagValue,
  type VectorNode,
} from '../query/tree.ts';

/** `textFields` are the names of the TEXT fields, in the order of the schema. */
export function explainLines(root: QueryNode, textFields: readonly string[]): string[] {
  const lines: string[] = [];
  let bytes = 0;
  const add = (line: string): void => {
    bytes += line.length;
    checkSize(bytes);
    lines.push(line);
  };
  const print = (node: QueryNode, indent: string): void => {
    const fields = node.fields && new Set(node.fields);
    const scope = fields && textFields.filter((name) => fields.has(name));
    const prefix = scope === undefined ? '' : `@${scope.join('|') || 'NULL'}:`;
    const [head, tail] = frameOf(node);
    if (tail === undefined) {
      add(indent + prefix + head + attributesOf(node));
      return;
    }
    add(indent + prefix + head);
    for (const child of childrenOf(node)) print(child, `${indent}  `);
    if (node.kind === 'tag') {
      for (const line of node.values.flatMap(tagLines)) add(`${indent}  ${line}`);
    }
    add(indent + tail + attributesOf(node));
  };
  print(root, '');
  return lines;
}

/**
 * Returns the single line of a leaf node. For a node with children, returns the opening and closing
 * lines.
 */
function frameOf(node: QueryNode): [string] | [string, string] {
  switch (node.kind) {
    case 'term':
      return [(node.text || '""') + (node.isExpansion ? '(expanded)' : '')];
    case 'fuzzy':
      return [`FUZZY{${node.text}}`];
    case 'intersection':
      return [node.isPhrase ? 'EXACT {' : 'INTERSECT {', '}'];
    case 'union':
      return ['UNION {', '}'];
    case 'not':
      return ['NOT{', '}'];
    case 'optional':
      return ['OPTIONAL{', '}'];
    case 'tag':
      return [`TAG:@${node.field} {`, '}'];
    case 'numeric':
      return [`NUMERIC {${rangeText(node)}}`];
    case 'geo': {
      const center = `${fixedText(node.longitude)},${fixedText(node.latitude)}`;
      return [`GEO ${node.field}:{${center} --> ${fixedText(node.radius)} ${node.unit}}`];
    }
    case 'shape':
      return [`GEOSHAPE{${asciiUpper(node.relation)} ${node.shape}}`];
    case 'knn':
    case 'vectorRange': {
      const clause = `{${vectorText(node)}}`;
      return node.filter === undefined ? [`VECTOR ${clause}`] : ['VECTOR {', `} => ${clause}`];
    }
    case 'missing':
      return [`ISMISSING{${node.field}}`];
    case 'all':
      return ['<WILDCARD>'];
    case 'nothing':
      return ['<empty>'];
    default:
      return [patternText(node)];
  }
}

export function patternText({ kind, text }: PatternNode): string {
  const before = kind === 'suffix' || kind === 'infix' ? '*' : '';
  const after = kind === 'prefix' || kind === 'infix' ? '*' : '';
  return `${asciiUpper(kind)}{${before}${text}${after}}`;
}

function tagLines(value: TagValue): string[] {
  if (value.kind !== 'words') return [patternText(value)];
  if (value.words.length === 1) return [value.words[0] || '""'];
  return ['INTERSECT {', ...value.words.map((word) => `  ${word}`), '}'];
}

export function rangeText({ field, min, max, excludesMin, excludesMax }: NumericNode): string {
  const below = excludesMin ? '<' : '<=';
  const above = excludesMax ? '<' : '<=';
  return `${fixedText(min)} ${below} @${field} ${above} ${fixedText(max)}`;
}

function vectorText(node: VectorNode): string {
  const search =
    node.kind === 'knn'
      ? `K=${node.limit} nearest vectors to`
      : `Vectors that are within ${shortText(node.limit)} distance radius from`;
  return [
    `${search} \`$${node.blobName}\` in vector index associated with field @${node.field}`,
    ...node.options.map(([name, value]) => `${name} = ${value}`),
    ...(node.alias === undefined ? [] : [`yields distance as \`${node.alias}\``]),
  ].join(', ');
}

/** Formats a non-negative number as C's `%g` does. */
function shortText(value: number): string {
  return Number.isFinite(value) ? formatGeneral(Math.abs(value), 6, false) : 'inf';
}

function attributesOf({ weight = 1, slop = -1, inOrder = false }: QueryNode): string {
  const attributes = [
    ...(weight === 1 ? [] : [`$weight: ${shortText(weight)};`]),
    ...(slop === -1 ? [] : [`$slop: ${slop};`]),
    ...(inOrder || slop !== -1 ? [`$inorder: ${inOrder};`] : []),
  ];
  return attributes.length === 0 ? '' : ` => { ${attributes.join(' ')} }`;
}
