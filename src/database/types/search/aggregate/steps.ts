/** Parses the pipeline steps of FT.AGGREGATE and FT.HYBRID, such as LOAD, APPLY and GROUPBY. */
import { asciiLower, asciiUpper } from '../../../../common/base/ascii.ts';
import type { Args } from '../../../engine/args.ts';
import { refuse } from '../errors.ts';
import { Expression } from '../expression/expression.ts';
import {
  integerArgument,
  integerAt,
  keywordAt,
  listArgument,
  textArgument,
} from '../query/arguments.ts';
import { shown } from '../query/token-stream.ts';
import { pipelineBytesMax, propertiesMax, stepsMax } from './limits.ts';
import { parseReducer, type Reducer } from './reducers.ts';

export type Step = LoadStep | ExpressionStep | GroupStep | ArrangeStep;

export interface LoadStep {
  readonly kind: 'load';
  /** Undefined for `LOAD *`. */
  readonly fields: readonly { readonly path: string; readonly name: string }[] | undefined;
}

export interface ExpressionStep {
  readonly kind: 'expression';
  readonly expression: Expression;
  /** The property that APPLY sets. Undefined for FILTER. */
  readonly name: string | undefined;
}

export interface GroupStep {
  readonly kind: 'group';
  readonly properties: readonly string[];
  readonly reducers: readonly { readonly reducer: Reducer; readonly name: string }[];
}

/** SORTBY, LIMIT, or both. */
export interface ArrangeStep {
  readonly kind: 'arrange';
  keys: readonly { readonly property: string; readonly isAscending: boolean }[];
  offset: number;
  limit: number | undefined;
}

export class StepParser {
  readonly steps: Step[] = [];
  readonly #isHybrid: boolean;
  #expressionBytes = 0;

  constructor(command: 'aggregate' | 'hybrid') {
    this.#isHybrid = command === 'hybrid';
  }

  /**
   * Parses the step that starts at argument `at`, and returns the index of the argument after the
   * step. Returns `at` if no step starts there.
   */
  parse(args: Args, at: number): number {
    if (this.steps.length > stepsMax)
      refuse('LIMIT_OVER', `A pipeline can have at most ${stepsMax} steps`);
    switch (keywordAt(args, at)) {
      case 'LOAD':
        return this.#load(args, at + 1);
      case 'APPLY':
        return this.#expression(args, at + 1, true);
      case 'FILTER':
        return this.#expression(args, at + 1, false);
      case 'GROUPBY':
        return this.#group(args, at + 1);
      case 'SORTBY':
        return this.#sort(args, at + 1);
      case 'LIMIT':
        return this.#limit(args, at + 1);
      default:
        return at;
    }
  }

  /** The last SORTBY or LIMIT step, or undefined if there is none or a GROUPBY follows it. */
  get lastArrangement(): ArrangeStep | undefined {
    const step = this.steps.findLast(({ kind }) => kind === 'arrange' || kind === 'group');
    return step?.kind === 'arrange' ? step : undefined;
  }

  addLimit(offset: number, limit: number): void {
    // In FT.HYBRID, LIMIT is merged with an earlier SORTBY only if no step lies between them.
    // Clients send FILTER between the two, and that filter must see every row.
    const earlier = this.lastArrangement;
    if (earlier === undefined || (this.#isHybrid && earlier !== this.steps.at(-1))) {
      this.steps.push({ kind: 'arrange', keys: [], offset, limit });
    } else Object.assign(earlier, { offset, limit });
  }

  #load(args: Args, at: number): number {
    if (this.steps.some(({ kind }) => kind === 'group')) {
      refuse('QUERY_BAD', 'LOAD cannot be applied after projectors or reducers');
    }
    if (textArgument(args, at, 'LOAD') === '*') {
      this.steps.push({ kind: 'load', fields: undefined });
      return at + 1;
    }
    if (!(integerAt(args, at) >= 0))
      refuse('PARSE_ARGS', 'Bad arguments for LOAD: Expected number of fields or `*`');
    const words = boundedList(args, at, 'LOAD');
    const fields: { path: string; name: string }[] = [];
    for (let i = 0; i < words.length; i++) {
      const path = withoutAt(words[i]);
      let name = path;
      if (asciiUpper(words[i + 1] ?? '') === 'AS') {
        i += 2;
        name =
          words[i] ?? refuse('PARSE_ARGS', 'LOAD path AS name - must be accompanied with NAME');
      }
      fields.push({ path, name });
    }
    this.steps.push({ kind: 'load', fields });
    return at + 1 + words.length;
  }

