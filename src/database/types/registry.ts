/**
 * The list of value types other than the core Redis types. Importing this file registers the types
 * with the lower layers, for example in the tables of RDB codecs and ACL categories. Every program
 * and worker thread that handles values must therefore import this file.
 */

import { addAuxiliaryKind } from '../../storage/keyspace/auxiliary.ts';
import { addStoredType } from '../../storage/values/type-registry.ts';
import {
  addAclCategory,
  type CommandDefinition,
  type CommandRow,
  type Handler,
  type SubcommandRow,
} from '../engine/command.ts';
import type { CommandDoc } from '../engine/command-doc.ts';
import { requireOnReplicas } from '../engine/gates/replica-support.ts';
import { addModule } from '../engine/modules.ts';
import { addTypeCodec } from '../persistence/type-codecs.ts';
import { arrayType } from './array/descriptor.ts';
import { bloomType } from './bloom/descriptor.ts';
import { countMinType } from './count-min/descriptor.ts';
import { cuckooType } from './cuckoo/descriptor.ts';
import type { TypeDescriptor } from './descriptor.ts';
import { jsonType } from './json/descriptor.ts';
import { searchType } from './search/descriptor.ts';
import { tDigestType } from './t-digest/descriptor.ts';
import { timeSeriesType } from './time-series/descriptor.ts';
import { topKType } from './top-k/descriptor.ts';
import { vectorSetType } from './vector-set/descriptor.ts';

const all: TypeDescriptor[] = [];

export const registeredTypes: readonly TypeDescriptor[] = all;

registerType(vectorSetType);
registerType(arrayType);
registerType(searchType);
registerType(jsonType);
registerType(bloomType);
registerType(cuckooType);
registerType(countMinType);
registerType(topKType);
registerType(tDigestType);
registerType(timeSeriesType);

/**
 * Must be called before the server's source files are imported, because importing them builds the
 * command table.
 */
export function registerType(type: TypeDescriptor): void {
  all.push(type);
  const [command] = Object.keys(type.rows);
  addStoredType({
    ...type,
    command,
    createStore: (host) => type.implementation().createStore(host),
  });
  addTypeCodec({
    ...type,
    createReader: (builder, input) => type.implementation().createReader(builder, input),
    createWriter: (view, output) => type.implementation().createWriter(view, output),
    createRewriter: (view, output) => type.implementation().createRewriter?.(view, output),
  });
  if (type.aclCategory !== undefined) addAclCategory(type.aclCategory.name, type.aclCategory.after);
  if (type.module !== undefined) addModule(type.module, type.rows);
  for (const kind of type.auxiliary ?? []) addAuxiliaryKind(kind);
}

/** The documentation of the commands of all registered types, by command name. */
export function typeDocs(): Readonly<Record<string, CommandDoc>> {
  return Object.assign({}, ...all.map((type) => type.docs()));
}

/**
 * Returns the command definitions of a type. The type's implementation is not loaded until one of
 * the handlers is called.
 */
export function commandsOf(type: TypeDescriptor): CommandDefinition[] {
  return Object.entries(type.rows).map(([name, row]) => {
    const { group, runsWithoutSubcommand, subcommands } = row;
    const loaded = () => named(type.implementation().commands, name);
    const subcommand = ([sub, subRow]: [string, SubcommandRow]): CommandDefinition => {
      const run = onFirstCall(() => named(loaded().subcommands, sub));
      return { name: sub, row: subRow, group, run, subcommands: [] };
    };
    const run =
      subcommands === undefined || runsWithoutSubcommand
        ? onFirstCall(loaded, needOf(name, row))
        : undefined;
    return {
      name,
      row,
      group,
      run,
      deniedKey: (request) => loaded().deniedKey?.(request),
      subcommands: Object.entries(subcommands ?? {}).map(subcommand),
    };
  });
}

function named(definitions: readonly CommandDefinition[], name: string): CommandDefinition {
  return definitions.find((definition) => definition.name === name)!;
}

/** Returns the command that replicas must have. Servers send each other the internal ones. */
function needOf(name: string, { docFlags, flags }: CommandRow): string | undefined {
  return flags.includes('write') && docFlags !== 'syscmd' ? name : undefined;
}

function onFirstCall(load: () => CommandDefinition, need?: string): Handler {
  let run: Handler | undefined;
  return (ctx) => {
    if (need !== undefined) requireOnReplicas(ctx, need);
    run ??= load().run!;
    run(ctx);
  };
}
