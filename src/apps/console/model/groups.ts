/** Shows keys as a tree. Names are split at `:`, and keys with a common prefix form one row. */

export interface Group {
  readonly prefix: string;
  readonly count: number;
}

/** The level of the tree below one prefix. Of each group, it keeps only the first key. */
export class KeyRows<Key extends { readonly name: string }> {
  /** The number of keys that were added. */
  keys = 0;
  readonly #prefix: string;
  readonly #groups = new Map<string, { readonly first: Key; count: number }>();
  readonly #alone: Key[] = [];

  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  /** The number of rows. */
  get size(): number {
    return this.#groups.size + this.#alone.length;
  }

  add(key: Key): void {
    this.keys++;
    const end = key.name.startsWith(this.#prefix) ? key.name.indexOf(':', this.#prefix.length) : -1;
    const start = key.name.slice(0, end + 1);
    const group = this.#groups.get(start);
    if (end < 0) this.#alone.push(key);
    else if (group === undefined) this.#groups.set(start, { first: key, count: 1 });
    else group.count++;
  }

  /** Returns first the groups of several keys, then single keys. */
  sorted(): (Group | Key)[] {
    const groups: Group[] = [];
    const alone = [...this.#alone];
    for (const [prefix, { count, first }] of this.#groups) {
      if (count === 1) alone.push(first);
      else groups.push({ prefix, count });
    }
    const byText = (a: string, b: string): number => (a < b ? -1 : Number(a > b));
    return [
      ...groups.sort((a, b) => byText(a.prefix, b.prefix)),
      ...alone.sort((a, b) => byText(a.name, b.name)),
    ];
  }
}
