/**
 * POSIX extended regular expressions over bytes, with the extensions of the TRE library: classes
 * such as \d, the assertions \b \B \< \>, and (?i). The engine is a lazily built DFA and reports
 * only whether there is a match. In this file, a "step" is a node of the NFA, and a "state" is a
 * node of the DFA.
 *
 *   source ──parser──▶ tree ──▶ NFA steps ──matches──▶ DFA states: sets of steps, built on demand
 *
 * (1) An input byte costs one table lookup if its transition is cached. Otherwise it costs one
 *     walk, which is a traversal of the steps reachable from the current state. Matching therefore
 *     takes O(input length × steps) for any expression.
 * (2) The cost of walks is counted across all inputs and expressions that share a `Budget`. Once
 *     the budget is exhausted, nothing matches.
 * (3) A state holds the steps reached directly after a byte. Their branches and assertions are
 *     followed only when the next byte is known, because assertions depend on that byte.
 */
import {
  type Assertion,
  type Branch,
  mistake,
  parseExpression,
} from './regular-expression-parser.ts';

/** Expressions with more steps are rejected. */
const stepsMax = 20_000;
/**
 * The maximum number of visits to parse tree nodes during compilation. `stepsMax` alone is not
 * enough, because some nodes produce no step.
 */
const visitsMax = 200_000;
/**
 * The maximum number of steps visited while building states. It amounts to a few seconds of work.
 */
const workMax = 500_000_000;
/**
 * Limits the size of the state cache, counted in transitions plus the steps that each state holds.
 * Each of these entries takes 8 to 12 bytes.
 */
export const rememberedMax = 4_000_000;
/** A pseudo-byte for the end of the input. */
const ending = 256;

/** The kind of character on either side of a position. `edge` is either end of the input. */
const edge = 0;
const word = 1;
const other = 2;
type Side = typeof edge | typeof word | typeof other;

type Step =
  | { readonly is: 'bytes'; readonly set: Uint8Array; readonly next: number }
  | { readonly is: 'either'; readonly first: number; second: number }
  | { readonly is: 'assertion'; readonly assertion: Assertion; readonly next: number }
  | { readonly is: 'end' };

interface State {
  readonly steps: Int32Array;
  readonly before: Side;
  /** Transitions by byte. Null means that a match was found. */
  readonly next: (State | null | undefined)[];
}

/** The work and memory budget that the expressions of one search share. */
export class Budget {
  remembered = 0;
  #left: number;

  constructor(steps = workMax) {
    this.#left = steps;
  }

  get isExhausted(): boolean {
    return this.#left < 0;
  }

  take(steps: number): void {
    this.#left -= steps;
  }
}

export class RegularExpression {
  readonly #steps: Step[] = [{ is: 'end' }];
  readonly #first: number;
  readonly #states = new Map<string, State>();
  #start: State;
  #visits = 0;
  readonly #budget: Budget;
  /** This expression's share of `Budget.remembered`. */
  #remembered = 0;
  /** The number of the walk in which each step was last visited. */
  readonly #seen: Int32Array;
  #walk = 0;
  readonly #found: number[] = [];

  /** Throws a SyntaxError if the expression is invalid. */
  constructor(source: Uint8Array, ignoresCase: boolean, budget: Budget) {
    this.#budget = budget;
    this.#first = this.#compile(parseExpression(source, ignoresCase), 0);
    this.#seen = new Int32Array(this.#steps.length);
    this.#start = this.#stateOf([this.#first], edge);
  }

  /** Returns true if bytes[start, end) contains a match. */
  matches(bytes: Uint8Array, start: number, end: number): boolean {
    let state = this.#start;
    for (let at = start; at <= end && !this.#budget.isExhausted; at++) {
      const byte = at === end ? ending : bytes[at];
      let next = state.next[byte];
      if (next === undefined) {
        next = this.#advance(state, byte);
        state.next[byte] = next;
      }
      if (next === null) return true;
      state = next;
    }
    return false;
  }

  // Compilation runs from right to left, so that each step's successor already exists.

  #add(step: Step): number {
    if (this.#steps.length === stepsMax) throw mistake('Out of memory');
    return this.#steps.push(step) - 1;
  }