  #expression(args: Args, at: number, isApply: boolean): number {
    const text = textArgument(args, at, 'APPLY/FILTER');
    this.#expressionBytes += text.length;
    if (this.#expressionBytes > pipelineBytesMax) {
      refuse(
        'LIMIT_OVER',
        `The expressions of a pipeline can have at most ${pipelineBytesMax} bytes`,
      );
    }
    const isNamed = isApply && keywordAt(args, at + 1) === 'AS';
    if (isNamed && at + 2 >= args.count) refuse('PARSE_ARGS', 'AS needs argument');
    const name = isNamed ? args.text(at + 2) : text;
    const expression = new Expression(text);
    this.steps.push({ kind: 'expression', expression, name: isApply ? name : undefined });
    return at + (isNamed ? 3 : 1);
  }

  #group(args: Args, from: number): number {
    const properties = boundedList(args, from, 'GROUPBY').map((word) => {
      if (word.startsWith('@')) return word.slice(1);
      const name = shown(word);
      return refuse(
        'PARSE_ARGS',
        `Bad arguments for GROUPBY: Unknown property \`${name}\`. Did you mean \`@${name}\`?`,
      );
    });
    const reducers: { reducer: Reducer; name: string }[] = [];
    let at = from + 1 + properties.length;
    while (keywordAt(args, at) === 'REDUCE') {
      const kind = textArgument(args, at + 1, 'REDUCE');
      const words = boundedList(args, at + 2, shown(kind)).map(withoutAt);
      at += 3 + words.length;
      let name = asciiLower(`__generated_alias${kind}${words.join()}`);
      if (keywordAt(args, at) === 'AS') {
        name = textArgument(args, at + 1, 'AS');
        at += 2;
      }
      if (reducers.push({ reducer: parseReducer(kind, words), name }) > propertiesMax) tooMany();
    }
    this.steps.push({ kind: 'group', properties, reducers });
    return at;
  }

  #sort(args: Args, from: number): number {
    const earlier = this.lastArrangement;
    if (earlier !== undefined && earlier.keys.length > 0) {
      refuse(
        'PARSE_ARGS',
        'Multiple SORTBY steps are not allowed. Sort multiple fields in a single step',
      );
    }
    const words = boundedList(args, from, 'SORTBY');
    const keys: { property: string; isAscending: boolean }[] = [];
    for (const word of words) {
      const direction = asciiUpper(word);
      if (direction === 'ASC' || direction === 'DESC') {
        if (keys.length > 0) keys[keys.length - 1].isAscending = direction === 'ASC';
      } else if (word.startsWith('@') || this.#isHybrid) {
        keys.push({ property: withoutAt(word), isAscending: true });
      } else refuse('PARSE_ARGS', `MISSING ASC or DESC after sort field (${shown(word)})`);
    }
    // As in Redis, a LIMIT before SORTBY applies to the sorted rows.
    if (earlier !== undefined) this.steps.splice(this.steps.indexOf(earlier), 1);
    const step: ArrangeStep = { kind: 'arrange', offset: 0, limit: undefined, ...earlier, keys };
    this.steps.push(step);
    const at = from + 1 + words.length;
    if (keywordAt(args, at) !== 'MAX') return at;
    const max = integerArgument(args, at + 1, 'MAX');
    if (max < 0) refuse('PARSE_ARGS', 'Bad arguments for MAX: Value is outside acceptable bounds');
    step.limit = max || undefined;
    return at + 2;
  }

  #limit(args: Args, at: number): number {
    if (at + 1 >= args.count) refuse('PARSE_ARGS', 'LIMIT requires two arguments');
    const [offset, limit] = [integerAt(args, at), integerAt(args, at + 1)];
    if (!(offset >= 0 && limit >= 0)) refuse('PARSE_ARGS', 'LIMIT needs two numeric arguments');
    if (limit === 0 && offset > 0)
      refuse('LIMIT_OVER', 'The `offset` of the LIMIT must be 0 when `num` is 0');
    this.addLimit(offset, limit);
    return at + 2;
  }
}

function boundedList(args: Args, at: number, option: string): string[] {
  if (integerAt(args, at) > 3 * propertiesMax) tooMany();
  return listArgument(args, at, option);
}

export function tooMany(): never {
  return refuse('LIMIT_OVER', `A pipeline can have at most ${propertiesMax} properties`);
}

function withoutAt(word: string): string {
  return word.startsWith('@') ? word.slice(1) : word;
}
