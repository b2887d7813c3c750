/** Suggests the option that the user probably meant when an option is unknown. */
import { likelyName } from '../common/base/likely-name.ts';

export interface Row {
  readonly names: readonly string[];
  /** The placeholder for the option's value in the help text. */
  readonly value?: string | undefined;
}

/** Returns a line to append to the error message, or an empty string if no option is similar. */
export function optionHint(word: string, rows: Iterable<Row>): string {
  const options = new Map<string, string>();
  for (const { names, value } of rows) {
    // Users often take a value's placeholder for the option's name, and write `--port` instead of
    // `-p <port>`.
    if (value !== undefined && names[0].length === 2) options.set(value, names[0]);
    for (const name of names) options.set(name, name);
  }
  // The option exists, so only its value is missing.
  if (options.has(word)) return '';
  const [name] = word.split('=', 1);
  const meant = options.get(likelyName(name, options.keys()) ?? '');
  return meant === undefined ? '' : `\nDid you mean ${meant}?`;
}
