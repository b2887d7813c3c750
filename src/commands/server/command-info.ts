/**
 * Builds the entries of the COMMAND INFO and COMMAND DOCS replies. Both use the command's row in
 * the command table, which declares its arity, flags, key specs and ACL categories. COMMAND DOCS
 * also uses the command's documentation. An entry is a small tree of values that `writeTree`
 * encodes as RESP.
 */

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
import type { ReplyWriter } from '../../resp/reply-writer.ts';

/** A reply as a tree. A string is sent as a bulk string, and `{ status }` as a simple string. */
export type ReplyTree =
  | string
  | number
  | { readonly status: string }
  | readonly ReplyTree[]
  | ReadonlySet<ReplyTree>
  | ReadonlyMap<string, ReplyTree>;

export function writeTree(reply: ReplyWriter, tree: ReplyTree): void {
  if (typeof tree === 'string') reply.bulkText(tree);
  else if (typeof tree === 'number') reply.integer(tree);
  else if (tree instanceof Map) {
    reply.map(tree.size);
    for (const [name, value] of tree) {
      reply.bulkText(name);
      writeTree(reply, value);
    }
  } else if (tree instanceof Set) {
    reply.set(tree.size);
    for (const value of tree) writeTree(reply, value);
  } else if ('status' in tree) reply.simple(tree.status);
  else {
    const values = [...(tree as readonly ReplyTree[])];
    reply.array(values.length);
    for (const value of values) writeTree(reply, value);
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
    new Set(command.row.tips),
    new Set(command.keySpecs.map(keySpecInfo)),
    // Redis replies with an empty set if there are no subcommands, and with an array otherwise.
    command.subcommands.length === 0 ? new Set() : command.subcommands.map(commandInfo),
  ];
}

export function flagSet(mask: number, table: FlagTable): ReplyTree {
  return statusSet(wordsOf(mask, table));
}

function statusSet(words: readonly string[]): ReplyTree {
  return new Set(words.map((status) => ({ status })));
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

/** An entry of COMMAND DOCS. */
export function commandDocs(command: Command, doc: CommandDoc | undefined): ReplyTree {
  const { row, subcommands } = command;
  const isOfModule = (command.flags & commandFlags.module) !== 0;
  return toTree([
    ['summary', doc?.summary],
    ['since', row.since],
    ['group', isOfModule ? 'module' : command.group],
    ['complexity', doc?.complexity],
    ['module', isOfModule ? moduleOfCommand(command.name) : undefined],
    ['doc_flags', row.docFlags === undefined ? undefined : statusSet(row.docFlags.split(' '))],
    ['deprecated_since', row.deprecatedSince],
    ['replaced_by', row.replacedBy],
    ['history', doc?.history === undefined ? undefined : new Set(doc.history)],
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

type Field = readonly [name: string, value: ReplyTree | undefined];

/** Builds a map, omitting undefined fields. */
function toTree(fields: readonly Field[]): ReplyTree {
  const tree = new Map<string, ReplyTree>();
  for (const [name, value] of fields) if (value !== undefined) tree.set(name, value);
  return tree;
}
