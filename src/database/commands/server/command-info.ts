/**
 * Builds the entries of the COMMAND INFO and COMMAND DOCS replies. Both use the command's row in
 * the command table, which declares its arity, flags, key specs and ACL categories. COMMAND DOCS
 * also uses the command's documentation. An entry is a small tree of values that `writeTree`
 * encodes as RESP.
 */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { type Command, categoryWords, commandFlags, shownFlagWords } from '../../engine/command.ts';
import type { ArgumentDoc, CommandDoc } from '../../engine/command-doc.ts';
import { moduleOfCommand } from '../../engine/modules.ts';
import { type FlagTable, wordsOf } from '../../engine/registry/flag-words.ts';
import {
  type BeginSearch,
  type FindKeys,
  type KeySpec,
  keyFlagWords,
} from '../../engine/registry/key-specs.ts';

/** A reply as a tree. A string is sent as a bulk string, and `{ status }` as a simple string. */
export type ReplyTree =
  | string
  | number
  | { readonly status: string }
  | readonly ReplyTree[]
  | { readonly set: readonly ReplyTree[] }
  | { readonly pairs: readonly Field[] };

export function writeTree(reply: ReplyWriter, tree: ReplyTree): void {
  if (typeof tree === 'string') reply.bulkText(tree);
  else if (typeof tree === 'number') reply.integer(tree);
  else if ('status' in tree) reply.simple(tree.status);
  else if ('set' in tree) {
    reply.set(tree.set.length);
    for (const value of tree.set) writeTree(reply, value);
  } else if ('length' in tree) {
    reply.array(tree.length);
    for (const value of tree) writeTree(reply, value);
  } else {
    reply.map(tree.pairs.length);
    for (const field of tree.pairs) {
      reply.bulkText(field[0]);
      writeTree(reply, field[1]);
    }
  }
}

/** An entry of COMMAND INFO: ten elements, the last of which lists the subcommands. */
export function commandInfo(command: Command): ReplyTree {
  return [
    command.name,
    command.arity,
    flagSet(command.flags, shownFlagWords),
    command.firstKey,
    command.lastKey,
    command.keyStep,
    statusSet(wordsOf(command.categories, categoryWords).map((word) => `@${word}`)),
    { set: command.row.tips ?? [] },
    { set: command.keySpecs.map(keySpecInfo) },
    // Redis replies with an empty set if there are no subcommands, and with an array otherwise.
    command.subcommands.length === 0 ? { set: [] } : command.subcommands.map(commandInfo),
  ];
}

export function flagSet(mask: number, table: FlagTable): ReplyTree {
  return statusSet(wordsOf(mask, table));
}

function statusSet(words: readonly string[]): ReplyTree {
  return { set: words.map((status) => ({ status })) };
}

function keySpecInfo({ notes, flags, begin, find }: KeySpec): ReplyTree {
  return toTree([
    ['notes', notes],
    ['flags', flagSet(flags, keyFlagWords)],
    ['begin_search', beginSearchInfo(begin)],
    ['find_keys', findKeysInfo(find)],
  ]);
}

function beginSearchInfo(begin: BeginSearch): ReplyTree {
  switch (begin.by) {
    case 'index':
      return searchInfo('index', [['index', begin.index]]);
    case 'keyword':
      return searchInfo('keyword', [
        ['keyword', begin.keyword],
        ['startfrom', begin.startFrom],
      ]);
    case 'unknown':
      return searchInfo('unknown', []);
  }
}

function findKeysInfo(find: FindKeys): ReplyTree {
  switch (find.by) {
    case 'range':
      return searchInfo('range', [
        ['lastkey', find.lastKey],
        ['keystep', find.step],
        ['limit', find.limit],
      ]);
    case 'count':
      return searchInfo('keynum', [
        ['keynumidx', find.countAt],
        ['firstkey', find.firstKey],
        ['keystep', find.step],
      ]);
    case 'unknown':
      return searchInfo('unknown', []);
  }
}

function searchInfo(type: string, spec: readonly Field[]): ReplyTree {
  return toTree([
    ['type', type],
    ['spec', toTree(spec)],
  ]);
}

/** An entry of COMMAND DOCS. `module` is given if it is not a built-in one. */
export function commandDocs(
  command: Command,
  doc: CommandDoc | undefined,
  module?: string,
): ReplyTree {
  const { row, subcommands } = command;
  const isOfModule = (command.flags & commandFlags.module) !== 0;
  return toTree([
    ['summary', doc?.summary],
    ['since', row.since],
    ['group', isOfModule ? 'module' : command.group],
    ['complexity', doc?.complexity],
    ['module', isOfModule ? (module ?? moduleOfCommand(command.name)) : undefined],
    ['doc_flags', row.docFlags === undefined ? undefined : statusSet(row.docFlags.split(' '))],
    ['deprecated_since', row.deprecatedSince],
    ['replaced_by', row.replacedBy],
    ['history', doc?.history === undefined ? undefined : { set: doc.history }],
    ['arguments', doc?.arguments?.map(argumentDocs)],
    ['subcommands', subcommands.length === 0 ? undefined : subcommandDocs(subcommands, doc)],
  ]);
}

function subcommandDocs(subcommands: readonly Command[], doc: CommandDoc | undefined): ReplyTree {
  return toTree(subcommands.map((sub) => [sub.name, commandDocs(sub, docOfSubcommand(sub, doc))]));
}

/** Looks up a subcommand's documentation in `doc`, the documentation of its parent command. */
export function docOfSubcommand(
  subcommand: Command,
  doc: CommandDoc | undefined,
): CommandDoc | undefined {
  return doc?.subcommands?.[subcommand.name.slice(subcommand.name.indexOf('|') + 1)];
}

function argumentDocs(argument: ArgumentDoc): ReplyTree {
  const isPlain = argument.arguments === undefined;
  return toTree([
    ['name', argument.name],
    ['type', argument.type],
    ['display_text', isPlain ? (argument.display ?? argument.name) : undefined],
    ['key_spec_index', argument.keySpec],
    ['token', argument.token],
    ['since', argument.since],
    ['deprecated_since', argument.deprecatedSince],
    ['flags', argumentFlags(argument)],
    ['arguments', argument.arguments?.map(argumentDocs)],
  ]);
}

function argumentFlags({ optional, multiple, multipleToken }: ArgumentDoc): ReplyTree | undefined {
  const words: string[] = [];
  if (optional === true) words.push('optional');
  if (multiple === true) words.push('multiple');
  if (multipleToken === true) words.push('multiple_token');
  return words.length === 0 ? undefined : statusSet(words);
}

type Field = readonly [name: string, value: ReplyTree];

/** Builds a map, omitting undefined fields. */
function toTree(fields: readonly (readonly [string, ReplyTree | undefined])[]): ReplyTree {
  return { pairs: fields.filter((field): field is Field => field[1] !== undefined) };
}
