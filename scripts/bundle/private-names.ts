/**
 * An esbuild plugin that turns the `#private` members of the server's classes into ordinary
 * properties. Each access to a private member loads a symbol and makes a keyed lookup, and each
 * call of a private method also checks the receiver. That makes unoptimized code slower and gives
 * the compilers more to do (docs/decisions/compiler.md).
 *
 * (1) The properties are enumerable, so only classes whose instances never reach a user's code are
 *     changed.
 * (2) `#name` becomes `$name`. In a subclass it also gets the class's name, because the superclass
 *     may have a private member of the same name.
 * (3) A field without an initializer is first set to `undefined`, so V8 never treats it as constant
 *     or remembers the class of its value. The declaration is therefore dropped if the field is
 *     assigned only by the constructor. That does not change what the field reads as.
 */
import type { Plugin } from 'esbuild';
import { javascriptOf } from './javascript.ts';

const directories = [
  ...['common/base', 'common/resp', 'storage', 'server'],
  ...['lua', 'engine', 'commands', 'persistence', 'scripting'].map((name) => `database/${name}`),
  ...['replication', 'raft', 'shards'].map((name) => `topologies/${name}`),
  ...['platforms/node/direct', 'platforms/node/network'],
];
const filter = new RegExp(`/src/(?:${directories.join('|')})/.*\\.ts$`.replaceAll('/', '[\\\\/]'));

// These patterns rely on the way in which esbuild prints the code.
const topLevelClass = /^(?:export )?class (\w+)( extends .*)? \{\n(.*\n)*?\}$/gm;
const declaration = /^( {2}(?:static |async |get |set |\*)*)#(\w+)/gm;
const bareField = /^ {2}#(\w+);$/gm;
const constructorBody = /^ {2}constructor\(.*\n(.*\n)*? {2}\}$/m;
const access = /\.#(\w+)/g;
/** A nested class or a brand check (`#name in object`). */
const unsupported = /\bclass\b[\w ]*\{$|#\w+ in /m;

export const plainPrivateNames: Plugin = {
  name: 'plain private names',
  setup: ({ onLoad }) => {
    onLoad({ filter }, async ({ path }) => ({
      contents: withPlainNames(await javascriptOf(path)),
    }));
  },
};

/** Keeps every statement on its line, so that the source map stays valid. */
export function withPlainNames(code: string): string {
  return code.replace(topLevelClass, (text, className: string, parent: string | undefined) => {
    if (unsupported.test(text.slice(text.indexOf('\n')))) return text;
    const prefix = parent === undefined ? '$' : `$${className}$`;
    const names = new Set([...text.matchAll(declaration)].map(([, , name]) => name));
    return text
      .replace(bareField, (line, name) => (isConstant(name, text) ? '' : line))
      .replace(declaration, (_, modifiers, name) => modifiers + prefix + name)
      .replace(access, (whole, name) => (names.has(name) ? `.${prefix}${name}` : whole));
  });
}

/** Returns true if the constructor always assigns the field, and no other statement does. */
function isConstant(name: string, text: string): boolean {
  const field = `\\.#${name}\\b`;
  const writes = new RegExp(
    `${field}(?: [-+*|&^?<>]*= |\\+\\+|--|(?:, [\\w.#]+)*\\] = )|(?:\\+\\+|--)\\w+${field}`,
    'g',
  );
  const assignment = new RegExp(`^ {4}this${field} = `, 'm');
  return text.match(writes)?.length === 1 && assignment.test(constructorBody.exec(text)?.[0] ?? '');
}
