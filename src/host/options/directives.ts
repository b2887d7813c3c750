/** Converts the `directives` option of the API functions to arguments of the server. */
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { byteText } from '../../common/base/byte-text.ts';
import { isModuleFile } from '../../common/platform/module-loader.ts';
import { quote } from '../../database/engine/config/split-args.ts';

/** What a server inside another program starts with, unless it is given other values. */
export const hostedDirectives = {
  bind: '127.0.0.1',
  save: '',
  // No other replica is likely to share a full sync.
  'repl-diskless-sync-delay': 0,
} as const;

/** Directives that can be turned on only if the server has a process of its own. */
const processDirectives = new Set(['daemonize', 'supervised']);

/** Formats a directive as a command-line argument of the server. */
export function directiveArgument(name: string, value: unknown): string {
  const lower = name.toLowerCase();
  if (!/^[a-z][a-z0-9_-]*$/.test(lower)) throw new TypeError(`directives: invalid name '${name}'`);
  if (lower === 'port')
    throw new TypeError('directives: use the port option instead of the port directive');
  if (processDirectives.has(lower) && !/^(?:no|false)$/i.test(String(value))) {
    throw new TypeError(`directives: ${lower} is not supported by an embedded server`);
  }
  const values = Array.isArray(value) ? value : [value];
  if (values.length === 0) throw new TypeError(`directives: ${name} has no value`);
  if (lower === 'loadmodule' && values.some((each) => isModuleFile(String(each)))) {
    // Each file needs a line of its own. Processes that share a database compare this text.
    const lines = values.map((path) => `loadModule ${quote(byteText(pathOf(String(path))))}`);
    return `--${lines.join('\n')}`;
  }
  return `--${name} ${values.map((each) => quote(textOf(name, each))).join(' ')}`;
}

/** The server's working directory is not the application's. */
export function pathOf(file: string): string {
  return file.startsWith('file:') ? fileURLToPath(file) : resolve(file);
}

function textOf(name: string, value: unknown): string {
  switch (typeof value) {
    case 'string':
      return byteText(value);
    case 'boolean':
      return value ? 'yes' : 'no';
    case 'number':
      if (Number.isFinite(value)) return String(value);
      break;
    default:
  }
  throw new TypeError(`directives: invalid value for ${name}: ${value}`);
}
