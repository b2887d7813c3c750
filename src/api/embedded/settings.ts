/** Validates the options of `open` and converts them to the server's arguments. */
import { resolve } from 'node:path';
import { delayMsMax } from '../../common/platform/clock.ts';
import { isModuleFile } from '../../common/platform/module-loader.ts';
import { toolOption } from '../../host/local-socket.ts';
import {
  aBoolean,
  aText,
  checkOptions,
  directivesByName,
  literalPath,
  moduleObjects,
  type OptionTable,
} from '../../host/options/check.ts';
import { directiveArgument, hostedDirectives, pathOf } from '../../host/options/directives.ts';
import type { OpenOptions } from './index.ts';

export interface Settings {
  /** All arguments except the directory and the socket, by the name of their directive. */
  readonly directives: Readonly<Record<string, string>>;
  /** The directives that the caller has set. */
  readonly given: readonly string[];
  /** 0 asks for any free port. */
  readonly port: number | undefined;
  /** The value of `appendfsync`. */
  readonly policy: string;
  /** Empty without backups. */
  readonly backupTo: string;
  readonly aofDirectory: string;
  readonly isMemory: boolean;
  readonly isInline: boolean;
  readonly modules: NonNullable<OpenOptions['modules']>;
  /** The absolute paths of the TypeScript and JavaScript files that `loadmodule` names. */
  readonly moduleFiles: readonly string[];
  /** True in `starling-cli`, which runs a server only while no application does. */
  readonly isTool: boolean;
  readonly password: string;
  readonly keepsProcess: boolean;
  readonly timeoutMs: number;
  readonly allowNetworkFileSystem: boolean;
  readonly tls: object | undefined;
}

const table: OptionTable<OpenOptions> = {
  name: 'open',
  example: "open('./data', { appendfsync: 'always' })",
  rows: {
    appendfsync: {
      takes: "'always', 'everysec' or 'no'",
      accepts: (value) => value === 'always' || value === 'everysec' || value === 'no',
    },
    cache: {
      takes: "an array of key prefixes without spaces or a final *, such as ['page:']",
      accepts: (value) =>
        Array.isArray(value) &&
        value.every((one) => typeof one === 'string' && /^[^\s\0]*[^\s\0*]$/.test(one)),
    },
    directives: directivesByName,
    port: {
      takes: 'an integer from 0 to 65535',
      accepts: (value) => Number.isInteger(value) && Number(value) >= 0 && Number(value) < 65_536,
      isNumeric: true,
    },
    backupTo: aText,
    restoreFrom: aText,
    inline: aBoolean,
    modules: moduleObjects,
    keepsProcess: aBoolean,
    timeoutMs: {
      takes: 'a positive number',
      accepts: (value) => typeof value === 'number' && value > 0,
      isNumeric: true,
    },
    allowNetworkFileSystem: aBoolean,
    tls: {
      takes: "an object with options of Node's tls.connect",
      accepts: (value) => typeof value === 'object' && !Array.isArray(value),
    },
  },
  instead: { log: "db.on('log', …)", durability: 'appendfsync' },
};

export function isOption(name: string): boolean {
  return Object.hasOwn(table.rows, name);
}

/** Directives that `open` sets itself, or that would break the handover between processes. */
const reserved = new Set(['dir', 'unixsocket', 'unixsocketperm', 'appendonly', 'cluster-enabled']);

export function settingsOf(unchecked: unknown, isMemory: boolean): Settings {
  const options = checkOptions(table, unchecked);
  const modules = [...(options.modules ?? [])];
  if (modules.length > 0 && options.inline !== true) {
    throw new TypeError(
      "modules needs inline: true. Otherwise, name the file in directives: { loadmodule: '…' }",
    );
  }
  const given = new Map(
    Object.entries(options.directives ?? {}).map(([name, value]) => [name.toLowerCase(), value]),
  );
  if (!isMemory && (given.get('appendonly') === true || given.get('appendonly') === 'yes')) {
    given.delete('appendonly');
  }
  for (const name of given.keys()) {
    if (reserved.has(name) || name.startsWith('raft-'))
      throw new TypeError(`directives: ${name} cannot be set with open()`);
  }
  if (options.cache?.length) given.set('cache-prefixes', options.cache);
  const { appendfsync, backupTo, port, restoreFrom } = options;
  const directives: Record<string, unknown> = {
    ...hostedDirectives,
    appendonly: !isMemory,
    // The default name contains the host name, which a restore on a new machine would not find.
    'backup-name': 'starling',
    ...Object.fromEntries(given),
    ...(appendfsync ? { appendfsync } : {}),
    ...(backupTo ? { 'backup-to': destination(backupTo) } : {}),
    ...(restoreFrom ? { 'restore-from': destination(restoreFrom), 'restore-if-empty': true } : {}),
  };
  const args = Object.entries(directives).map(([name, value]) => [
    name,
    directiveArgument(name, value),
  ]);
  const isTool = toolOption in options;
  return {
    directives: { port: `--port ${port ?? 0}`, ...Object.fromEntries(args) },
    given: [...given.keys()],
    port: port ?? undefined,
    policy: String(directives.appendfsync ?? 'everysec').toLowerCase(),
    backupTo: String(directives['backup-to'] ?? ''),
    aofDirectory: String(given.get('appenddirname') ?? 'appendonlydir'),
    isMemory,
    isInline: options.inline === true,
    modules,
    moduleFiles: [given.get('loadmodule') ?? []]
      .flat()
      .map(String)
      .filter(isModuleFile)
      .map(pathOf),
    isTool,
    password: String(given.get('requirepass') ?? ''),
    keepsProcess: options.keepsProcess ?? typeof port === 'number',
    timeoutMs: Math.min(options.timeoutMs ?? 60_000, delayMsMax),
    allowNetworkFileSystem: options.allowNetworkFileSystem === true,
    tls: options.tls,
  };
}

function destination(given: string): string {
  return given.includes('://') ? given : resolve(literalPath(given));
}
