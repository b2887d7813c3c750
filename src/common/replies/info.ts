/** Parses the reply to INFO. The pure layers use it too. */

export class Info {
  readonly fields: ReadonlyMap<string, string>;

  constructor(text: string) {
    const fields = new Map<string, string>();
    for (const [, name, value] of text.matchAll(/(?:^|\n)([^#:\r\n][^:\r\n]*):([^\r\n]*)/g)) {
      fields.set(name, value);
    }
    this.fields = fields;
  }

  text(name: string): string {
    return this.fields.get(name) ?? '';
  }

  /** Returns NaN if the field is missing or not a number. */
  number(name: string): number {
    return Number.parseFloat(this.text(name));
  }

  /** The number of keys in all databases. */
  get keyCount(): number {
    // Keep only `dbN` fields. Others, such as `db0_distrib_lists_items`, also start with `db`.
    const databases = [...this.rows('db')].filter(([index]) => /^\d+$/.test(index));
    return databases.reduce((sum, [, row]) => sum + Number(row.get('keys')), 0);
  }

  /**
   * Parses the fields whose names start with `prefix` and whose values have the form `a=1,b=2`. The
   * result is keyed by field name without the prefix.
   */
  rows(prefix: string): Map<string, ReadonlyMap<string, string>> {
    const rows = new Map<string, ReadonlyMap<string, string>>();
    for (const [name, value] of this.fields) {
      if (!name.startsWith(prefix) || !value.includes('=')) continue;
      const parts = value.split(',').map((part): [string, string] => {
        const sign = part.indexOf('=');
        return [part.slice(0, sign), part.slice(sign + 1)];
      });
      rows.set(name.slice(prefix.length), new Map(parts));
    }
    return rows;
  }
}
