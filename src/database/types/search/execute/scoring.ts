/**
 * The scoring functions that SCORER selects. A score is computed in two steps. First, the query's
 * iterators (matchers) add up the contributions of the matching terms. Then `finish` applies the
 * factors that depend on the whole document.
 */
import type { Documents, IndexReader, Meter } from '../index/reader.ts';
import { fixedText } from '../query/numbers.ts';

export const formulas = { bm25std: 0, bm25: 1, tfidf: 2, dismax: 3, none: 4 } as const;
type Formula = (typeof formulas)[keyof typeof formulas];

const scorers = {
  BM25STD: formulas.bm25std,
  'BM25STD.TANH': formulas.bm25std,
  'BM25STD.NORM': formulas.bm25std,
  BM25: formulas.bm25,
  TFIDF: formulas.tfidf,
  'TFIDF.DOCNORM': formulas.tfidf,
  DISMAX: formulas.dismax,
  DOCSCORE: formulas.none,
  HAMMING: formulas.none,
} as const;

export type Scorer = keyof typeof scorers;

export function isScorer(name: string): name is Scorer {
  return Object.hasOwn(scorers, name);
}

/** A line of EXPLAINSCORE, or a line with the explanations of its parts. */
export type Explanation = string | readonly [string, readonly Explanation[]];

/** The methods that `finish` calls on the root of the query's tree of matchers. */
interface Scored {
  score(scoring: Scoring): void;
  spread(): number;
}

export interface ScoringOptions {
  readonly scorer: Scorer;
  readonly payload: string | undefined;
  readonly tanhFactor: number;
}

interface ScoringContext {
  readonly meter: Meter;
  /** The documents that the IDF and the average length refer to. */
  readonly corpus: Pick<Documents, 'count' | 'totalLength'>;
}

const k1 = Math.fround(1.2);
const b = 0.75;
const baseSaturation = k1 * (1 - b);
const legacyB = 0.5;

const twoDecimals = (value: number) => fixedText(value, 2);

export class Scoring {
  /**
   * The last score that was computed. Methods store it here instead of returning it, because V8
   * would allocate a heap number for a return value.
   */
  lastScore = 0.5;
  readonly formula: Formula;
  readonly #index: IndexReader;
  readonly #documents: Documents;
  readonly #options: ScoringOptions;
  readonly #meter: Meter;
  readonly #isPlain: boolean;
  readonly #count: number;
  readonly #averageLength: number;
  readonly #saturationPerWord: number;
  /**
   * The value that BM25 adds to the term frequency in its denominator, for the current document.
   */
  #saturation = 0.5;
  #length = 0;

  constructor(index: IndexReader, options: ScoringOptions, { corpus, meter }: ScoringContext) {
    const { count, totalLength } = corpus;
    this.#count = count;
    this.formula = scorers[options.scorer];
    this.#index = index;
    this.#documents = index.documents;
    this.#options = options;
    this.#meter = meter;
    this.#isPlain = options.scorer === 'BM25STD' || options.scorer === 'BM25STD.NORM';
    this.#averageLength = count === 0 ? 0 : totalLength / count;
    this.#saturationPerWord = totalLength === 0 ? 0 : (k1 * b) / this.#averageLength;
    this.#saturation = k1 * (1 - legacyB + legacyB * this.#averageLength);
  }

  /** The inverse document frequency of a term that occurs in `frequency` documents. */
  idf(frequency: number): number {
    const count = this.#count;
    // `frequency` can exceed `count`, because it includes deleted documents until their postings
    // are reclaimed.
    const found = Math.max(1, Math.min(frequency, count));
    if (this.formula === formulas.dismax) return 1;
    // In Redis, the BM25 and TFIDF scorers count one document more than there are.
    if (this.formula !== formulas.bm25std) return Math.floor(Math.log2(1 + (count + 1) / found));
    return Math.log(1 + (count - found + 0.5) / (found + 0.5));
  }

