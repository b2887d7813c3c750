/**
 * The filter expressions that select series by their labels:
 *
 *   name=value    name=(a,b)     the label has one of the values
 *   name!=value   name!=(a,b)    the label is missing or has another value
 *   name=                        the label is missing
 *   name!=                       the label is present
 */
import type { Args } from '../../engine/args.ts';
import { refuse } from './command-support.ts';
import type { Label } from './labels.ts';

export interface Matcher {
  readonly name: string;
  /** The values to match, or undefined to match any value. */
  readonly values: ReadonlySet<string> | undefined;
  readonly isNegated: boolean;
}

/** A matcher of the form `name=value` or `name=(a,b)`, which the label index can look up. */
export interface PositiveMatcher extends Matcher {
  readonly values: ReadonlySet<string>;
}

const filterBytesMax = 4 * 1024 * 1024;
const matchersMax = 1024;
const malformed = 'failed parsing labels';

/** Parses the arguments [from, end). At least one matcher must be positive. */
export function parseFilter(args: Args, from: number, end: number): Matcher[] {
  if (end - from > matchersMax) refuse(`a query cannot have more than ${matchersMax} filters`);
  const matchers: Matcher[] = [];
  for (let i = from, bytes = 0; i < end; i++) {
    bytes += args.length(i);
    if (bytes > filterBytesMax) refuse('the filters of a query cannot be larger than 4 MiB');
    matchers.push(parseMatcher(args.text(i)));
  }
  return matchers.some(isPositive) ? matchers : refuse('please provide at least one matcher');
}

export function isPositive(matcher: Matcher): matcher is PositiveMatcher {
  return !matcher.isNegated && matcher.values !== undefined;
}

export function matches(labels: readonly Label[], matchers: readonly Matcher[]): boolean {
  return matchers.every(
    ({ isNegated, name, values }) =>
      labels.some((label) => label[0] === name && (values?.has(label[1]) ?? true)) !== isNegated,
  );
}

function parseMatcher(text: string): Matcher {
  const isNegated = text.includes('!=');
  const operator = isNegated ? '!=' : '=';
  const at = text.indexOf(operator);
  if (at < 0) refuse(malformed);
  if (text[at + operator.length] === '(') {
    const list = text.slice(at + operator.length + 1, -1);
    const values = list === '' ? [] : list.split(',');
    if (at === 0 || !text.endsWith(')') || values.includes('')) refuse(malformed);
    return { name: text.slice(0, at), values: new Set(values), isNegated };
  }
  // As in Redis, repeated operators count as one, and a second operator ends the value.
  const [name, value] = text.split(isNegated ? /[!=]/ : '=').filter((part) => part !== '');
  if (name === undefined) refuse(malformed);
  if (value === undefined) return { name, values: undefined, isNegated: !isNegated };
  return { name, values: new Set([value]), isNegated };
}
