/**
 * Syntax hints for the arguments that may follow the words typed so far, such as
 * `[NX|XX] value [value ...]`.
 *
 * The words are first matched against the command's argument tree. The hint then describes the
 * arguments that remain unmatched. Adjacent optional arguments may come in any order. If the user
 * has started typing one of them, the hint describes that argument first.
 *
 * In the tree, a *block* requires all its parts in order, a *oneof* requires exactly one of its
 * parts, and a leaf is a single word. Any argument can be optional, can be repeated, and can be
 * preceded by a *token* (a keyword such as EX).
 *
 * A `Slot` holds the match state of one argument. `count` is the number of words matched.
 * `hasToken` and `hasWord` record whether the token and the value have been typed. `isComplete`
 * means that the argument can take no more words.
 *
 * (1) If a word matches nothing, no hint is shown, because the hint could be wrong.
 * (2) A repeatable argument is never complete.
 */
import { asciiLower } from './ascii.ts';

export interface DocArgument {
  readonly name: string;
  /** string, integer, double, key, pattern, unix-time, pure-token, oneof or block. */
  readonly type: string;
  readonly displayText?: string;
  readonly token?: string;
  readonly optional: boolean;
  readonly multiple: boolean;
  /** The token precedes every repetition. */
  readonly multipleToken: boolean;
  readonly parts: readonly DocArgument[];
}

/** The syntax of all arguments. */
export function describeArguments(parts: readonly DocArgument[]): string {
  const description = new Description();
  description.addAll(parts.map(newSlot), ' ');
  return description.text;
}

/**
 * Returns the syntax of the arguments that may follow `words`, which are the fully typed words.
 * Returns '' if the words do not match; see (1).
 */
export function describeRest(parts: readonly DocArgument[], words: readonly string[]): string {
  const slots = parts.map(newSlot);
  if (matchAll(words, slots) !== words.length) return '';
  const description = new Description();
  description.addAll(slots, ' ');
  return description.text;
}

interface Slot {
  readonly argument: DocArgument;
  readonly parts: readonly Slot[];
  count: number;
  hasToken: boolean;
  hasWord: boolean;
  isComplete: boolean;
}

function newSlot(argument: DocArgument): Slot {
  const parts = argument.parts.map(newSlot);
  return { argument, parts, count: 0, hasToken: false, hasWord: false, isComplete: false };
}

function clearSlot(slot: Slot): void {
  slot.count = 0;
  slot.hasToken = false;
  slot.hasWord = false;
  slot.isComplete = false;
  slot.parts.forEach(clearSlot);
}

/** Returns the number of words matched, or 0 if a required argument does not match. */
function matchAll(words: readonly string[], slots: readonly Slot[]): number {
  let used = 0;
  let at = 0;
  while (used < words.length && at < slots.length) {
    const rest = words.slice(used);
    const optional = optionalRun(slots, at);
    if (optional.length > 0) {
      used += matchOptional(rest, optional);
      at += optional.length;
      continue;
    }
    const taken = matchRepeated(rest, slots[at]);
    if (taken === 0) return 0;
    used += taken;
    at++;
  }
  return used;
}

/** The optional slots from `at` on, up to the next required one. */
function optionalRun(slots: readonly Slot[], at: number): readonly Slot[] {
  const end = slots.findIndex((slot, i) => i >= at && !slot.argument.optional);
  return slots.slice(at, end < 0 ? slots.length : end);
}

function matchOptional(words: readonly string[], slots: readonly Slot[]): number {
  let used = 0;
  let previous: Slot | undefined;
  while (used < words.length) {
    const rest = words.slice(used);
    let taken = 0;
    const slot = slots.find((candidate) => {
      if (candidate.count === 0) taken = matchRepeated(rest, candidate);
      return taken > 0;
    });
    if (slot === undefined) break;
    // The user moved on to another argument, so the previous one gets no more hints.
    if (previous !== undefined) previous.isComplete = true;
    previous = slot;
    used += taken;
  }
  return used;
}

function matchRepeated(words: readonly string[], slot: Slot): number {
  const once = matchOnce(words, slot);
  if (!slot.argument.multiple) return once;
  let used = once;
  while (slot.isComplete && used < words.length) {
    clearSlot(slot);
    used += matchAgain(words.slice(used), slot);
  }
  slot.isComplete = false;
  return used;
}

function matchAgain(words: readonly string[], slot: Slot): number {
  const { token, multipleToken } = slot.argument;
  if (token === undefined || multipleToken) return matchOnce(words, slot);
  const taken = matchBody(words, slot);
  // The token came before the first repetition, so it is not expected again.
  if (slot.count > 0) slot.hasToken = true;
  return taken;
}

