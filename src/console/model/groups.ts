/** Shows keys as a tree. Names are split at `:`, and keys with a common prefix form one row. */

export interface Group {
  readonly prefix: string;
  readonly count: number;
}

/** Returns the tree rows under `prefix`: first the groups of several keys, then single keys. */
export function grouped<Key extends { readonly name: string }>(
  keys: readonly Key[],
  prefix: string,
): (Group | Key)[] {
  const groups = new Map<string, Key[]>();
  const alone: Key[] = [];
  for (const key of keys) {
    const end = key.name.startsWith(prefix) ? key.name.indexOf(':', prefix.length) : -1;
    const start = key.name.slice(0, end + 1);
    if (end < 0) alone.push(key);
    else {
      const group = groups.get(start);
      if (group === undefined) groups.set(start, [key]);
      else group.push(key);
    }
  }
  const rows: Group[] = [];
  for (const [start, members] of groups) {
    if (members.length === 1) alone.push(members[0]);
    else rows.push({ prefix: start, count: members.length });
  }
  const byText = (a: string, b: string): number => (a < b ? -1 : Number(a > b));
  return [
    ...rows.sort((a, b) => byText(a.prefix, b.prefix)),
    ...alone.sort((a, b) => byText(a.name, b.name)),
  ];
}