  #compile(branch: Branch, next: number): number {
    if (++this.#visits > visitsMax) throw mistake('Out of memory');
    switch (branch.is) {
      case 'nothing':
        return next;
      case 'bytes':
        return this.#add({ is: 'bytes', set: branch.set, next });
      case 'assertion':
        return this.#add({ is: 'assertion', assertion: branch.assertion, next });
      case 'row':
        return branch.parts.reduceRight((to, part) => this.#compile(part, to), next);
      case 'either': {
        const ways = branch.parts.map((part) => this.#compile(part, next));
        return ways.reduceRight((second, first) => this.#add({ is: 'either', first, second }));
      }
      case 'repeated':
        return this.#repeat(branch, next);
    }
  }

  #repeat({ least, most, part }: Branch & { is: 'repeated' }, next: number): number {
    let first = next;
    if (most === Number.POSITIVE_INFINITY) {
      first = this.#add({ is: 'either', first: next, second: next });
      const loop = this.#steps[first];
      const again = this.#compile(part, first);
      if (loop.is === 'either') loop.second = again;
    } else {
      for (let i = least; i < most; i++) {
        first = this.#add({ is: 'either', first: this.#compile(part, first), second: next });
      }
    }
    for (let i = 0; i < least; i++) first = this.#compile(part, first);
    return first;
  }

  // States.

  #stateOf(steps: readonly number[], before: Side): State {
    const name = `${before} ${steps.join(' ')}`;
    const known = this.#states.get(name);
    if (known !== undefined) return known;
    const size = ending + steps.length;
    if (this.#budget.remembered + size > rememberedMax) this.#forget();
    this.#budget.remembered += size;
    this.#remembered += size;
    const state = { steps: Int32Array.from(steps), before, next: new Array(ending + 1) };
    this.#states.set(name, state);
    return state;
  }

  /**
   * Clears the state cache. A state that is in use stays valid, and further states are built from
   * it on demand.
   */
  #forget(): void {
    this.#states.clear();
    this.#budget.remembered -= this.#remembered;
    this.#remembered = 0;
    this.#start = { ...this.#start, next: new Array(ending + 1) };
  }

  /** Returns the state after `byte`, or null if a match ends before it. */
  #advance(state: State, byte: number): State | null {
    const after = byte === ending || byte === 0 ? edge : sideOf(byte);
    const found = this.#found;
    this.#walk++;
    found.length = 0;
    for (const step of state.steps) {
      if (this.#follow(step, state.before, after)) return null;
    }
    if (byte === ending) return this.#start;
    const steps = new Set<number>();
    for (const at of found) {
      const step = this.#steps[at];
      if (step.is === 'bytes' && step.set[byte] === 1) steps.add(step.next);
    }
    // A match may begin anywhere.
    steps.add(this.#first);
    this.#budget.take(found.length + steps.size);
    return this.#stateOf(
      [...steps].sort((a, b) => a - b),
      sideOf(byte),
    );
  }

  /**
   * Adds to `#found` the byte-matching steps that are reachable from step `from` without consuming
   * input. Returns true if the final step is reachable.
   */
  #follow(from: number, before: Side, after: Side): boolean {
    const waiting = [from];
    for (let at = waiting.pop(); at !== undefined; at = waiting.pop()) {
      if (this.#seen[at] === this.#walk) continue;
      this.#seen[at] = this.#walk;
      this.#budget.take(1);
      const step = this.#steps[at];
      if (step.is === 'end') return true;
      if (step.is === 'bytes') this.#found.push(at);
      else if (step.is === 'either') waiting.push(step.first, step.second);
      else if (holds(step.assertion, before, after)) waiting.push(step.next);
    }
    return false;
  }
}

function sideOf(byte: number): Side {
  const isLetter = (byte | 0x20) >= 0x61 && (byte | 0x20) <= 0x7a;
  return isLetter || (byte >= 0x30 && byte <= 0x39) || byte === 0x5f ? word : other;
}

function holds(assertion: Assertion, before: Side, after: Side): boolean {
  const isInside = before !== edge && after !== edge;
  const changes = (before === word) !== (after === word);
  switch (assertion) {
    case 'begin':
      return before === edge;
    case 'end':
      return after === edge;
    case 'wordBegin':
      return before !== word && after === word;
    case 'wordEnd':
      return before === word && after !== word;
    case 'border':
      return !isInside || changes;
    case 'noBorder':
      return isInside && !changes;
  }
}