  /** The score of a term that occurs `frequency` times, if its weight and its IDF are both 1. */
  term(frequency: number): number {
    const { formula } = this;
    if (formula === formulas.bm25std)
      return (frequency * (k1 + 1)) / (frequency + this.#saturation);
    return formula === formulas.bm25 ? frequency / (frequency + this.#saturation) : frequency;
  }

  /** Sets `lastScore` to the score of the current document of `root`. */
  finish(root: Scored, slot: number): void {
    if (this.formula !== formulas.bm25std) {
      this.lastScore = this.#legacyScore(root, slot);
      return;
    }
    const documents = this.#documents;
    this.#length = documents.length(slot);
    this.#saturation = baseSaturation + this.#saturationPerWord * this.#length;
    root.score(this);
    this.lastScore *= documents.score(slot);
    if (!this.#isPlain) this.lastScore = Math.tanh(this.lastScore / this.#options.tanhFactor);
  }

  #legacyScore(root: Scored, slot: number): number {
    const { scorer } = this.#options;
    const own = this.#documents.score(slot);
    if (scorer === 'DOCSCORE') return own;
    if (scorer === 'HAMMING') return 1 / (1 + this.#hammingDistance(slot));
    root.score(this);
    if (scorer === 'DISMAX') return this.lastScore;
    const norm = this.#norm(slot);
    return norm === 0 ? 0 : (this.lastScore * own) / norm / root.spread();
  }

  #norm(slot: number): number {
    const { scorer } = this.#options;
    if (scorer === 'BM25') return 1;
    return scorer === 'TFIDF' ? this.#documents.frequencyMax(slot) : this.#documents.length(slot);
  }

  /** Returns infinity if the payloads of the query and the document cannot be compared. */
  #hammingDistance(slot: number): number {
    const wanted = this.#options.payload;
    const { payload } = this.#index.load(slot);
    this.#meter.spend(32 + (payload?.length ?? 0));
    if (!wanted || payload?.length !== wanted.length) return Number.POSITIVE_INFINITY;
    let distance = 0;
    for (let i = 0; i < wanted.length; i++) {
      for (let bits = wanted.charCodeAt(i) ^ payload.charCodeAt(i); bits !== 0; bits &= bits - 1) {
        distance++;
      }
    }
    return distance;
  }

  explainTerm(term: { text: string; weight: number; idf: number; frequency: number }): string {
    const { text, frequency } = term;
    const value = twoDecimals(term.weight * term.idf * this.term(frequency));
    const weight = `Weight ${twoDecimals(term.weight)}`;
    const idf = `IDF ${twoDecimals(term.idf)}`;
    const average = twoDecimals(this.#averageLength);
    if (this.formula === formulas.dismax) {
      return `DISMAX ${value} = ${weight} * Frequency ${frequency}`;
    }
    if (this.formula === formulas.tfidf) {
      return `(TFIDF ${value} = ${weight} * TF ${frequency} * ${idf})`;
    }
    if (this.formula === formulas.bm25) {
      const divisor = `F ${frequency} + k1 1.2 * (1 - b 0.5 + b 0.5 * Average Len ${average})`;
      return `(${value} = ${weight} * ${idf} * F ${frequency} / (${divisor}))`;
    }
    const f = `F ${twoDecimals(frequency)}`;
    const lengths = `Doc Len ${this.#length} / Average Doc Len ${average}`;
    const divisor = `${f} + k1 1.2 * (1 - b 0.75 + b 0.75 * ${lengths})`;
    return `${text}: (${value} = ${weight} * ${idf} * (${f} * (k1 1.2 + 1)) / (${divisor}))`;
  }

  /** The EXPLAINSCORE line of an intersection or union whose children's scores total `sum`. */
  explainGroup(weight: number, sum: number): string {
    const factor = `Weight ${twoDecimals(weight)}`;
    if (this.formula === formulas.dismax) {
      return `${twoDecimals(weight * sum)} = ${factor} * children DISMAX ${twoDecimals(sum)}`;
    }
    const name = this.formula === formulas.tfidf ? 'total children TFIDF' : 'children BM25';
    return `(${factor} * ${name} ${twoDecimals(sum)})`;
  }

  explain(root: Scored & { explain(scoring: Scoring): Explanation }, slot: number): Explanation {
    const { scorer, tanhFactor } = this.#options;
    this.finish(root, slot);
    const score = this.lastScore;
    const own = this.#documents.score(slot);
    if (scorer === 'DOCSCORE') return `Document's score is ${twoDecimals(score)}`;
    if (scorer === 'HAMMING') {
      if (score === 0) return 'Payloads provided to scorer vary in length';
      return `Hamming distance is ${this.#hammingDistance(slot)}`;
    }
    const parts = root.explain(this);
    if (scorer === 'DISMAX') return parts;
    root.score(this);
    const words = this.lastScore;
    const product = `${twoDecimals(words)} * document score ${twoDecimals(own)}`;
    if (this.formula === formulas.tfidf) {
      const divisors = `norm ${this.#norm(slot)} / slop ${root.spread()}`;
      return [`Final TFIDF : words TFIDF ${product} / ${divisors}`, [parts]];
    }
    const line = `Final BM25 : words BM25 ${product}`;
    if (scorer === 'BM25') return [`${line} / slop ${root.spread()}`, [parts]];
    if (this.#isPlain) return [line, [parts]];
    const bm25 = twoDecimals(words * own);
    const stretched = `stretch factor 1/${tanhFactor} * Final BM25 ${bm25}`;
    return [`Final Normalized BM25 : tanh(${stretched})`, [[line, [parts]]]];
  }
}
