/**
 * Stores compaction rules and resolves their links. Each source series has a list of rules, and
 * each rule links the source to a destination series. A series is identified by its root, the block
 * of memory that holds its settings and refers to its samples and rules.
 *
 * (1) A source stores the names of its destinations, and a destination stores the name of its
 *     source. A link is valid only if both series are in the same database and name each other.
 *     Links therefore need no update when a key is deleted, expires, is overwritten or is moved.
 *     For the same reason, a crafted RESTORE payload cannot add a rule that writes into an
 *     unrelated series.
 * (2) A broken link can leave a stale rule in the source, or a stale source name in the
 *     destination. Only write commands remove these, so that replicas remove them at the same point
 *     as the primary.
 */
import { latin1, latin1Bytes, textBytesMax } from '../../../common/base/bytes.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import type { View } from '../../../storage/memory/view.ts';
import { keyAt, keyLength } from '../../../storage/structures/record.ts';
import { rootOf, typeOf } from '../../../storage/values/value.ts';
import { aggregatorNames } from '../../engine/config/compaction-policy.ts';
import { Accumulator, type Aggregator } from './accumulator.ts';
import {
  rootWords,
  ruleBytes,
  ruleDoubles,
  rulesOf,
  ruleWords,
  setTextAt,
  textAt,
} from './layout.ts';
import { timeSeriesTag } from './tag.ts';
import { type Grid, later, minus, setTimeAt, type Time, timeAt } from './time.ts';

export interface RuleDefinition extends Grid {
  readonly destination: string;
  readonly aggregator: Aggregator;
}

/**
 * Returns a key's record (the block of memory that holds the key), or 0 if there is no such key.
 */
export type Lookup = (key: Uint8Array, start: number, end: number) => number;

/** Resolves the links of series in one database. */
export class Links {
  readonly #arena: Arena;
  readonly #lookup: Lookup;

  constructor(arena: Arena, lookup: Lookup) {
    this.#arena = arena;
    this.#lookup = lookup;
  }

  /** The root of the series with this name, or 0. */
  rootNamed(name: string): number {
    const arena = this.#arena;
    const ref = this.#lookup(latin1Bytes(name), 0, name.length);
    return ref !== 0 && typeOf(arena, ref) === timeSeriesTag ? rootOf(arena, ref) : 0;
  }

  /** The root of a rule's destination, or 0 if the link is broken. */
  destination(root: number, rule: number): number {
    const arena = this.#arena;
    const other = this.rootNamed(destinationName(arena, rule));
    if (other === 0 || other === root) return 0;
    const source = textAt(arena, other, rootWords.source);
    return source !== undefined && source === textAt(arena, root, rootWords.name) ? other : 0;
  }

