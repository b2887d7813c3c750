/**
 * The selectors of a user or a role.
 *
 * (1) The first selector is the root selector, defined by the rules outside parentheses. It always
 *     exists.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { splitArgs } from '../config/split-args.ts';
import type { RuleError } from './rule-errors.ts';
import type { Selector } from './selector.ts';

export class Permissions {
  readonly #newSelector: () => Selector;
  selectors: [Selector, ...Selector[]];

  constructor(newSelector: () => Selector) {
    this.#newSelector = newSelector;
    this.selectors = [newSelector()];
  }

  copy(): Permissions {
    const copy = new Permissions(this.#newSelector);
    const [root, ...others] = this.selectors;
    copy.selectors = [root.copy(), ...others.map((selector) => selector.copy())];
    return copy;
  }

  /** Applies a rule. Returns an error if it is invalid. */
  set(rule: string): RuleError | undefined {
    if (rule === '') return undefined;
    if (rule.startsWith('(') && rule.endsWith(')')) return this.#addSelector(rule);
    if (asciiLower(rule) !== 'clearselectors') return this.selectors[0].set(rule);
    this.selectors = [this.selectors[0]];
    return undefined;
  }

  #addSelector(rule: string): RuleError | undefined {
    const selector = this.#newSelector();
    const words = splitArgs(rule.slice(1, -1));
    if (words === undefined) return 'syntax';
    for (const word of words) {
      // The ACL file stores words without quoting. A word that ends in `)` or contains a quote
      // would break the selector when the file is loaded.
      if (word.endsWith(')') || /["']/.test(word)) return 'syntax';
      const wrong = selector.set(word);
      if (wrong !== undefined) return wrong;
    }
    this.selectors.push(selector);
    return undefined;
  }

  /** The rules that reproduce these selectors, on one line. */
  get text(): string {
    const [root, ...others] = this.selectors;
    return [root.text, ...others.map(({ text }) => `(${text})`)].join(' ');
  }
}

/** A selector with an unmatched opening parenthesis. */
export class Unclosed {
  readonly rule: string;

  constructor(rule: string) {
    this.rule = rule;
  }
}

/** Joins the words of each selector, such as `(~a` and `+get)`, into one rule. */
export function mergeSelectors(rules: readonly string[]): string[] | Unclosed {
  const merged: string[] = [];
  let open: string | undefined;
  let first = '';
  for (const rule of rules) {
    if (open !== undefined) {
      open += ` ${rule}`;
      if (!rule.endsWith(')')) continue;
      merged.push(open);
      open = undefined;
    } else if (rule.startsWith('(') && !rule.endsWith(')')) {
      open = rule;
      first = rule;
    } else {
      merged.push(rule);
    }
  }
  return open === undefined ? merged : new Unclosed(first);
}
