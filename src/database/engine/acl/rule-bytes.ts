/** Estimates the heap that users and roles take, from their lines in an ACL file. */

const costs = { line: 200, selector: 1500, pattern: 350, word: 64, character: 4 };

/**
 * It creates no string, because `text` may be a file that does not fit in the heap. `preceding` is
 * the character before the text.
 */
export function ruleBytes(text: string, preceding = '\n'): number {
  let bytes = text.length * costs.character;
  let before = preceding;
  for (let at = 0; at < text.length; before = text[at++]) {
    const sign = text[at];
    if (before === '\n') bytes += costs.line + (sign === '#' || sign <= '\r' ? 0 : costs.selector);
    else if (before !== ' ' && before !== '(') continue;
    if (sign === '(') bytes += costs.selector;
    else bytes += sign === '~' || sign === '%' || sign === '&' ? costs.pattern : costs.word;
  }
  return bytes;
}

/** The sizes of the users, or of the roles, by name. */
export class RuleSizes {
  bytes = 0;
  readonly #byName = new Map<string, number>();

  /** Returns how much `set` would add. */
  growth(name: string, rules: string): number {
    return ruleBytes(`user ${name} ${rules}`) - (this.#byName.get(name) ?? 0);
  }

  set(name: string, rules: string): void {
    const growth = this.growth(name, rules);
    this.#byName.set(name, (this.#byName.get(name) ?? 0) + growth);
    this.bytes += growth;
  }

  delete(name: string): void {
    this.bytes -= this.#byName.get(name) ?? 0;
    this.#byName.delete(name);
  }
}
