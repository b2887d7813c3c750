/**
 * Evaluates a path on a document, depth first, in the order in which Redis reports matches.
 *
 * Recursive descents, unions and nested filters multiply the work, so every evaluation has a budget
 * of steps that is proportional to the size of the document (limits.ts). Filter operands that start
 * at `$` are evaluated in advance. The evaluation therefore never returns to the root, and its
 * recursion is no deeper than the document.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { fail } from '../../engine/reply-error.ts';
import { Budget, bytesPerStep } from './budget.ts';
import { areEqual, compareScalars } from './comparison.ts';
import { inlineBytesMax } from './layout.ts';
import {
  limitErrors,
  lookupStepsFree,
  matchedBytesMax,
  matchesMax,
  patternBytesMax,
  patternsKeptMax,
} from './limits.ts';
import { JsonNode } from './node.ts';
import {
  type Comparator,
  isStaticPath,
  type JsonPath,
  type Operand,
  type Step,
  type Test,
} from './path.ts';
import type { Pattern } from './pattern.ts';
import { compileSteps } from './pattern-cost.ts';
import { loadPattern } from './tag.ts';

/** Receives a match. Returning true ends the evaluation. */
type Visitor = (match: JsonNode) => boolean;

/** One step covers this many regular expression instructions, each applied to one byte. */
const instructionsPerStep = 8;
const keptNodesMax = 65_536;

export function visitMatches(root: JsonNode, path: JsonPath, budget: Budget, visit: Visitor): void {
  budget.admit(root);
  if (path.steps.length === 0) visit(root);
  else new Evaluation(root, path, budget).walk(root, path.steps, 0, visit);
}

/**
 * The matches of a path, valid until the document changes. Millions of nodes would fill the heap,
 * so beyond `keptNodesMax` each pass over the matches evaluates the path again.
 */
export class Matches {
  readonly length: number;
  readonly #source: readonly JsonNode[] | ((visit: Visitor) => void);

  constructor(length: number, source: readonly JsonNode[] | ((visit: Visitor) => void)) {
    this.length = length;
    this.#source = source;
  }

  /** The match, if exactly one is in memory. */
  get only(): JsonNode | undefined {
    return this.length === 1 && typeof this.#source !== 'function' ? this.#source[0] : undefined;
  }

  visit(visit: (match: JsonNode, index: number) => void): void {
    const source = this.#source;
    let index = 0;
    if (typeof source !== 'function') {
      for (; index < source.length; index++) visit(source[index], index);
      return;
    }
    source((match) => {
      visit(match, index++);
      return false;
    });
  }

  map<T>(convert: (match: JsonNode, index: number) => T): T[] {
    if (typeof this.#source !== 'function') return this.#source.map(convert);
    const results = new Array<T>(this.length);
    this.visit((match, index) => {
      results[index] = convert(match, index);
    });
    return results;
  }
}

export function selectAll(root: JsonNode, path: JsonPath, budget = new Budget()): Matches {
  return selectEach(root, [path], budget)[0];
}

/** Returns the matches of each path. The limits apply to all of them together. */
export function selectEach(root: JsonNode, paths: readonly JsonPath[], budget: Budget): Matches[] {
  let held = 0;
  let bytes = 0;
  return paths.map((path) => {
    const kept: JsonNode[] = [];
    let length = 0;
    visitMatches(root, path, budget, (match) => {
      length++;
      if (held < keptNodesMax) kept.push(match);
      held += match.hold();
      bytes += match.textBytes;
      if (bytes > matchedBytesMax) fail(limitErrors.matchedBytes);
      return held > matchesMax && fail(limitErrors.matches);
    });
    if (kept.length === length) return new Matches(length, kept);
    return new Matches(length, (visit) => visitMatches(root, path, Budget.prepaid(), visit));
  });
}

export function selectFirst(
  root: JsonNode,
  path: JsonPath,
  budget = new Budget(),
): JsonNode | undefined {
  let first: JsonNode | undefined;
  visitMatches(root, path, budget, (match) => {
    first = match;
    return true;
  });
  return first;
}

class Evaluation {
  readonly #rootMatches: JsonNode[][] = [];
  #patterns: Map<string, Pattern | undefined> | undefined;
  readonly #budget: Budget;
  #freeSteps: number;
  /** The number of operand values that are held in memory. */
  #held = 0;

  constructor(root: JsonNode, path: JsonPath, budget: Budget) {
    this.#budget = budget;
    this.#freeSteps = isStaticPath(path) ? lookupStepsFree : 0;
    for (const steps of path.rootQueries) this.#rootMatches.push(this.#collect(root, steps));
  }