function matchOnce(words: readonly string[], slot: Slot): number {
  const { token, type } = slot.argument;
  if (token === undefined) return matchBody(words, slot);
  if (asciiLower(words[0]) !== asciiLower(token)) return 0;
  slot.hasToken = true;
  slot.count = 1;
  if (type === 'pure-token') slot.isComplete = true;
  if (type === 'pure-token' || words.length === 1) return 1;
  return matchBody(words.slice(1), slot);
}

/**
 * Matches the part of an argument that follows its token. Returns the number of words matched,
 * counting the token if there was one.
 */
function matchBody(words: readonly string[], slot: Slot): number {
  switch (slot.argument.type) {
    case 'block':
      slot.count += matchAll(words, slot.parts);
      slot.isComplete = slot.parts.every((part) => part.isComplete);
      break;
    case 'oneof': {
      const chosen = slot.parts.find((part) => matchRepeated(words, part) > 0);
      if (chosen !== undefined) {
        slot.count += chosen.count;
        slot.isComplete = chosen.isComplete;
      }
      break;
    }
    default:
      matchWord(words[0], slot);
  }
  return slot.count;
}

function matchWord(word: string, slot: Slot): void {
  if (!fitsType(word, slot.argument.type)) {
    slot.count = 0;
    slot.hasWord = false;
    return;
  }
  slot.count++;
  slot.hasWord = true;
  slot.isComplete = true;
}

function fitsType(word: string, type: string): boolean {
  if (word === '') return true;
  if (type === 'integer' || type === 'unix-time') return /^[ \t-\r]*[+-]?\d/.test(word);
  if (type === 'double') return /^[ \t-\r]*[+-]?(\d|\.\d|inf|nan)/i.test(word);
  return true;
}

/** Builds the text of a hint. */
class Description {
  text = '';

  addAll(slots: readonly Slot[], separator: string): void {
    let length = this.text.length;
    const add = (slot: Slot, isLast: boolean): void => {
      this.#add(slot);
      if (this.text.length === length || isLast) return;
      this.text += separator;
      length = this.text.length;
    };
    let at = 0;
    while (at < slots.length) {
      const optional = optionalRun(slots, at);
      if (optional.length === 0) {
        add(slots[at], at === slots.length - 1);
        at++;
        continue;
      }
      const end = at + optional.length;
      const begun = optional.filter((slot) => slot.count > 0 && !slot.isComplete);
      for (const slot of begun) add(slot, at === slots.length - 1);
      // Optional arguments are no longer offered once the next required argument has been typed.
      const canCome = end === slots.length || slots[end].count === 0;
      const rest = canCome ? optional.filter((slot) => slot !== begun.at(-1)) : [];
      for (const slot of rest) add(slot, slot === slots.at(-1));
      at = end;
    }
  }

  #add(slot: Slot): void {
    if (slot.isComplete) return;
    const { argument } = slot;
    if (argument.optional && slot.count === 0) this.text += '[';
    if (argument.token !== undefined && !slot.hasToken) this.#addToken(argument);
    this.#addBody(slot);
    if (argument.multiple) this.#addRepetition(slot);
    // `#addRepetition` may have reset the count to 0. The hint then gets a closing bracket without
    // an opening one, as in redis-cli.
    if (argument.optional && slot.count === 0) this.text += ']';
  }

  #addToken({ token, type }: DocArgument): void {
    this.text += shown(token ?? '');
    if (type !== 'pure-token') this.text += ' ';
  }

  #addBody(slot: Slot): void {
    switch (slot.argument.type) {
      case 'oneof':
        if (slot.count === 0) this.addAll(slot.parts, '|');
        else for (const part of slot.parts) if (part.count > 0) this.#add(part);
        break;
      case 'block':
        this.addAll(slot.parts, ' ');
        break;
      case 'pure-token':
        break;
      default:
        if (!slot.hasWord) this.text += shown(slot.argument.displayText ?? slot.argument.name);
    }
  }

  /** Adds ` [TOKEN what ...]`, describing the whole argument regardless of what was matched. */
  #addRepetition(slot: Slot): void {
    const { argument } = slot;
    clearSlot(slot);
    if (this.text !== '') this.text += ' ';
    this.text += '[';
    if (argument.multipleToken) this.#addToken(argument);
    this.#addBody(slot);
    this.text += ' ...]';
  }
}

function shown(word: string): string {
  return word === '' ? '""' : word;
}
