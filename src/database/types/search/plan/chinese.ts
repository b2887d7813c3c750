/**
 * Rewrites a query for documents in Chinese. Chinese has no spaces, so what the query's parser sees
 * as one word may have been indexed as several. Such a word is replaced by its parts, which must be
 * adjacent if the word is quoted, verbatim or a pattern.
 */
import type { Deadline } from '../execute/deadline.ts';
import type { QueryOptions } from '../execute/options.ts';
import type { IndexReader } from '../index/reader.ts';
import type { IntersectionNode, PatternNode, QueryNode, TermNode } from '../query/tree.ts';
import { foldCase } from '../text/case-folding.ts';
import { hasChinese, tokenize } from '../text/tokenizer.ts';

/** The cost of finding a word with the dictionary, in the units that `Deadline.spend` counts. */
const wordUnits = 64;
/** A wildcard that is equivalent to a prefix, suffix or infix. */
const affixWildcard = /^(\*?)([^*?\\]+)(\*?)$/;

export interface Splitting {
  readonly options: QueryOptions;
  readonly deadline: Deadline;
  /** If true, a word also matches those of its synonyms that were indexed as several words. */
  readonly usesSynonyms: boolean;
}

export function withChineseWords(index: IndexReader, root: QueryNode, how: Splitting): QueryNode {
  const { language, languageField } = index.definition;
  const isChinese = (how.options.language ?? language) === 'chinese';
  if (!isChinese && language !== 'chinese' && languageField === undefined) return root;
  return new Splitter(index, how, isChinese).split(root);
}

class Splitter {
  readonly #index: IndexReader;
  readonly #how: Splitting;
  /** If false, the query is in another language, and also matches words that were not split. */
  readonly #isChinese: boolean;

  constructor(index: IndexReader, how: Splitting, isChinese: boolean) {
    this.#index = index;
    this.#how = how;
    this.#isChinese = isChinese;
  }

  split(node: QueryNode): QueryNode {
    switch (node.kind) {
      case 'term':
        return this.#term(node);
      case 'prefix':
      case 'suffix':
      case 'infix':
      case 'wildcard':
        return this.#pattern(node);
      case 'intersection':
        return this.#intersection(node);
      case 'union':
        return { ...node, children: node.children.map((child) => this.split(child)) };
      case 'not':
      case 'optional':
        return { ...node, child: this.split(node.child) };
      case 'knn':
        return node.filter === undefined ? node : { ...node, filter: this.split(node.filter) };
      default:
        return node;
    }
  }

  #term(node: TermNode): QueryNode {
    const isVerbatim = node.isVerbatim || this.#how.options.isVerbatim;
    const parts = this.#parts(node, node.text);
    const synonyms = isVerbatim ? [] : this.#synonyms(node);
    if (parts === undefined) return anyOf(node, synonyms);
    const split = allOf(node, parts, isVerbatim);
    if (!this.#isChinese || synonyms.length > 0) return anyOf(node, [split, ...synonyms]);
    return { ...split, ...weightOf(node) };
  }

  /** The synonyms of a word that were indexed as several words, as phrases. */
  #synonyms(node: TermNode): QueryNode[] {
    const { deadline, usesSynonyms } = this.#how;
    if (!usesSynonyms) return [];
    return this.#index.analyzer.synonymsOf(foldCase(node.text), deadline).flatMap((synonym) => {
      const parts = this.#parts({ ...node, isVerbatim: true }, synonym);
      return parts === undefined ? [] : allOf(node, parts, true);
    });
  }

  /** The first and last part may be pieces of longer words. */
  #pattern(node: PatternNode): QueryNode {
    const [, before, text, after] =
      node.kind === 'wildcard'
        ? (affixWildcard.exec(node.text) ?? ['', '', '', ''])
        : ['', node.kind !== 'prefix', node.text, node.kind !== 'suffix'];
    const words = this.#parts({ ...node, kind: 'term', isVerbatim: true }, text);
    if (words === undefined) return node;
    const parts = words.map((word, i): QueryNode => {
      const isSuffix = before && i === 0;
      const isPrefix = after && i === words.length - 1;
      if (isSuffix) return { ...word, kind: isPrefix ? 'infix' : 'suffix' };
      return isPrefix ? { ...word, kind: 'prefix' } : word;
    });
    return anyOf(node, [allOf(node, parts, true)]);
  }

  /** If distances matter, the parts of a word take its place, so that each has its own position. */
  #intersection(node: IntersectionNode): QueryNode {
    const { inOrder, slop } = this.#how.options;
    const usesPositions = node.isPhrase || (node.slop ?? slop) >= 0 || (node.inOrder ?? inOrder);
    if (!usesPositions) return { ...node, children: node.children.map((it) => this.split(it)) };
    let isChanged = false;
    const children = node.children.flatMap((child) => {
      const parts = child.kind === 'term' ? this.#parts(child, child.text) : undefined;
      isChanged ||= parts !== undefined;
      return parts?.map((part) => ({ ...part, ...weightOf(child) })) ?? this.split(child);
    });
    if (this.#isChinese || !isChanged) return { ...node, children };
    return anyOf(node, [{ ...node, children, weight: 1 }]);
  }

  /** Returns the words of `text` as copies of `like`, or undefined if `text` is a single word. */
  #parts(like: TermNode, text: string): TermNode[] | undefined {
    if (!hasChinese(text)) return undefined;
    const parts: TermNode[] = [];
    tokenize(text, 'chinese', ({ term }) => {
      this.#how.deadline.spend(wordUnits);
      if (!this.#index.analyzer.isStopWord(term)) parts.push({ ...like, text: term, weight: 1 });
    });
    return parts.length === 0 || parts[0].text === foldCase(text) ? undefined : parts;
  }
}

function allOf(word: QueryNode, children: QueryNode[], isPhrase: boolean): QueryNode {
  return { kind: 'intersection', children, isPhrase, ...scopeOf(word) };
}

function anyOf(original: QueryNode, others: readonly QueryNode[]): QueryNode {
  if (others.length === 0) return original;
  const children = [{ ...original, weight: 1 }, ...others];
  return { kind: 'union', children, ...scopeOf(original), ...weightOf(original) };
}

function scopeOf({ fields }: QueryNode) {
  return fields === undefined ? {} : { fields };
}

function weightOf({ weight }: QueryNode) {
  return weight === undefined ? {} : { weight };
}
