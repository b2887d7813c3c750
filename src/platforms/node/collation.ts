/** Locale collation from Node's built-in ICU data. System locales need not be installed. */
import type { Collation } from '../../common/platform/host.ts';

/** The locale variables, in order of precedence. */
const variables = ['LC_ALL', 'LC_COLLATE', 'LANG'];
const byteLocale = /^(?:C|POSIX)(?:$|[.@])/;

/**
 * Returns the collation of a locale such as `de_DE.UTF-8` or `C`. An empty string selects the
 * locale of the environment.
 */
export function collation(locale: string): Collation | 'bytes' | undefined {
  if (locale !== '') return byteLocale.test(locale) ? 'bytes' : collationOf(locale);
  const found = variables.map((name) => process.env[name]).find((value) => value);
  if (found === undefined || byteLocale.test(found)) return 'bytes';
  // Finding a locale takes about 20 ms, and most servers never sort text.
  let compare: Collation | undefined;
  return (a, b) => {
    // An invalid locale is not an error, because it was not requested explicitly. All texts then
    // tie, which leaves them in byte order.
    compare ??= collationOf(found) ?? (() => 0);
    return compare(a, b);
  };
}

function collationOf(locale: string): Collation | undefined {
  const [, language] = /^([^.@]*)/.exec(locale) ?? [];
  try {
    const [known] = Intl.Collator.supportedLocalesOf(language.replaceAll('_', '-'));
    return known === undefined ? undefined : new Intl.Collator(known).compare;
  } catch {
    return undefined;
  }
}
