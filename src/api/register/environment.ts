/**
 * The environment variables of `starling/register`.
 *
 * (1) A child inherits the variables that its parent's flag has set, and must not take them for the
 *     deployment's own. STARLING_REGISTERED records them, so that the child decides for itself.
 * (2) It also records the working directory of the first process. A child therefore finds the same
 *     database wherever it runs.
 * (3) `--env-file` does not replace a variable that exists. If the flag of a package manager has
 *     set it, the file's value applies all the same.
 */
import type { OpenOptions } from '../embedded/index.ts';

/** No name under `.invalid` can be registered, so a process without the flag reaches no server. */
export const ownHost = 'starling.invalid';
/** Any port would do. */
const ownPort = '6379';

type Variables = Record<string, string | undefined>;
type Options = { -readonly [Name in keyof OpenOptions]: OpenOptions[Name] };

interface Registered {
  readonly base: string;
  readonly set: Variables;
}

/**
 * Returns the directory at which relative paths start, or undefined if the deployment has named a
 * server.
 */
export function setVariables(): string | undefined {
  const { env } = process;
  const parent: Registered = JSON.parse(env.STARLING_REGISTERED || '{ "set": {} }');
  const inherited = Object.keys(parent.set).filter((name) => env[name] === parent.set[name]);
  const inFiles = inherited.length > 0 ? variablesInFiles() : {};
  const stated = (name: string): string | undefined =>
    (inherited.includes(name) ? inFiles : env)[name] || undefined;
  const hosts = [stated('REDIS_HOST'), hostOf(stated('REDIS_URL'))];
  const hasServer = hosts.some((host) => host !== undefined && host !== ownHost);
  const missing = Object.entries(hasServer ? {} : ownVariables()).filter(([name]) => !stated(name));
  const set: Variables = Object.fromEntries(missing);
  for (const name of new Set([...inherited, ...Object.keys(set)])) {
    const value = set[name] ?? inFiles[name];
    if (value === undefined) delete env[name];
    else env[name] = value;
  }
  if (hasServer) return undefined;
  const base = parent.base ?? process.cwd();
  env.STARLING_REGISTERED = JSON.stringify({ base, set } satisfies Registered);
  return base;
}

/** `open` checks the options themselves. */
export function optionsOf(env: Variables): Options {
  try {
    const options: unknown = JSON.parse(env.STARLING_OPTIONS || '{}');
    if (typeof options === 'object' && options !== null && !Array.isArray(options)) return options;
  } catch {
    // The error of `JSON.parse` contains its input, which may have a password.
  }
  throw new TypeError('STARLING_OPTIONS must be a JSON object, as in {"inline":true}');
}

function ownVariables(): Variables {
  const password = String(optionsOf(process.env).directives?.requirepass ?? '');
  const login = password === '' ? '' : `:${encodeURIComponent(password)}@`;
  return {
    REDIS_URL: `redis://${login}${ownHost}:${ownPort}`,
    REDIS_HOST: ownHost,
    REDIS_PORT: ownPort,
    ...(password !== '' && { REDIS_PASSWORD: password }),
  };
}

/** Some libraries accept an address that is no URL. */
function hostOf(url: string | undefined): string | undefined {
  return url && (URL.parse(url)?.hostname || url);
}

/** See (3). */
function variablesInFiles(): Variables {
  const paths = process.execArgv.flatMap((word, i, words) => {
    const found = /^--env-file(?:-if-exists)?(?:=(.*))?$/s.exec(word);
    return found === null ? [] : [found[1] ?? words[i + 1]];
  });
  if (paths.length === 0) return {};
  const { existsSync, readFileSync } = process.getBuiltinModule('node:fs');
  const { parseEnv } = process.getBuiltinModule('node:util');
  const files = paths.filter(existsSync).map((path) => parseEnv(readFileSync(path, 'utf8')));
  return Object.assign({}, ...files);
}
