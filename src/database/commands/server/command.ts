/**
 * COMMAND: introspection of the command registry.
 *
 * Commands are listed in the order of the registry. A renamed command is reported under its
 * original name, but a client that asks about it must use the new name.
 */

import { asciiLower } from '../../../common/base/ascii.ts';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { globMatch } from '../../../common/base/glob.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { Args } from '../../engine/args.ts';
import {
  type Command,
  type CommandDefinition,
  categoryWords,
  commandFlags,
  family,
} from '../../engine/command.ts';
import type { CommandDoc } from '../../engine/command-doc.ts';
import type { Context } from '../../engine/context.ts';
import { moduleCommands } from '../../engine/modules.ts';
import { takes } from '../../engine/registry/arity.ts';
import {
  findKeys,
  KeyPositions,
  keyFlagWords,
  mayHaveKeys,
  type Request,
} from '../../engine/registry/key-specs.ts';
import type { Registry } from '../../engine/registry/registry.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import { replyHelp } from '../help.ts';
import { commandDocs, commandInfo, docOfSubcommand, flagSet, writeTree } from './command-info.ts';
import { commandRows } from './rows.ts';

/**
 * Defines COMMAND and its subcommands. `loadDocs` is called by the first COMMAND DOCS, and returns
 * the docs by command name. A command that is missing from those docs is reported without a summary
 * or arguments.
 */
export function commandFamily(
  loadDocs: () => Readonly<Record<string, CommandDoc>>,
): CommandDefinition[] {
  let docs: Readonly<Record<string, CommandDoc>> | undefined;
  return family(commandRows, {
    command: {
      self: infoOfAll,
      count,
      docs(ctx) {
        docs ??= loadDocs();
        replyDocs(ctx, docs);
      },
      getkeys: (ctx) => replyKeys(ctx, false),
      getkeysandflags: (ctx) => replyKeys(ctx, true),
      help: (ctx) => replyHelp(ctx, helpLines),
      info,
      list,
    },
  });
}

function infoOfAll(ctx: Context): void {
  const { registry } = ctx.engine;
  ctx.reply.array(registry.count);
  writeEach(ctx, [...registry.all()], (reply, command) => writeTree(reply, commandInfo(command)));
}

/** Describing all commands takes tens of milliseconds, so it is a long read. */
function writeEach(
  ctx: Context,
  commands: readonly Command[],
  write: (reply: ReplyWriter, command: Command) => void,
): void {
  let next = 0;
  const step = (reply: ReplyWriter): boolean => {
    if (next < commands.length) write(reply, commands[next++]);
    return next === commands.length;
  };
  if (!step(ctx.reply)) ctx.engine.reads.continue([], step);
}

function count({ engine: { registry }, reply }: Context): void {
  reply.integer(registry.count);
}

/** COMMAND INFO [name …] */
function info(ctx: Context): void {
  const { args, reply } = ctx;
  if (args.count === 2) {
    infoOfAll(ctx);
    return;
  }
  reply.array(args.count - 2);
  for (let i = 2; i < args.count; i++) {
    const command = namedBy(ctx, i);
    if (command === undefined) reply.nullBulk();
    else writeTree(reply, commandInfo(command));
  }
}

function namedBy({ engine: { registry }, args }: Context, index: number): Command | undefined {
  return registry.findFullName(args.bytes, args.start(index), args.end(index));
}

/** COMMAND DOCS [name …]: names that do not exist are left out. */
function replyDocs(ctx: Context, docs: Readonly<Record<string, CommandDoc>>): void {
  const { args, engine, reply } = ctx;
  const commands = args.count === 2 ? [...engine.registry.all()] : commandsNamed(ctx);
  reply.map(commands.length);
  writeEach(ctx, commands, (output, command) => {
    output.bulkText(command.name);
    const module = engine.registry.modules.find((one) => one.docs.has(command.name));
    const doc = module?.docs.get(command.name) ?? docOf(command, docs);
    writeTree(output, commandDocs(command, doc, module?.name));
  });
}

function commandsNamed(ctx: Context): Command[] {
  const commands: Command[] = [];
  for (let i = 2; i < ctx.args.count; i++) {
    const command = namedBy(ctx, i);
    if (command !== undefined) commands.push(command);
  }
  return commands;
}