  /** Returns the rules of a series, omitting those whose link is broken. */
  rules(root: number): number[] {
    return [...rulesOf(this.#arena, root)].filter((rule) => this.destination(root, rule) !== 0);
  }

  /** The rule that writes into a series, or 0. */
  incomingRule(root: number): number {
    const arena = this.#arena;
    const sourceName = textAt(arena, root, rootWords.source);
    const source = sourceName === undefined ? 0 : this.rootNamed(sourceName);
    if (source === 0 || source === root) return 0;
    const name = textAt(arena, root, rootWords.name);
    for (const rule of rulesOf(arena, source)) {
      if (destinationName(arena, rule) === name) return rule;
    }
    return 0;
  }

  /**
   * Adds a rule to the series `root`. Also stores the name of `root` as the source name of the
   * destination series.
   */
  connect(root: number, definition: RuleDefinition): void {
    const arena = this.#arena;
    const kept = new Set(this.rules(root));
    removeRules(arena, root, (rule) => !kept.has(rule));
    addRule(arena, root, definition, [...kept].at(-1) ?? 0);
    const name = textAt(arena, root, rootWords.name);
    setTextAt(arena, this.rootNamed(definition.destination), rootWords.source, name);
  }

  /** Renames a series, and updates the name in its source and in its destinations. */
  rename(root: number, name: string | undefined): void {
    const arena = this.#arena;
    const incoming = name === undefined ? 0 : this.incomingRule(root);
    const outgoing = new Set(name === undefined ? [] : this.rules(root));
    removeRules(arena, root, (rule) => !outgoing.has(rule));
    for (const rule of outgoing) {
      setTextAt(arena, this.rootNamed(destinationName(arena, rule)), rootWords.source, name);
    }
    if (incoming === 0) {
      setTextAt(arena, root, rootWords.source);
    } else {
      const source = this.rootNamed(textAt(arena, root, rootWords.source)!);
      removeRules(arena, source, (rule) => destinationName(arena, rule) === name);
      setTextAt(arena, incoming, ruleWords.destination, name);
    }
    setTextAt(arena, root, rootWords.name, name);
  }
}

/**
 * Returns the key in the record `ref`, which serves as the name of the series. Returns undefined if
 * the key is too long. A series without a name has no links and is not in the label index.
 */
export function nameOfKey(view: View, ref: number): string | undefined {
  const start = view.base(ref) + keyAt(view, ref);
  const length = keyLength(view, ref);
  return length > textBytesMax ? undefined : latin1(view.bytes(ref), start, start + length);
}

export function destinationName(view: View, rule: number): string {
  return textAt(view, rule, ruleWords.destination)!;
}

export function gridOf(view: View, rule: number): Grid {
  return {
    duration: timeAt(view, rule, ruleWords.duration),
    alignment: timeAt(view, rule, ruleWords.alignment),
  };
}

export function aggregatorOf(view: View, rule: number): Aggregator {
  return aggregatorNames[view.i32(rule, ruleWords.aggregator)];
}

/** Appends a rule after `last`, which is the last rule of the series or 0. Returns the new rule. */
export function addRule(arena: Arena, root: number, rule: RuleDefinition, last: number): number {
  const ref = arena.alloc(ruleBytes);
  arena.fill(ref, 0, ruleBytes, 0);
  setTextAt(arena, ref, ruleWords.destination, rule.destination);
  arena.setI32(ref, ruleWords.aggregator, aggregatorNames.indexOf(rule.aggregator));
  setTimeAt(arena, ref, ruleWords.duration, rule.duration);
  setTimeAt(arena, ref, ruleWords.alignment, rule.alignment);
  saveState(arena, ref, new Accumulator(rule.aggregator));
  if (last === 0) arena.setI32(root, rootWords.rules, ref);
  else arena.setI32(last, ruleWords.next, ref);
  return ref;
}

export function removeRules(arena: Arena, root: number, isGone: (rule: number) => boolean): void {
  let previous = 0;
  for (const rule of rulesOf(arena, root)) {
    if (!isGone(rule)) {
      previous = rule;
      continue;
    }
    const next = arena.i32(rule, ruleWords.next);
    if (previous === 0) arena.setI32(root, rootWords.rules, next);
    else arena.setI32(previous, ruleWords.next, next);
    setTextAt(arena, rule, ruleWords.destination);
    arena.free(rule);
  }
}

/**
 * Returns the start time of the bucket that the rule is accumulating, or undefined if there is no
 * such bucket.
 */
export function openBucket(view: View, rule: number): Time | undefined {
  if (view.i32(rule, ruleWords.isOpen) === 0) return undefined;
  return later(0, minus(timeAt(view, rule, ruleWords.end), timeAt(view, rule, ruleWords.duration)));
}

export function openUntil(arena: Arena, rule: number, end: Time): void {
  arena.setI32(rule, ruleWords.isOpen, 1);
  setTimeAt(arena, rule, ruleWords.end, end);
}

export function loadState(view: View, rule: number, into: Accumulator): Accumulator {
  into.aggregator = aggregatorOf(view, rule);
  into.primary = view.f64(rule, ruleDoubles.primary);
  into.secondary = view.f64(rule, ruleDoubles.secondary);
  into.count = view.f64(rule, ruleDoubles.count);
  if (into.aggregator !== 'twa') return into;
  into.firstTime = timeAt(view, rule, ruleWords.firstTime);
  into.lastTime = timeAt(view, rule, ruleWords.lastTime);
  into.hasPrevious = view.i32(rule, ruleWords.hasPrevious) !== 0;
  into.entry = openBucket(view, rule) ?? 0;
  return into;
}

export function saveState(arena: Arena, rule: number, state: Accumulator): void {
  arena.setF64(rule, ruleDoubles.primary, state.primary);
  arena.setF64(rule, ruleDoubles.secondary, state.secondary);
  arena.setF64(rule, ruleDoubles.count, state.count);
  if (state.aggregator !== 'twa') return;
  setTimeAt(arena, rule, ruleWords.firstTime, state.firstTime);
  setTimeAt(arena, rule, ruleWords.lastTime, state.lastTime);
  arena.setI32(rule, ruleWords.hasPrevious, state.hasPrevious ? 1 : 0);
}
