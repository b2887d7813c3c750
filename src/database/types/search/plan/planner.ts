/**
 * The second step of planning a query: turns the expanded syntax tree (expansion.ts) into a tree of
 * matchers. A matcher iterates over the IDs of the documents that match a part of the query. The
 * planner looks up posting lists, finds the terms that match each pattern, and drops clauses that
 * cannot match.
 *
 * A planner can build the matchers several times, to revisit documents for highlights and
 * explanations. The terms of each pattern and the results of geo and vector searches are computed
 * only once.
 */
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import { refuse } from '../errors.ts';
import type { Deadline } from '../execute/deadline.ts';
import { Intersection, unionOf } from '../execute/groups.ts';
import {
  type Contribution,
  CursorMatcher,
  type Matcher,
  NoMatcher,
  NotMatcher,
  OptionalMatcher,
  TermMatcher,
} from '../execute/matcher.ts';
import type { QueryOptions } from '../execute/options.ts';
import { Proximity } from '../execute/proximity.ts';
import type { ReadablePart } from '../execute/readable-part.ts';
import type { Scoring } from '../execute/scoring.ts';
import type { GeoIndex } from '../geo/geo-index.ts';
import type { ShapeIndex } from '../geo/shape-index.ts';
import {
  endId,
  type IdCursor,
  type IndexReader,
  type TermPattern,
  type Terms,
} from '../index/reader.ts';
import { SortedIds } from '../index/sorted-ids.ts';
import { nodeBytes, patternBytesMax, postingListsMax, selectedIdsMax } from '../query/limits.ts';
import { shown } from '../query/token-stream.ts';
import {
  type GeoNode,
  type IntersectionNode,
  metersPerUnit,
  type QueryNode,
  type ShapeNode,
  type TagNode,
  type TermNode,
  type VectorNode,
} from '../query/tree.ts';
import type { Field, TextField, VectorField } from '../schema/definition.ts';
import { foldCase } from '../text/case-folding.ts';
import type { VectorIndex } from '../vector/vector-index.ts';
import { textFields } from './expansion.ts';
import { vectorOptions } from './vector-options.ts';

export interface PlanContext {
  readonly index: IndexReader;
  readonly options: QueryOptions;
  readonly deadline: Deadline;
  readonly scoring: Scoring;
  /**
   * Returns true if the user may read a document. `slot` is the document's position in the index's
   * document table. The function is undefined if the user may read all documents.
   */
  readonly isReadable: ((slot: number) => boolean) | undefined;
  readonly part: ReadablePart | undefined;
}

/** Wraps the matcher of each node, for FT.PROFILE. `build` creates the matcher. */
export type Instrument = (node: QueryNode, build: () => Matcher) => Matcher;

/** Where to look up a term: in TEXT fields or in a TAG field. */
interface Source {
  readonly terms: Terms;
  readonly fields: readonly TextField[] | undefined;
  readonly isText: boolean;
}

const expansionWarning = 'Max prefix expansions limit was reached';
const emptyError =
  'Use `INDEXEMPTY` in field creation in order to index and query for empty strings';

export class Planner {
  /** The distances that each vector clause found, by document ID. */
  readonly distances = new Map<QueryNode, Map<number, number>>();
  readonly #context: PlanContext;
  readonly #expansions = new Map<object, readonly string[]>();
  readonly #selections = new Map<QueryNode, Int32Array>();
  #instrument: Instrument | undefined;
  #postingLists = 0;
  #selectedIds = 0;

  constructor(context: PlanContext) {
    this.#context = context;
  }

  build(root: QueryNode, instrument?: Instrument): Matcher {
    this.#instrument = instrument;
    this.#postingLists = 0;
    this.#selectedIds = 0;
    const matcher = this.#matcher(root);
    return root.kind === 'knn' ? matcher : this.#inKeys(matcher);
  }

  #inKeys(matcher: Matcher): Matcher {
    const { deadline, index, options } = this.#context;
    if (options.keys === undefined) return matcher;
    const { documents } = index;
    const slots = options.keys.map((key) => documents.find(key)).filter((slot) => slot >= 0);
    const ids = Int32Array.from(slots, (slot) => documents.idOf(slot));
    return new Intersection([this.#listed(() => new SortedIds(ids), 'none'), matcher], deadline);
  }

  /** Estimates decide the order of an intersection's clauses, which can show in its scores. */
  #listed(open: () => IdCursor, contribution: Contribution, cursor = open()): Matcher {
    const matcher = new CursorMatcher(cursor, contribution);
    matcher.estimate = this.#context.part?.countOf(open()) ?? cursor.estimate;
    return matcher;
  }

  #matcher(node: QueryNode): Matcher {
    this.#context.deadline.hold(nodeBytes);
    const instrument = this.#instrument;
    return instrument ? instrument(node, () => this.#weighted(node)) : this.#weighted(node);
  }