function docOf(
  command: Command,
  docs: Readonly<Record<string, CommandDoc>>,
): CommandDoc | undefined {
  const { parent } = command;
  return parent === undefined ? docs[command.name] : docOfSubcommand(command, docs[parent.name]);
}

/** COMMAND LIST [FILTERBY (MODULE name | ACLCAT category | PATTERN glob)] */
function list({ engine: { registry }, args, reply }: Context): void {
  const isListed = args.count === 2 ? everything : listFilter(args, registry);
  const names: string[] = [];
  for (const command of registry.all()) {
    for (const one of [command, ...command.subcommands]) if (isListed(one)) names.push(one.name);
  }
  reply.array(names.length);
  for (const name of names) reply.bulkText(name);
}

type ListFilter = (command: Command) => boolean;

function everything(): boolean {
  return true;
}

function inModule(module: string, registry: Registry): ListFilter {
  const names = new Set(moduleCommands(module, registry)?.map(asciiLower));
  return (command) => names.has(asciiLower((command.parent ?? command).name));
}

function listFilter(args: Args, registry: Registry): ListFilter {
  if (args.count !== 5 || !args.is(2, 'filterby')) return fail(replyErrors.syntax);
  if (args.is(3, 'module')) return inModule(args.text(4), registry);
  if (args.is(3, 'aclcat')) return inCategory(args.word(4));
  if (args.is(3, 'pattern')) return matching(args);
  return fail(replyErrors.syntax);
}

/** An unknown category has no commands. */
function inCategory(category: string): ListFilter {
  const bit = categoryWords.find(([word]) => word === category)?.[1] ?? 0;
  return (command) => (command.categories & bit) !== 0;
}

function matching(args: Args): ListFilter {
  const { bytes } = args;
  const start = args.start(4);
  const end = args.end(4);
  return ({ name }) => globMatch(bytes, start, end, latin1Bytes(name), 0, name.length, true);
}

/**
 * COMMAND GETKEYS and GETKEYSANDFLAGS. The arguments after the subcommand name are a complete
 * command, whose keys are returned.
 */
function replyKeys({ engine: { registry }, args, reply }: Context, withFlags: boolean): void {
  const request = {
    bytes: args.bytes,
    bounds: args.bounds.subarray(4),
    count: args.count - 2,
  };
  const command = commandOf(registry, request) ?? fail('ERR Invalid command specified');
  if (!mayHaveKeys(command)) fail('ERR The command has no key arguments');
  if (!takes(command, request)) {
    fail('ERR Invalid number of arguments specified for command');
  }
  const keys = new KeyPositions();
  findKeys(command, request, keys);
  if (keys.count === 0 && (command.flags & commandFlags.noMandatoryKeys) === 0) {
    fail('ERR Invalid arguments specified for command');
  }
  reply.array(keys.count);
  for (let i = 0; i < keys.count; i++) {
    const index = keys.indexes[i] + 2;
    if (withFlags) reply.array(2);
    reply.bulk(args.bytes, args.start(index), args.end(index));
    if (withFlags) writeTree(reply, flagSet(keys.flags[i], keyFlagWords));
  }
}

/**
 * Looks up the command that would run for this request. If that command has subcommands and the
 * request has more than the command name, the subcommand is looked up instead.
 */
function commandOf(
  registry: Registry,
  { bytes, bounds, count: argumentCount }: Request,
): Command | undefined {
  const command = registry.find(bytes, bounds[0], bounds[1]);
  if (command?.subcommandNames === undefined || argumentCount === 1) return command;
  return registry.findSubcommand(command, bytes, bounds[2], bounds[3]);
}

const helpLines = [
  '(no subcommand)',
  '    Return details about all Redis commands.',
  'COUNT',
  '    Return the total number of commands in this Redis server.',
  'LIST',
  '    Return a list of all commands in this Redis server.',
  'INFO [<command-name> ...]',
  '    Return details about multiple Redis commands.',
  '    If no command names are given, documentation details for all',
  '    commands are returned.',
  'DOCS [<command-name> ...]',
  '    Return documentation details about multiple Redis commands.',
  '    If no command names are given, documentation details for all',
  '    commands are returned.',
  'GETKEYS <full-command>',
  '    Return the keys from a full Redis command.',
  'GETKEYSANDFLAGS <full-command>',
  '    Return the keys and the access flags from a full Redis command.',
] as const;
