/** Locale collation from Node's built-in ICU data. System locales need not be installed. */
import type { Collation } from '../platform/host.ts';

/** The locale variables, in order of precedence. */
const variables = ['LC_ALL', 'LC_COLLATE', 'LANG'];

/**
 * Returns the collation of a locale such as `de_DE.UTF-8` or `C`. An empty string selects the
 * locale of the environment.
 */
export function collation(locale: string): Collation | 'bytes' | undefined {
  if (locale !== '') return collationOf(locale);
  const found = variables.map((name) => process.env[name]).find((value) => value);
  // An invalid locale in the environment is not an error, because it was not requested explicitly.
  return found === undefined ? 'bytes' : (collationOf(found) ?? 'bytes');
}

function collationOf(locale: string): Collation | 'bytes' | undefined {
  const [, language] = /^([^.@]*)/.exec(locale) ?? [];
  if (language === 'C' || language === 'POSIX') return 'bytes';
  try {
    const [known] = Intl.Collator.supportedLocalesOf(language.replaceAll('_', '-'));
    return known === undefined ? undefined : new Intl.Collator(known).compare;
  } catch {
    return undefined;
  }
}
