/** Parses the arguments of FT.HYBRID, and rewrites its VSIM clause as a vector query. */
import { asciiUpper } from '../../../../common/base/ascii.ts';
import type { Args } from '../../../engine/args.ts';
import { type CursorRequest, checkLimits, parseCursor } from '../aggregate/request.ts';
import { type Step, StepParser } from '../aggregate/steps.ts';
import { refuse } from '../errors.ts';
import { QueryOptions } from '../execute/options.ts';
import { numberOf } from '../expression/value.ts';
import { integerAt, keywordAt, listArgument, textArgument } from '../query/arguments.ts';
import { shown } from '../query/token-stream.ts';
import type { SearchSettings } from '../settings.ts';

export interface HybridRequest {
  readonly options: QueryOptions;
  readonly text: string;
  readonly vectorField: string;
  /**
   * The VSIM clause, rewritten as a query that yields each match's distance. The query takes its
   * vector from `options.parameters`.
   */
  readonly vectorText: string;
  /** The maximum number of matches that the vector query contributes to the fused ranking. */
  readonly neighborsMax: number;
  readonly fusion: Fusion;
  /** The names that YIELD_SCORE_AS gives to the scores. */
  readonly aliases: { readonly [Part in 'text' | 'vector' | 'combined']?: string | undefined };
  readonly steps: readonly Step[];
  readonly cursor: CursorRequest | undefined;
}

export interface Fusion {
  readonly method: 'RRF' | 'LINEAR';
  /** The maximum number of matches that each query contributes to the fused ranking. */
  readonly window: number;
  readonly constant: number;
  readonly alpha: number;
  readonly beta: number;
}

/** Option values by name. */
type Clause = Map<string, string>;

/** The number of queries, which may be given before SEARCH. */
const subqueryCount = 2;
const rowsDefault = 10;
const neighborsDefault = 10;
const yieldOption = 'YIELD_SCORE_AS';
const vectorParameter = '__hybrid_vector';
const distanceProperty = '__hybrid_distance';

const listedOptions: Readonly<Record<string, readonly string[]>> = {
  KNN: ['K', 'EF_RUNTIME', 'SHARD_K_RATIO', yieldOption],
  RANGE: ['RADIUS', 'EPSILON', yieldOption],
  FILTER: ['POLICY', 'BATCH_SIZE'],
  RRF: ['CONSTANT', 'WINDOW', yieldOption],
  LINEAR: ['ALPHA', 'BETA', 'WINDOW', yieldOption],
};

export function parseHybrid(args: Args, from: number, settings: SearchSettings): HybridRequest {
  return new HybridParser(args, from, settings).request();
}

class HybridParser {
  readonly #args: Args;
  readonly #settings: SearchSettings;
  readonly #options: QueryOptions;
  #at: number;

  constructor(args: Args, from: number, settings: SearchSettings) {
    this.#args = args;
    this.#at = from;
    this.#settings = settings;
    this.#options = new QueryOptions(settings);
  }

  request(): HybridRequest {
    const options = this.#options;
    const search = this.#search();
    const vsim = this.#vsim();
    const combine: Clause = new Map();
    const { cursor, steps } = this.#tail(combine);
    const fusion = fusionOf(combine);
    options.scoresTags = false;
    options.dialect = Math.max(2, options.dialect);
    const vector = vectorOf(vsim.get('vector')!, options.parameters);
    options.parameters = new Map([...options.parameters, [vectorParameter, vector]]);
    const k = countOf(vsim, 'K') ?? neighborsDefault;
    const neighborsMax = vsim.has('RANGE') ? fusion.window : Math.min(k, fusion.window);
    const [text, vectorAlias, combined] = [search, vsim, combine].map((c) => c.get(yieldOption));
    return {
      options,
      text: search.get('SEARCH')!,
      vectorField: vsim.get('VSIM')!,
      vectorText: vectorQuery(vsim, neighborsMax),
      neighborsMax,
      fusion,
      aliases: { text, vector: vectorAlias, combined },
      steps,
      cursor,
    };
  }

