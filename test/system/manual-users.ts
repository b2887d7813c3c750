/** Reads ACL users from the manual, so that tests run with the rules that readers copy. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

/** Returns the ACL SETUSER command for `name` on a page of the operations guide. */
export function setUserOf(page: string, name: string): string[] {
  const text = readFileSync(new URL(`../../docs/operations/${page}.md`, import.meta.url), 'utf8');
  const [line] =
    new RegExp(`ACL SETUSER ${name} on .*`).exec(text.replace(/\\\r?\n/g, '')) ?? assert.fail(name);
  return line.replaceAll("'", '').split(/ +/);
}