  /**
   * Applies the path segments in `steps`, starting at index `at`. Returns true if `visit` ended the
   * evaluation.
   */
  walk(node: JsonNode, steps: readonly Step[], at: number, visit: Visitor): boolean {
    this.#spend(1);
    if (at === steps.length) return visit(node);
    const step = steps[at];
    const { kind } = node;
    if (kind !== 'object' && kind !== 'array') return false;
    const scanSteps = Math.min(node.textBytes, inlineBytesMax) / bytesPerStep;
    if (step.is === 'names') {
      for (const name of kind === 'object' ? step.names : []) {
        this.#spend(scanSteps + name.length / bytesPerStep);
        const member = node.member(name);
        if (member !== undefined && this.walk(member, steps, at + 1, visit)) return true;
      }
      return false;
    }
    if (step.is === 'indexes') {
      for (const index of kind === 'array' ? step.indexes : []) {
        this.#spend(1 + scanSteps);
        const position = index < 0 ? index + node.count() : index;
        const element = position < 0 ? undefined : node.element(position);
        if (element !== undefined && this.walk(element, steps, at + 1, visit)) return true;
      }
      return false;
    }
    this.#spend(scanSteps);
    if (step.is === 'slice') {
      return kind === 'array' && this.#slice(node, step, (e) => this.walk(e, steps, at + 1, visit));
    }
    if (step.is === 'descendants' && this.walk(node, steps, at + 1, visit)) return true;
    const next = step.is === 'descendants' ? at : at + 1;
    for (let child = node.first(); child !== undefined; child = child.next()) {
      if (step.is === 'filter' && !this.#holds(step.test, child)) continue;
      if (this.walk(child, steps, next, visit)) return true;
    }
    return false;
  }

  #slice(array: JsonNode, slice: Extract<Step, { is: 'slice' }>, visit: Visitor): boolean {
    const count = array.count();
    const clamp = (index: number) =>
      index < 0 ? Math.max(0, index + count) : Math.min(index, count);
    const end = clamp(slice.end);
    const skipsMax = inlineBytesMax / bytesPerStep;
    let element: JsonNode | undefined;
    for (let index = clamp(slice.start); index < end; index += slice.step) {
      this.#spend(Math.min(slice.step, skipsMax) - 1);
      if (element === undefined || slice.step > skipsMax) element = array.element(index)!;
      while (element.index < index) element = element.next()!;
      if (visit(element)) return true;
    }
    return false;
  }

  #holds(test: Test, node: JsonNode): boolean {
    this.#spend(1);
    switch (test.is) {
      case 'and':
        return test.tests.every((part) => this.#holds(part, node));
      case 'or':
        return test.tests.some((part) => this.#holds(part, node));
      case 'exists':
        return this.#some(test.operand, node, () => true);
      case 'compare': {
        // As in Redis, a literal on the left of `=~` never matches.
        if (test.by === '=~' && test.left.is === 'literal') return false;
        // An operand can have several values. A comparison is true if any pair of left and right
        // values satisfies it. The exception is `!=`, which is the negation of `==`.
        const held = this.#held;
        const rights = this.#values(test.right, node);
        const by = test.by === '!=' ? '==' : test.by;
        const holds = this.#some(test.left, node, (a) =>
          rights.some((b) => this.#compare(a, by, b)),
        );
        this.#held = held;
        return holds !== (test.by === '!=');
      }
    }
  }

  #some(operand: Operand, node: JsonNode, visit: Visitor): boolean {
    if (operand.is === 'current') return this.walk(node, operand.steps, 0, visit);
    return this.#values(operand, node).some((value) => {
      this.#spend(1);
      return visit(value);
    });
  }

  #values(operand: Operand, node: JsonNode): JsonNode[] {
    if (operand.is === 'root') return this.#rootMatches[operand.query];
    if (operand.is === 'literal') return [JsonNode.ofText(node.host, operand.text)];
    return this.#collect(node, operand.steps);
  }

  #collect(node: JsonNode, steps: readonly Step[]): JsonNode[] {
    const values: JsonNode[] = [];
    this.walk(node, steps, 0, (value) => {
      values.push(value);
      this.#held += value.hold();
      return this.#held > matchesMax && fail(limitErrors.matches);
    });
    return values;
  }

  #compare(left: JsonNode, by: Exclude<Comparator, '!='>, right: JsonNode): boolean {
    const { kind } = left;
    if (kind === 'array' || kind === 'object') {
      this.#spend(1 + Math.min(left.textBytes, right.textBytes));
      return by === '==' && areEqual(left, right);
    }
    const strings = kind === 'string' && right.kind === 'string';
    this.#spend(strings ? 1 + (left.textBytes + right.textBytes) / bytesPerStep : 1);
    if (by === '=~') return strings && this.#matches(left, right.string());
    const order = compareScalars(left, right);
    if (order === 0) return by !== '<' && by !== '>';
    return order < 0 ? by[0] === '<' : order > 0 && by[0] === '>';
  }

  #matches(subject: JsonNode, patternBytes: Uint8Array): boolean {
    if (patternBytes.length > patternBytesMax) fail(limitErrors.pattern);
    const source = latin1(patternBytes, 0, patternBytes.length);
    this.#patterns ??= new Map();
    if (!this.#patterns.has(source)) {
      if (this.#patterns.size === patternsKeptMax) this.#patterns.clear();
      this.#spend(compileSteps(source));
      this.#patterns.set(source, loadPattern(source));
    }
    const pattern = this.#patterns.get(source);
    if (pattern === undefined) return false;
    this.#spend((pattern.instructions * subject.textBytes) / instructionsPerStep);
    return pattern.test(subject.string());
  }

  #spend(steps: number): void {
    if (steps <= this.#freeSteps) this.#freeSteps -= steps;
    else this.#budget.spendSteps(steps);
  }
}
