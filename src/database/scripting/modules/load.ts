/**
 * Adds the commands of modules to a server's registry. A module is either a file that `loadmodule`
 * names, or an object that the application passes to a server on the same thread.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { assert } from '../../../common/base/assert.ts';
import { byteText } from '../../../common/base/byte-text.ts';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { sha1Hex } from '../../../common/base/sha1.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { ModuleFile } from '../../../common/platform/module-loader.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { CommandDefinition } from '../../engine/command.ts';
import type { ArgumentDoc, CommandDoc } from '../../engine/command-doc.ts';
import type { Config } from '../../engine/config/config.ts';
import { moduleCommands } from '../../engine/modules.ts';
import { countedKeys, keyRange } from '../../engine/registry/key-specs.ts';
import type { Registry } from '../../engine/registry/registry.ts';
import type { ScriptRun } from '../run.ts';
import { type ArgumentType, type DeclaredCommand, declaredModule, expect } from './declarations.ts';
import { describeThrown } from './failures.ts';
import { ModuleRunner } from './runner.ts';
import { TypedNames } from './typed-names.ts';

export interface ModuleHost {
  readonly platform: Platform;
  readonly config: Config;
  readonly registry: Registry;
  /** The names that `rename-command` is going to use. */
  readonly newNames: readonly string[];
  /** Returns the Lua script that is running, if any. */
  readonly script: () => ScriptRun | undefined;
}

export interface ModuleSources {
  /** Each `loadmodule` line, as an absolute path and its arguments. */
  readonly lines: readonly (readonly string[])[];
  /** The modules that the application has loaded itself. */
  readonly objects: readonly unknown[];
}

/** Returns why the server must not start. */
export function loadModules(sources: ModuleSources, host: ModuleHost): string | undefined {
  const runner = new ModuleRunner(host.script, host.platform.warn, new TypedNames());
  host.registry.derivedNames = runner.names;
  for (const line of sources.lines) {
    const cause = causeOf(() => loadFile(line, host, runner));
    if (cause !== undefined) return `Can't load module from ${line[0]}: ${cause}`;
  }
  for (const [i, exports] of sources.objects.entries()) {
    const cause = causeOf(() => add({ exports, path: '', text: '' }, host, runner));
    if (cause !== undefined) return `Can't load modules[${i}]: ${cause}`;
  }
  return undefined;
}

function causeOf(load: () => Failure | undefined): string | undefined {
  try {
    return load()?.message;
  } catch (error) {
    return byteText(describeThrown(error).summary.replace(/^Error: /, ''));
  }
}

function loadFile(
  [path, ...args]: readonly string[],
  host: ModuleHost,
  runner: ModuleRunner,
): Failure | undefined {
  const { platform, registry } = host;
  expect(args.length === 0, 'it takes no arguments. Use one loadmodule for each file');
  // Both the configuration file and the command line may name it.
  if (registry.modules.some((module) => module.path === path)) return undefined;
  expect(platform.loadModule !== undefined, 'this server reads no files. Use the modules option');
  const loaded = platform.loadModule(path);
  return loaded instanceof Failure ? loaded : add({ ...loaded, path }, host, runner);
}

function add(
  { exports, path, text }: ModuleFile & { readonly path: string },
  host: ModuleHost,
  runner: ModuleRunner,
): undefined {
  const { config, registry } = host;
  const module = declaredModule(exports);
  const { commands, name, version } = module;
  expect(moduleCommands(name, registry) === undefined, `the module name '${name}' is taken`);
  for (const command of commands) {
    expect(!isTaken(command.name, host), `the command name '${command.name}' is taken`);
    registry.add([definitionOf(command, runner)]);
  }
  runner.names.modules.push(module);
  // The handlers may come from files that this one imports.
  const code = latin1Bytes(text + byteText(JSON.stringify(module)));
  const digest = sha1Hex(code, 0, code.length).slice(0, 12);
  const docs = new Map(commands.map((command) => [command.name, docOf(command)]));
  const replaceHandlers = (copy: unknown): void => {
    for (const [i, one] of declaredModule(copy).commands.entries()) {
      assert(one.name === commands[i].name, 'modules: a copy has the same commands');
      Object.assign(commands[i], { run: one.run, isAsync: one.isAsync });
    }
  };
  registry.modules.push({ name, version, path, digest, docs, text, replaceHandlers });
  const source = path || 'the application';
  config.log('notice', `Module '${name}' loaded from ${source}. Modules are experimental.`);
}

/** POST must stay unknown, because that is how the server detects an HTTP request. */
function isTaken(name: string, { newNames, registry }: ModuleHost): boolean {
  if (name === 'post' || newNames.some((other) => asciiLower(other) === name)) return true;
  return registry.find(latin1Bytes(name), 0, name.length) !== undefined;
}

function definitionOf(command: DeclaredCommand, runner: ModuleRunner): CommandDefinition {
  const { args, isWrite, keys, name, optionalCount = 0, rest, restKeys } = command;
  const isCounted = restKeys !== undefined;
  const arity = (isCounted ? 2 : 1) + keys.length + args.length - optionalCount;
  const isFixed = !isCounted && optionalCount === 0 && rest === undefined;
  const flags = isWrite ? 'write denyoom module' : 'readonly module';
  const range = { lastKey: keys.length - 1, step: 1 };
  const keyFlags = isWrite ? 'RW access update' : 'RO access';
  const fixedKeys = keys.length === 0 ? [] : [keyRange(1, keyFlags, range)];
  return {
    name,
    group: 'module',
    row: {
      arity: isFixed ? arity : -arity,
      flags: isCounted && keys.length === 0 ? `${flags} no_mandatory_keys` : flags,
      // Like a script without keys, it runs on the shard that receives it.
      traits: 'no_data',
      categories: 'slow',
      since: '0.0.0',
      keys: isCounted ? [countedKeys(1, keyFlags)] : fixedKeys,
    },
    run: (ctx) => runner.run(ctx, command),
    subcommands: [],
  };
}

const docTypes = {
  string: 'string',
  bytes: 'string',
  integer: 'integer',
  number: 'double',
} as const;

function docOf(command: DeclaredCommand): CommandDoc {
  const { args, keys, optionalCount = 0, rest, restKeys, summary = '' } = command;
  const argument = (type: ArgumentType): ArgumentDoc => ({ name: type, type: docTypes[type] });
  const key: ArgumentDoc = { name: 'key', type: 'key', keySpec: 0 };
  const all = keys.map(() => key);
  if (restKeys !== undefined) {
    all.unshift({ name: 'numkeys', type: 'integer' });
    all.push({ ...key, optional: true, multiple: true });
  }
  for (const [i, type] of args.entries()) {
    all.push({ ...argument(type), ...(i >= args.length - optionalCount && { optional: true }) });
  }
  if (rest !== undefined) all.push({ ...argument(rest), optional: true, multiple: true });
  return { summary: byteText(summary), ...(all.length > 0 && { arguments: all }) };
}
