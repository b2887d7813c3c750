/** The options that FT.SEARCH, FT.AGGREGATE and FT.HYBRID share. */
import type { Args } from '../../../engine/args.ts';
import { refuse } from '../errors.ts';
import {
  integerArgument,
  integerAt,
  keywordAt,
  listArgument,
  textArgument,
} from '../query/arguments.ts';
import { shown } from '../query/token-stream.ts';
import type { QueryNode } from '../query/tree.ts';
import { type Language, languageNamed } from '../text/languages.ts';
import { isScorer, type Scorer } from './scoring.ts';

/** The server's settings that affect queries. */
export interface QuerySettings {
  readonly defaultDialect: number;
  readonly timeoutMs: number;
  readonly onTimeout: string;
  readonly defaultScorer: Scorer;
  readonly groupsMax: number;
  readonly prefixLengthMin: number;
  readonly expansionsMax: number;
  readonly searchResultsMax: number;
  readonly tanhFactor: number;
}

const dialectMax = 4;
const tanhFactorMax = 10_000;

export class QueryOptions {
  readonly settings: QuerySettings;
  dialect: number;
  /** True if the request has the option DIALECT. */
  namesDialect = false;
  timeoutMs: number;
  /** If true, reaching the timeout or a limit on term expansion gives a warning, not an error. */
  allowsPartial: boolean;
  parameters: ReadonlyMap<string, string> = new Map();
  isVerbatim = false;
  keepsStopWords = false;
  /** -1 if the terms may be any distance apart. */
  slop = -1;
  inOrder = false;
  /** If undefined, the query uses the language of the index. */
  language: Language | undefined;
  scorer: Scorer;
  tanhFactor: number;
  /** False in FT.HYBRID, where a tag selects documents but adds nothing to their scores. */
  scoresTags = true;
  payload: string | undefined;
  keys: readonly string[] | undefined;
  fields: readonly string[] | undefined;
  format: 'STRING' | 'EXPAND' = 'STRING';
  /** The FILTER and GEOFILTER options of FT.SEARCH. */
  readonly filters: QueryNode[] = [];
  /** If true, the query collects the counters that FT.PROFILE reports. */
  isProfiled = false;

  constructor(settings: QuerySettings) {
    this.settings = settings;
    this.dialect = settings.defaultDialect;
    this.timeoutMs = settings.timeoutMs;
    this.scorer = settings.defaultScorer;
    this.tanhFactor = settings.tanhFactor;
    this.allowsPartial = settings.onTimeout === 'return';
  }

  /** True if the value of a JSON path is an array of all its matches, and not the first match. */
  get listsMatches(): boolean {
    return this.dialect >= 3 || this.format === 'EXPAND';
  }

  /**
   * Parses the option at `at` and returns the position after it. Returns `at` if the argument there
   * is not one of the shared options.
   */
  parse(args: Args, at: number): number {
    const option = keywordAt(args, at);
    if (this.#parseFlag(option)) return at + 1;
    if (this.#parseValue(option, args, at + 1)) return at + 2;
    if (option !== 'PARAMS' && option !== 'INKEYS' && option !== 'INFIELDS') return at;
    const list = listArgument(args, at + 1, option);
    if (option === 'PARAMS') this.#setParameters(list);
    else if (option === 'INKEYS') this.keys = list;
    else this.fields = list.length > 0 ? list : undefined;
    return at + 2 + list.length;
  }

  #parseFlag(option: string): boolean {
    if (option === 'VERBATIM') this.isVerbatim = true;
    else if (option === 'NOSTOPWORDS') this.keepsStopWords = true;
    else if (option === 'INORDER') this.inOrder = true;
    else if (option === 'PARTIAL') this.allowsPartial = true;
    else return false;
    return true;
  }

  #parseValue(option: string, args: Args, at: number): boolean {
    switch (option) {
      case 'DIALECT':
        this.dialect = dialectAt(args, at);
        this.namesDialect = true;
        return true;
      case 'TIMEOUT':
        if (at >= args.count) refuse('PARSE_ARGS', 'Need argument for TIMEOUT');
        this.timeoutMs = integerAt(args, at);
        return (
          this.timeoutMs >= 0 || refuse('PARSE_ARGS', 'TIMEOUT requires a non negative integer')
        );
      case 'SLOP':
        this.slop = Math.max(-1, integerArgument(args, at, option));
        return true;
      case 'LANGUAGE':
        this.language =
          languageNamed(textArgument(args, at, option)) ?? refuse('QUERY_BAD', 'No such language');
        return true;
      case 'SCORER': {
        const name = textArgument(args, at, option);
        this.scorer = isScorer(name) ? name : refuse('QUERY_BAD', `No such scorer ${shown(name)}`);
        return true;
      }
      case 'BM25STD_TANH_FACTOR':
        this.tanhFactor = tanhFactorAt(args, at);
        return true;
      case 'EXPANDER':
        textArgument(args, at, option);
        return true;
      case 'PAYLOAD':
        this.payload = textArgument(args, at, option);
        return true;
      case 'FORMAT':
        this.format = formatAt(args, at);
        return true;
      default:
        return false;
    }
  }

  #setParameters(list: readonly string[]): void {
    if (this.parameters.size > 0) {
      refuse('ADD_ARGS', 'Multiple PARAMS are not allowed. Parameters can be defined only once');
    }
    if (list.length === 0 || list.length % 2 === 1) {
      refuse('ADD_ARGS', 'Parameters must be specified in PARAM VALUE pairs');
    }
    const parameters = new Map<string, string>();
    for (let i = 0; i < list.length; i += 2) {
      if (parameters.has(list[i])) refuse('ADD_ARGS', `Duplicate parameter \`${shown(list[i])}\``);
      parameters.set(list[i], list[i + 1]);
    }
    this.parameters = parameters;
  }
}

function dialectAt(args: Args, at: number): number {
  if (at >= args.count) refuse('PARSE_ARGS', 'Need an argument for DIALECT');
  const dialect = integerAt(args, at);
  if (dialect >= 1 && dialect <= dialectMax) return dialect;
  return refuse('PARSE_ARGS', `DIALECT requires a non negative integer >=1 and <= ${dialectMax}`);
}

function tanhFactorAt(args: Args, at: number): number {
  if (at >= args.count) refuse('PARSE_ARGS', 'Need an argument for BM25STD_TANH_FACTOR');
  const factor = integerAt(args, at);
  if (factor >= 1 && factor <= tanhFactorMax) return factor;
  return refuse(
    'PARSE_ARGS',
    `BM25STD_TANH_FACTOR must be between 1 and ${tanhFactorMax} inclusive`,
  );
}

function formatAt(args: Args, at: number): QueryOptions['format'] {
  if (at >= args.count) refuse('VALUE_BAD', 'Need an argument for FORMAT');
  const format = keywordAt(args, at);
  if (format === 'STRING' || format === 'EXPAND') return format;
  return refuse('PARSE_ARGS', `FORMAT ${shown(args.text(at))} is not supported`);
}
