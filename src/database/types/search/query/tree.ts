/**
 * The syntax tree of a query. Its strings are byte strings, with one character per byte. Escapes
 * are removed and parameters are substituted. Case is preserved, because case folding depends on
 * the field.
 */

export type QueryNode =
  | TermNode
  | PatternNode
  | FuzzyNode
  | IntersectionNode
  | UnionNode
  | UnaryNode
  | TagNode
  | NumericNode
  | GeoNode
  | ShapeNode
  | VectorNode
  | MissingNode
  | ConstantNode;

/**
 * The properties that a field prefix (`@title:`) or an attribute list (`=>{...}`) sets on a node.
 */
export interface Modifiers {
  /** The TEXT fields to search; all of them if undefined. */
  fields?: readonly string[];
  weight?: number;
  slop?: number;
  inOrder?: boolean;
  phonetic?: boolean;
}

export interface TermNode extends Modifiers {
  readonly kind: 'term';
  readonly text: string;
  /** Numbers and quoted words are not expanded by stems, synonyms or phonetics. */
  readonly isVerbatim: boolean;
  /** True if the planner added the term as a stem, synonym or phonetic code. */
  readonly isExpansion?: boolean;
}

export interface PatternNode extends Modifiers {
  readonly kind: 'prefix' | 'suffix' | 'infix' | 'wildcard';
  /** A wildcard keeps its escapes, which distinguish `\*` from `*`. */
  readonly text: string;
}

export interface FuzzyNode extends Modifiers {
  readonly kind: 'fuzzy';
  readonly text: string;
  readonly distance: number;
}

export interface IntersectionNode extends Modifiers {
  readonly kind: 'intersection';
  readonly children: QueryNode[];
  readonly isPhrase: boolean;
}

export interface UnionNode extends Modifiers {
  readonly kind: 'union';
  readonly children: QueryNode[];
}

export interface UnaryNode extends Modifiers {
  readonly kind: 'not' | 'optional';
  readonly child: QueryNode;
}

/** One alternative of a tag list. The words of an unquoted tag are joined by spaces. */
export type TagValue = PatternNode | { readonly kind: 'words'; readonly words: readonly string[] };

export interface TagNode extends Modifiers {
  readonly kind: 'tag';
  readonly field: string;
  readonly values: readonly TagValue[];
}

export interface NumericNode extends Modifiers {
  readonly kind: 'numeric';
  readonly field: string;
  readonly min: number;
  readonly max: number;
  readonly excludesMin: boolean;
  readonly excludesMax: boolean;
}

export const metersPerUnit = { m: 1, km: 1000, mi: 1609.34, ft: 0.3048 } as const;
export type DistanceUnit = keyof typeof metersPerUnit;

export interface GeoNode extends Modifiers {
  readonly kind: 'geo';
  readonly field: string;
  readonly longitude: number;
  readonly latitude: number;
  readonly radius: number;
  readonly unit: DistanceUnit;
}

export interface ShapeNode extends Modifiers {
  readonly kind: 'shape';
  readonly field: string;
  readonly relation: 'within' | 'contains' | 'intersects' | 'disjoint';
  /** The shape in WKT (well-known text) format. */
  readonly shape: string;
}

export interface VectorNode extends Modifiers {
  readonly kind: 'knn' | 'vectorRange';
  readonly field: string;
  /** K for a KNN clause, or the radius for a range clause. */
  readonly limit: number;
  readonly blob: string;
  readonly blobName: string;
  /** Options of the vector index such as EF_RUNTIME, as they were written. */
  readonly options: [name: string, value: string][];
  /** The name of the result property that receives the distance. */
  alias?: string;
  /** KNN only: the documents among which to search. */
  readonly filter?: QueryNode;
}

export interface MissingNode extends Modifiers {
  readonly kind: 'missing';
  readonly field: string;
}

export interface ConstantNode extends Modifiers {
  readonly kind: 'all' | 'nothing';
}

export function childrenOf(node: QueryNode): readonly QueryNode[] {
  if ('children' in node) return node.children;
  if ('child' in node) return [node.child];
  return node.kind === 'knn' && node.filter !== undefined ? [node.filter] : [];
}

/** Calls `visit` with the node and its descendants. The parser limits the depth. */
export function walk(node: QueryNode, visit: (node: QueryNode) => void): void {
  visit(node);
  for (const child of childrenOf(node)) walk(child, visit);
}
