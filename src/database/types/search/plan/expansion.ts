/**
 * The first step of planning a query. It folds the case of text and applies INFIELDS and the filter
 * options. It also replaces each word by the union of the word, its synonym groups, its phonetic
 * code and its stem. The result, which FT.EXPLAIN prints, depends on the definition of the index
 * but not on its documents.
 */
import { refuse } from '../errors.ts';
import type { Deadline } from '../execute/deadline.ts';
import type { QueryOptions } from '../execute/options.ts';
import type { IndexReader } from '../index/reader.ts';
import { nodeBytes, postingListsMax, queryTokensMax } from '../query/limits.ts';
import { parseQuery } from '../query/parser.ts';
import type { QueryNode, TermNode } from '../query/tree.ts';
import type { TextField } from '../schema/definition.ts';
import { phoneticMarker, stemMarker, synonymMarker } from '../text/analysis.ts';
import { foldCase } from '../text/case-folding.ts';
import { type Splitting, withChineseWords } from './chinese.ts';

/**
 * Longer words are not expanded. They are not natural language, so stemming them would only cost
 * time.
 */
const expandedBytesMax = 512;

export function parseFor(index: IndexReader, query: string, how: Splitting): QueryNode {
  const { deadline, options } = how;
  deadline.hold(nodeBytes * Math.min(query.length, queryTokensMax));
  const root = parseQuery(query, {
    dialect: options.dialect,
    parameters: options.parameters,
    field: (name) => index.field(name),
    isStopWord: (word) => !options.keepsStopWords && index.analyzer.isStopWord(foldCase(word)),
  });
  return withChineseWords(index, root, how);
}

export function expandQuery(
  index: IndexReader,
  query: string,
  { options, deadline }: { options: QueryOptions; deadline: Deadline },
): QueryNode {
  const root = parseFor(index, query, { options, deadline, usesSynonyms: true });
  return withFilters(new Expander(index, options, deadline).expand(root), options.filters);
}

/** The indexed TEXT fields among `names`, or all indexed TEXT fields if `names` is undefined. */
export function textFields(index: IndexReader, names?: readonly string[]): TextField[] {
  const wanted = names && new Set(names);
  return index.definition.fields.filter(
    (field): field is TextField =>
      field.type === 'TEXT' && field.isIndexed && (wanted?.has(field.name) ?? true),
  );
}

function withFilters(root: QueryNode, filters: readonly QueryNode[]): QueryNode {
  if (filters.length === 0) return root;
  if (root.kind === 'knn') {
    return { ...root, filter: withFilters(root.filter ?? { kind: 'all' }, filters) };
  }
  return { kind: 'intersection', children: [...filters, root], isPhrase: false };
}

class Expander {
  readonly #index: IndexReader;
  readonly #options: QueryOptions;
  readonly #deadline: Deadline;
  /** INFIELDS, without duplicates and unknown names. */
  readonly #only: readonly string[] | undefined;
  #synonymCount = 0;

  constructor(index: IndexReader, options: QueryOptions, deadline: Deadline) {
    this.#deadline = deadline;
    this.#index = index;
    this.#options = options;
    this.#only = options.fields && textFields(index, options.fields).map(({ name }) => name);
  }

  expand(node: QueryNode, phonetic = node.phonetic): QueryNode {
    const inner = (child: QueryNode) => this.expand(child, child.phonetic ?? phonetic);
    switch (node.kind) {
      case 'term':
        return this.#term(this.#text(node), phonetic);
      case 'prefix':
      case 'suffix':
      case 'infix':
      case 'wildcard':
      case 'fuzzy':
        return this.#text(node);
      case 'intersection':
      case 'union':
        return { ...node, children: node.children.map(inner) };
      case 'not':
      case 'optional':
        return { ...node, child: inner(node.child) };
      case 'knn':
        return node.filter === undefined ? node : { ...node, filter: inner(node.filter) };
      default:
        return node;
    }
  }

  #text<Node extends QueryNode & { text: string }>(node: Node): Node {
    this.#deadline.spend(16 + this.#index.definition.fields.length);
    this.#deadline.hold(4 * nodeBytes);
    const text = foldCase(node.text);
    const only = this.#only;
    if (text === node.text && only === undefined) return node;
    const folded = { ...node, text };
    if (only !== undefined)
      folded.fields = only.filter((name) => node.fields?.includes(name) ?? true);
    return folded;
  }

  #term(node: TermNode, phonetic: boolean | undefined): QueryNode {
    const { text } = node;
    if (node.isVerbatim || this.#options.isVerbatim) return node;
    if (text === '' || text.length > expandedBytesMax) return node;
    const { analyzer, definition } = this.#index;
    const language = this.#options.language ?? definition.language;
    const scope = node.fields === undefined ? {} : { fields: node.fields };
    const fields = textFields(this.#index, node.fields);
    const children: TermNode[] = [node];
    const add = (derived: string, where = scope) =>
      children.push({ kind: 'term', text: derived, isVerbatim: true, isExpansion: true, ...where });
    for (const group of this.#synonymGroups(text)) add(synonymMarker + group);
    const isPhonetic = fields.some((field) => field.isPhonetic);
    if (phonetic === true && !isPhonetic) refuse('QUERY_BAD', 'field does not support phonetics');
    const code = (phonetic ?? isPhonetic) ? analyzer.phoneticCode(text) : '';
    if (code !== '') add(phoneticMarker + code);
    const stemmed = fields.filter((field) => field.isStemmed).map(({ name }) => name);
    if (stemmed.length > 0) {
      const isUniform = node.fields === undefined || stemmed.length === fields.length;
      const where = isUniform ? scope : { fields: stemmed };
      const stem = analyzer.stem(text, language);
      add(stemMarker + stem, where);
      if (stem !== text) add(stem, where);
    }
    // The copy has no spare capacity, which would take more memory than the terms.
    return children.length === 1 ? node : { kind: 'union', children: children.slice(), ...scope };
  }

  /**
   * Returns the synonym groups of a word, and fails if the query's words have more than
   * `postingListsMax` groups in total. The planner checks the same limit, but the expanded tree
   * could fill the heap before the planner runs.
   */
  #synonymGroups(text: string): readonly string[] {
    const groups = this.#index.analyzer.synonymGroups(text);
    this.#synonymCount += groups.length;
    this.#deadline.hold(nodeBytes * groups.length);
    if (this.#synonymCount > postingListsMax) {
      refuse('LIMIT_OVER', `Query expands to more than ${postingListsMax} terms`);
    }
    return groups;
  }
}