  #search(): Clause {
    const clause: Clause = new Map();
    const count = integerAt(this.#args, this.#at);
    if (count > 0 && count !== subqueryCount)
      refuse('PARSE_ARGS', 'FT.HYBRID currently supports only two subqueries');
    if (count === subqueryCount) this.#at++;
    if (this.#keyword() !== 'SEARCH') refuse('SYNTAX', 'SEARCH argument is required');
    this.#single(clause);
    while (this.#keyword() !== 'VSIM') {
      if (this.#at >= this.#args.count) refuse('SYNTAX', 'VSIM argument is required');
      if (this.#keyword() === 'SCORER') this.#at = this.#options.parse(this.#args, this.#at);
      else if (this.#keyword() === yieldOption) this.#single(clause);
      else unknown(this.#args.text(this.#at), 'SEARCH');
    }
    return clause;
  }

  #vsim(): Clause {
    const clause: Clause = new Map();
    const field = textArgument(this.#args, this.#at + 1, 'VSIM');
    if (!field.startsWith('@')) refuse('SYNTAX', 'Missing @ prefix for vector field name');
    clause
      .set('VSIM', field.slice(1))
      .set('vector', textArgument(this.#args, this.#at + 2, 'VSIM'));
    this.#at += 3;
    if (this.#keyword() === 'KNN' || this.#keyword() === 'RANGE') this.#listed(clause);
    if (clause.has('KNN') && !clause.has('K')) refuse('PARSE_ARGS', 'Missing required argument K');
    if (clause.has('RANGE') && !clause.has('RADIUS'))
      refuse('PARSE_ARGS', 'Missing required argument RADIUS');
    // The loop ends at a repeated option, so a second FILTER is parsed as an aggregation step.
    for (let option = this.#keyword(); !clause.has(option); option = this.#keyword()) {
      if (option === 'FILTER' && integerAt(this.#args, this.#at + 1) > 0) this.#listed(clause);
      else if (['FILTER', 'POLICY', 'BATCH_SIZE', 'SHARD_K_RATIO', yieldOption].includes(option)) {
        this.#single(clause);
      } else break;
    }
    return clause;
  }

  #combine(clause: Clause): void {
    if (clause.size > 0) refuse('PARAM_DUP', 'Duplicate COMBINE argument');
    const method = asciiUpper(textArgument(this.#args, ++this.#at, 'COMBINE'));
    if (method !== 'RRF' && method !== 'LINEAR')
      refuse('PARSE_ARGS', 'COMBINE: Invalid value for argument');
    this.#listed(clause);
    if (this.#keyword() === yieldOption) this.#single(clause);
  }

  /** Parses the options after the two queries, in any order. COMBINE is stored in `combine`. */
  #tail(combine: Clause): Pick<HybridRequest, 'cursor' | 'steps'> {
    const args = this.#args;
    const parser = new StepParser('hybrid');
    let cursor: CursorRequest | undefined;
    while (this.#at < args.count) {
      const at = this.#at;
      // NOSORT is ignored: the fused results are already sorted, so it would save no work.
      if (this.#keyword() === 'NOSORT') this.#at++;
      else if (this.#keyword() === 'COMBINE') this.#combine(combine);
      else if (this.#keyword() === 'WITHCURSOR') {
        [cursor, this.#at] = parseCursor(args, at + 1, this.#settings);
      } else this.#at = Math.max(parser.parse(args, at), this.#options.parse(args, at));
      if (this.#at === at) unknown(args.text(at), 'FT.HYBRID');
    }
    const { steps } = parser;
    checkLimits(steps, this.#settings);
    if (parser.lastArrangement?.limit === undefined) parser.addLimit(0, rowsDefault);
    return { cursor, steps };
  }

  #keyword(): string {
    return keywordAt(this.#args, this.#at);
  }

  /** Reads an option with one value. */
  #single(clause: Clause): void {
    const option = this.#keyword();
    put(clause, option, textArgument(this.#args, this.#at + 1, option));
    this.#at += 2;
  }

  /**
   * Reads an option that is followed by a count and that many arguments, which are name-value
   * pairs. For FILTER, the filter's query comes before the pairs.
   */
  #listed(clause: Clause): void {
    const option = this.#keyword();
    const words = listArgument(this.#args, this.#at + 1, option);
    this.#at += 2 + words.length;
    put(clause, option, option === 'FILTER' ? words.shift()! : '');
    for (let i = 0; i < words.length; i += 2) {
      const name = asciiUpper(words[i]);
      if (!listedOptions[option].includes(name)) unknown(words[i], option);
      put(clause, name, words[i + 1] ?? refuse('PARSE_ARGS', `Missing argument value for ${name}`));
    }
  }
}

function put(clause: Clause, name: string, value: string): void {
  if (clause.has(name)) refuse('PARAM_DUP', `Duplicate ${name} argument`);
  clause.set(name, value);
}

function unknown(word: string, clause: string): never {
  return refuse('ARG_UNRECOGNIZED', `Unknown argument \`${shown(word)}\` in ${clause}`);
}

function numberIn(clause: Clause, name: string): number | undefined {
  if (!clause.has(name)) return undefined;
  const value = numberOf(clause.get(name)) ?? Number.NaN;
  const isValid = Number.isFinite(value) && (value >= 0 || name === 'ALPHA' || name === 'BETA');
  return isValid ? value : refuse('SYNTAX', `Invalid ${name} value`);
}

function countOf(clause: Clause, name: string): number | undefined {
  const value = numberIn(clause, name);
  const isValid = value === undefined || (Number.isSafeInteger(value) && value > 0);
  return isValid ? value : refuse('SYNTAX', `Invalid ${name} value`);
}

function fusionOf(clause: Clause): Fusion {
  if (clause.has('ALPHA') !== clause.has('BETA')) {
    refuse('SYNTAX', `Missing value for ${clause.has('ALPHA') ? 'BETA' : 'ALPHA'}`);
  }
  return {
    method: clause.has('LINEAR') ? 'LINEAR' : 'RRF',
    window: countOf(clause, 'WINDOW') ?? 20,
    constant: numberIn(clause, 'CONSTANT') ?? 60,
    alpha: numberIn(clause, 'ALPHA') ?? 0.3,
    beta: numberIn(clause, 'BETA') ?? 0.7,
  };
}

/**
 * Returns the vector for the VSIM argument `word`, which is normally a `$name` reference to a
 * parameter. Older clients send the vector itself instead, and its first byte can happen to be `$`.
 */
function vectorOf(word: string, parameters: ReadonlyMap<string, string>): string {
  const value = word.startsWith('$') ? parameters.get(word.slice(1)) : undefined;
  if (value !== undefined || !/^\$\w+$/.test(word)) return value ?? word;
  return refuse('PARAM_NOT_FOUND', `Parameter not found \`${shown(word.slice(1))}\``);
}

function vectorQuery(vsim: Clause, k: number): string {
  const field = `@${vsim.get('VSIM')!.replace(/[^\w\x80-\xff]/g, '\\$&')}`;
  const written = vsim.get('FILTER') ?? '*';
  const filter = written === '*' ? '' : `(${written})`;
  const policy = asciiUpper(vsim.get('POLICY') ?? 'BATCHES');
  if (!['ADHOC', 'ADHOC_BF', 'BATCHES'].includes(policy)) refuse('SYNTAX', 'Invalid POLICY value');
  countOf(vsim, 'BATCH_SIZE');
  numberIn(vsim, 'SHARD_K_RATIO');
  const attributes = Object.entries({
    YIELD_DISTANCE_AS: distanceProperty,
    EF_RUNTIME: countOf(vsim, 'EF_RUNTIME'),
    EPSILON: numberIn(vsim, 'EPSILON'),
    HYBRID_POLICY: policy !== 'BATCHES' && filter && !vsim.has('RANGE') ? 'ADHOC_BF' : undefined,
  }).flatMap(([name, value]) => (value === undefined ? [] : `$${name}: ${value}`));
  const suffix = `$${vectorParameter}]=>{${attributes.join('; ')}}`;
  if (!vsim.has('RANGE')) return `${filter || '*'}=>[KNN ${k} ${field} ${suffix}`;
  return `${field}:[VECTOR_RANGE ${numberIn(vsim, 'RADIUS')} ${suffix} ${filter}`;
}
