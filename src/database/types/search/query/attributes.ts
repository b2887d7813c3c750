/** Parses the attribute lists in a query, such as `=>{$weight: 2; $slop: 1}`. */
import { asciiLower } from '../../../../common/base/ascii.ts';
import { refuse } from '../errors.ts';
import { integerOf, numberOf } from './numbers.ts';
import { shown, type TokenStream } from './token-stream.ts';
import type { QueryNode, VectorNode } from './tree.ts';

const form = 'attributes are written as =>{$name: value; $name: value}';

/**
 * Parses the list after `=>` and applies it to `node`. `node` is undefined if the expression before
 * `=>` consisted only of stop words.
 */
export function parseAttributes(tokens: TokenStream, node: QueryNode | undefined): void {
  tokens.expect('{', form);
  while (tokens.kind === 'parameter') {
    const name = tokens.take().text;
    tokens.expect(':', form);
    const value = tokens.peek().kind === 'quoted' ? tokens.takeText() : tokens.value(form);
    if (node !== undefined) apply(node, name, value);
    if (!tokens.accept(';')) break;
  }
  tokens.expect('}', form);
}

export function setAlias(node: VectorNode, alias: string): void {
  if (node.alias !== undefined) {
    const names = `${shown(node.alias)} and ${shown(alias)}`;
    refuse('FIELD_DUP', `Distance field was specified twice for vector query: ${names}`);
  }
  node.alias = alias;
}

function apply(node: QueryNode, name: string, value: string): void {
  const invalid = () => refuse('SYNTAX', `Invalid value (${shown(value)}) for \`${shown(name)}\``);
  const attribute = asciiLower(name);
  if (attribute === 'weight') {
    const weight = numberOf(value);
    node.weight = weight >= 0 && Number.isFinite(weight) ? weight : invalid();
  } else if (attribute === 'slop') {
    const slop = integerOf(value);
    node.slop = slop >= -1 ? slop : invalid();
  } else if (attribute === 'inorder') node.inOrder = booleanOf(value) ?? invalid();
  else if (attribute === 'phonetic') node.phonetic = booleanOf(value) ?? invalid();
  else if (node.kind !== 'knn' && node.kind !== 'vectorRange') {
    refuse('OPTION_INVALID', `Invalid attribute ${shown(name)}`);
  } else if (attribute === 'yield_distance_as') setAlias(node, value);
  else node.options.push([name, value]);
}

function booleanOf(text: string): boolean | undefined {
  if (/^(?:true|1)$/i.test(text)) return true;
  return /^(?:false|0)$/i.test(text) ? false : undefined;
}