  #weighted(node: QueryNode): Matcher {
    const matcher = this.#unweighted(node);
    matcher.weight *= node.weight ?? 1;
    const { part } = this.#context;
    if (part !== undefined) matcher.estimate = Math.min(matcher.estimate, part.count);
    return matcher;
  }

  #unweighted(node: QueryNode): Matcher {
    const { deadline, index } = this.#context;
    const { documents } = index;
    switch (node.kind) {
      case 'nothing':
        return new NoMatcher();
      case 'all':
        return new CursorMatcher(documents.all(), 'term');
      case 'term':
        return this.#word(node);
      case 'intersection':
        return this.#intersection(node);
      case 'union':
        return this.#union(node.children.map((child) => this.#matcher(child)));
      case 'not':
        return new NotMatcher(this.#matcher(node.child), documents.all(), deadline);
      case 'optional':
        return new OptionalMatcher(this.#matcher(node.child), documents.all());
      case 'tag':
        return this.#tags(node);
      case 'numeric': {
        const field = this.#field(node.field, 'NUMERIC');
        if (field === undefined) return new NoMatcher();
        const open = () => index.numericRange(field, node, deadline);
        const cursor = open();
        this.#countIds(cursor.estimate);
        return this.#listed(open, 'range', cursor);
      }
      case 'missing':
        return this.#listed(() => index.missing(index.field(node.field) as Field), 'term');
      case 'geo':
      case 'shape':
      case 'vectorRange':
        return this.#listed(() => this.#selected(node), 'range');
      case 'knn': {
        const nearest = this.#selected(node);
        if (node.filter === undefined) return new CursorMatcher(nearest, 'range');
        return new OptionalMatcher(this.#matcher(node.filter), nearest);
      }
      default:
        return this.#pattern(this.#textSource(node), node, node);
    }
  }

  #field<Type extends Field['type']>(name: string, type: Type) {
    const field = this.#context.index.field(name);
    if (field?.type !== type || !field.isIndexed) return undefined;
    return field as Extract<Field, { type: Type }>;
  }

  #intersection(node: IntersectionNode): Matcher {
    const { deadline, options } = this.#context;
    const children = node.children.map((child) => this.#matcher(child));
    if (children.some((child) => child instanceof NoMatcher)) return new NoMatcher();
    if (children.length === 1) return children[0];
    const slop = node.isPhrase ? 0 : (node.slop ?? options.slop);
    const isOrdered = node.isPhrase || (node.inOrder ?? options.inOrder);
    if (slop < 0 && !isOrdered) return new Intersection(children, deadline);
    return new Intersection(
      children,
      deadline,
      new Proximity(children, { slop, isOrdered }, deadline),
    );
  }

  #union(all: readonly Matcher[], scoresFirst = false): Matcher {
    const children = all.filter((child) => !(child instanceof NoMatcher));
    if (children.length > 1) return unionOf(children, this.#context.deadline, scoresFirst);
    return children[0] ?? new NoMatcher();
  }

  #textSource({ fields }: QueryNode): Source {
    const { deadline, index } = this.#context;
    deadline.spend(fields === undefined ? 0 : index.definition.fields.length);
    return { terms: index.terms, fields: fields && textFields(index, fields), isText: true };
  }

  #word(node: TermNode): Matcher {
    const source = this.#textSource(node);
    if (node.text === '' && source.fields?.every((field) => !field.indexesEmpty))
      refuse('SYNTAX', emptyError);
    return this.#term(source, node.text);
  }

  #term({ terms, fields, isText }: Source, text: string): Matcher {
    const { deadline, part, scoring } = this.#context;
    deadline.spend(16 + (text.length >> 4));
    const cursor = fields?.length === 0 ? undefined : terms.postings(text, fields, deadline);
    if (cursor === undefined) return new NoMatcher();
    const frequency = part?.countOf(terms.postings(text)) ?? cursor.estimate;
    if (frequency === 0) return new NoMatcher();
    deadline.hold(4 * nodeBytes);
    if (++this.#postingLists > postingListsMax) {
      refuse('LIMIT_OVER', `Query expands to more than ${postingListsMax} terms`);
    }
    const matcher = new TermMatcher(cursor, { text, isText, idf: scoring.idf(frequency) });
    matcher.estimate = frequency;
    return matcher;
  }

  #tags(node: TagNode): Matcher {
    const field = this.#field(node.field, 'TAG');
    if (field === undefined) return new NoMatcher();
    const source = { terms: this.#context.index.tags(field), fields: undefined, isText: false };
    const normal = (text: string) => (field.isCaseSensitive ? text : foldCase(text));
    const matchers = node.values.map((value) => {
      if (value.kind !== 'words') {
        return this.#pattern(source, { kind: value.kind, text: normal(value.text) }, value);
      }
      const text = normal(value.words.join(' '));
      return text === '' && !field.indexesEmpty
        ? refuse('SYNTAX', emptyError)
        : this.#term(source, text);
    });
    const union = this.#union(matchers);
    if (!this.#context.options.scoresTags) union.weight = 0;
    return union;
  }

  /** `identity` is the key under which the pattern's expansion is cached for later builds. */
  #pattern(source: Source, pattern: TermPattern, identity: object): Matcher {
    const terms = this.#expansions.get(identity) ?? this.#expand(source.terms, pattern);
    this.#expansions.set(identity, terms);
    const matchers = terms.map((term) => this.#term(source, term));
    return this.#union(matchers, true);
  }

  #expand(terms: Terms, pattern: TermPattern): readonly string[] {
    const { deadline, options, part } = this.#context;
    const { expansionsMax, prefixLengthMin } = options.settings;
    const isAffix = pattern.kind !== 'wildcard' && pattern.kind !== 'fuzzy';
    if (isAffix && pattern.text.length < prefixLengthMin) return [];
    if (pattern.kind !== 'prefix' && pattern.text.length > patternBytesMax) {
      refuse('LIMIT_OVER', `Pattern is longer than ${patternBytesMax} bytes`);
    }
    deadline.check();
    const limit = Math.min(expansionsMax, postingListsMax) + 1;
    const found = terms.expand(pattern, limit, {
      spend: (units) => deadline.spend(units),
      accepts: part && ((term) => part.countOf(terms.postings(term), 1) > 0),
    });
    if (found.length <= expansionsMax) return found;
    if (!deadline.allowsPartial) {
      const cause = `'${shown(pattern.text)}' matches more than ${expansionsMax} terms`;
      refuse(
        'LIMIT_OVER',
        `${expansionWarning} (${cause}; raise search-max-prefix-expansions, or add PARTIAL)`,
      );
    }
    deadline.warn(expansionWarning);
    return found.slice(0, expansionsMax);
  }

  /**
   * Enforces `selectedIdsMax`, because numeric, geo and vector clauses keep all their IDs in
   * memory.
   */
  #countIds(count: number): void {
    this.#context.deadline.spend(count);
    this.#selectedIds += count;
    if (this.#selectedIds > selectedIdsMax) {
      refuse('LIMIT_OVER', `The ranges of the query select more than ${selectedIdsMax} entries`);
    }
  }

  #selected(node: GeoNode | ShapeNode | VectorNode): SortedIds {
    let ids = this.#selections.get(node);
    if (ids === undefined) {
      const isSpatial = node.kind === 'geo' || node.kind === 'shape';
      ids = Int32Array.from(isSpatial ? this.#searchArea(node) : this.#searchVectors(node));
      this.#selections.set(node, ids);
      this.#countIds(ids.length);
    }
    return new SortedIds(ids);
  }

  #searchArea(node: GeoNode | ShapeNode): readonly number[] {
    const { deadline, index } = this.#context;
    const field = this.#field(node.field, node.kind === 'geo' ? 'GEO' : 'GEOSHAPE');
    if (field === undefined) return [];
    const spend = (units: number) => deadline.spend(units);
    const entries = index.fieldIndex(field);
    if (node.kind === 'shape') {
      deadline.spend(node.shape.length);
      return (entries as ShapeIndex).related(node.relation, node.shape, spend);
    }
    const { longitude, latitude } = node;
    const radiusMetres = node.radius * metersPerUnit[node.unit];
    return (entries as GeoIndex).within({ longitude, latitude, radiusMetres }, spend);
  }

  #searchVectors(node: VectorNode): readonly number[] {
    const { deadline, index, isReadable, options } = this.#context;
    const field = index.field(node.field) as VectorField;
    const isFiltered = node.filter !== undefined || options.keys !== undefined;
    const tuning = vectorOptions(node, field, isFiltered);
    const vectors = index.fieldIndex(field) as VectorIndex | undefined;
    if (vectors === undefined) return [];
    const blob = latin1Bytes(node.blob);
    deadline.check();
    const { slots, distances } =
      node.kind === 'vectorRange'
        ? vectors.within(blob, node.limit, tuning)
        : vectors.nearest(blob, Math.min(node.limit, index.documents.count), {
            ...tuning,
            ...(isFiltered ? { slots: this.#candidates(node.filter ?? { kind: 'all' }) } : {}),
            ...(isReadable === undefined ? {} : { accepts: isReadable }),
          });
    const ids = slots.map((slot) => index.documents.idOf(slot));
    if (node.alias !== undefined) {
      this.distances.set(node, new Map(ids.map((id, i) => [id, distances[i]])));
    }
    return ids;
  }

  /**
   * Returns the documents that pass the filter of a KNN clause, as their slots in the index's
   * document table.
   */
  #candidates(filter: QueryNode): number[] {
    const { deadline, index } = this.#context;
    const { documents } = index;
    const instrument = this.#instrument;
    const postingLists = this.#postingLists;
    this.#instrument = undefined;
    const matcher = this.#inKeys(this.#matcher(filter));
    this.#instrument = instrument;
    this.#postingLists = postingLists;
    const slots: number[] = [];
    for (let id = matcher.next(); id !== endId; id = matcher.next()) {
      deadline.spend(1);
      const slot = documents.slotOf(id);
      if (slot >= 0) slots.push(slot);
    }
    return slots;
  }
}
