/**
 * Validates a module, or what its file exports, and copies it, so that the module cannot change its
 * declarations later. Each function throws an Error that says what is wrong.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import type { ArgumentTypes, Redis } from '../../../common/module-api/definition.ts';

export type ArgumentType = keyof ArgumentTypes;

export interface DeclaredCommand {
  /** In lower case. */
  readonly name: string;
  readonly isWrite: boolean;
  readonly keys: readonly ArgumentType[];
  readonly restKeys: ArgumentType | undefined;
  /** Includes the optional arguments. */
  readonly args: readonly ArgumentType[];
  /** Undefined instead of 0, which keeps a module's digest the same as in earlier releases. */
  readonly optionalCount: number | undefined;
  readonly rest: ArgumentType | undefined;
  readonly summary: string | undefined;
  readonly compatibleSince: number | undefined;
  readonly run: (redis: Redis, keys: unknown[], args: unknown[]) => unknown;
  readonly isAsync: boolean;
  /** The handler's source code. */
  readonly source: string;
}

export interface DeclaredModule {
  readonly name: string;
  readonly version: number;
  readonly commands: readonly DeclaredCommand[];
}

type Fields = Readonly<Record<string, unknown>>;

/** Names appear unquoted in INFO, ACL rules and metrics. */
const namePattern = /^[a-z][\w.-]{0,63}$/i;
const nameRule = "a letter followed by at most 63 letters, digits, '.', '_' or '-'";
const commandFields = [
  ...['access', 'keys', 'restKeys', 'args', 'optional', 'rest'],
  ...['summary', 'compatibleSince', 'run'],
];
const keysMax = 256;
const keyTypes: readonly unknown[] = ['string', 'bytes'];
const argumentTypes: readonly unknown[] = [...keyTypes, 'integer', 'number'];
const typeRule = "'string', 'bytes', 'integer' or 'number'";

export function declaredModule(exports: unknown): DeclaredModule {
  const module = isObject(exports) ? (exports.default ?? exports) : undefined;
  expect(
    isObject(module) && isObject(module.commands),
    'its default export must be defineModule({ name, commands })',
  );
  expectOnly(module, ['name', 'version', 'commands'], 'the module');
  const { commands, name, version = 1 } = module;
  expect(typeof name === 'string' && namePattern.test(name), `its name must be ${nameRule}`);
  expect(isCount(version, 2 ** 31 - 1) && version > 0, 'its version must be a positive integer');
  const entries = Object.entries(commands);
  return {
    name,
    version,
    commands: entries.map(([key, one]) => declaredCommand(key, one, version)),
  };
}

function declaredCommand(name: string, command: unknown, version: number): DeclaredCommand {
  const what = `command '${name}'`;
  expect(namePattern.test(name), `the name of ${what} must be ${nameRule}`);
  expect(isObject(command), `${what} must be an object with access and run`);
  expectOnly(command, commandFields, what);
  const { access, args = [], keys = 0, optional = [], rest, restKeys, run, summary } = command;
  expect(access === 'read' || access === 'write', `${what}: access must be 'read' or 'write'`);
  const keyList = isCount(keys, keysMax) ? new Array(keys).fill('string') : keys;
  expect(
    isListOf(keyList, keyTypes),
    `${what}: keys must be an integer from 0 to ${keysMax}, or an array of 'string' or 'bytes'`,
  );
  expect(
    restKeys === undefined || keyTypes.includes(restKeys),
    `${what}: restKeys must be 'string' or 'bytes'`,
  );
  expect(isListOf(args, argumentTypes), `${what}: args must be an array of ${typeRule}`);
  expect(isListOf(optional, argumentTypes), `${what}: optional must be an array of ${typeRule}`);
  expect(rest === undefined || argumentTypes.includes(rest), `${what}: rest must be ${typeRule}`);
  expect(summary === undefined || typeof summary === 'string', `${what}: summary must be a string`);
  const { compatibleSince } = command;
  expect(
    compatibleSince === undefined || (isCount(compatibleSince, version) && compatibleSince > 0),
    `${what}: compatibleSince must be an integer from 1 to the module's version, which is ${version}`,
  );
  expect(typeof run === 'function', `${what}: run must be a function`);
  return {
    name: asciiLower(name),
    isWrite: access === 'write',
    keys: [...keyList],
    restKeys: restKeys as ArgumentType | undefined,
    args: [...args, ...optional],
    optionalCount: optional.length || undefined,
    rest: rest as ArgumentType | undefined,
    summary,
    compatibleSince,
    run: run.bind(command),
    isAsync: Reflect.get(run, Symbol.toStringTag) === 'AsyncFunction',
    source: String(run),
  };
}

export function expect(isTrue: boolean, message: string): asserts isTrue {
  if (!isTrue) throw new Error(message);
}

function expectOnly(fields: Fields, known: readonly string[], what: string): void {
  for (const field of Object.keys(fields)) {
    expect(
      known.includes(field),
      `${what} has '${field}', which is not one of ${known.join(', ')}`,
    );
  }
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isCount(value: unknown, max: number): value is number {
  return Number.isInteger(value) && Number(value) >= 0 && Number(value) <= max;
}

function isListOf(value: unknown, types: readonly unknown[]): value is ArgumentType[] {
  return Array.isArray(value) && [...value].every((type) => types.includes(type));
}
