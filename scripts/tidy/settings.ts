/**
 * Checks the list of settings that the server logs as having no effect. A listed setting must not
 * be read by any code, and every other setting must be read somewhere.
 */
import { isTest, type Source } from './source.ts';

const listPath = 'src/server/idle-settings.ts';
/** The configuration code mentions every setting, so it does not count as a reader. */
const configuration = 'src/database/engine/config/';
const tables = 'src/database/engine/config/directives/';
/**
 * Settings for which the check need not find a reader. They are read through a computed name.
 */
const exceptions: readonly string[] = [
  'backup-s3-access-key',
  'backup-s3-secret-key',
  'backup-s3-session-token',
];

export function checkIdleSettings(sources: readonly Source[]): string[] {
  const list = sources.find(({ path }) => path === listPath);
  if (list === undefined) return [];
  const names = [...list.text.matchAll(/^ {2}'?([\w-]+)'?: \[/gm)].map(([, name]) => name);
  const readers = sources.filter(
    ({ path }) =>
      path.startsWith('src/') &&
      path !== listPath &&
      !path.startsWith(configuration) &&
      !isTest(path),
  );
  const read = names.flatMap((name) => {
    const reader = readers.find(({ text }) => text.includes(`'${name}'`));
    if (reader === undefined) return [];
    return [`${listPath}: ${reader.path} reads '${name}' now: remove its row`];
  });
  return [...read, ...unread(sources, names)];
}

function unread(sources: readonly Source[], idle: readonly string[]): string[] {
  const own = sources.filter(({ path }) => path.startsWith('src/') && !isTest(path));
  const readers = own.filter(({ path }) => path !== listPath && !path.startsWith(tables));
  return own
    .filter(({ path }) => path.startsWith(tables))
    .flatMap(({ path, text }) => {
      const names = [...text.matchAll(/^ {2}'?([\w-]+)'?: [{\w]/gm)].map(([, name]) => name);
      return names
        .filter((name) => !idle.includes(name) && !exceptions.includes(name))
        .filter((name) => !readers.some((reader) => reader.text.includes(`'${name}'`)))
        .map((name) => `${path}: '${name}' is never read: list it in ${listPath}`);
    });
}
