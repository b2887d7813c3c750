/** Parses command names, summaries and arguments from the reply to COMMAND DOCS. */

import { type DocArgument, describeArguments } from '../../common/base/argument-hints.ts';
import type { Reply } from '../../common/resp/reply.ts';
import { replyText } from './format.ts';

export interface DocEntry {
  /** The command name and any subcommand name, in upper case, such as CONFIG and GET. */
  readonly words: readonly string[];
  readonly summary: string;
  readonly since: string | undefined;
  readonly group: string;
  /** Undefined when only the number of arguments is known. */
  readonly arguments: readonly DocArgument[] | undefined;
  /** The syntax of the arguments, without the command name. */
  readonly syntax: string;
}

/**
 * Returns the commands and subcommands of a COMMAND DOCS reply, sorted by name, or undefined if the
 * reply is not a map or array.
 */
export function readCommandDocs(reply: Reply): DocEntry[] | undefined {
  if (reply.is !== 'map' && reply.is !== 'array') return undefined;
  const entries = fieldsOf(reply).flatMap(([name, docs]) => readEntry([name.toUpperCase()], docs));
  return sortEntries(entries);
}

export function sortEntries(entries: DocEntry[]): DocEntry[] {
  return entries.sort((a, b) => {
    const one = a.words.join(' ');
    const other = b.words.join(' ');
    return one < other ? -1 : Number(one > other);
  });
}

/**
 * Returns entries for the commands in a COMMAND reply that are missing from `known`. Their syntax
 * is derived from the arity.
 */
export function readCommandTable(reply: Reply, known: readonly DocEntry[]): DocEntry[] {
  if (reply.is !== 'array') return [];
  const names = new Set(known.map((entry) => entry.words[0]));
  return reply.items.flatMap((row) => {
    if (row.is !== 'array') return [];
    const [nameReply, arity, , firstKey] = row.items;
    const name = nameReply && replyText(nameReply)?.toUpperCase();
    if (name === undefined || names.has(name)) return [];
    if (arity?.is !== 'integer' || firstKey?.is !== 'integer') return [];
    const syntax = syntaxOfArity(Number(arity.value), Number(firstKey.value) === 1);
    return [
      {
        words: [name],
        summary: 'The server provides no documentation for this command',
        since: undefined,
        group: 'generic',
        arguments: undefined,
        syntax,
      },
    ];
  });
}

function syntaxOfArity(arity: number, beginsWithKey: boolean): string {
  const words = Array.from({ length: Math.max(Math.abs(arity) - 1, 0) }, () => 'arg');
  if (beginsWithKey && words.length > 0) words[0] = 'key';
  if (arity < 0) words.push('...options...');
  return words.join(' ');
}

function readEntry(words: readonly string[], docs: Reply): DocEntry[] {
  const fields = new Map(fieldsOf(docs));
  const parts = listOf(fields.get('arguments')).map(readArgument);
  const entry: DocEntry = {
    words,
    summary: textOf(fields.get('summary')) ?? '',
    since: textOf(fields.get('since')),
    group: textOf(fields.get('group')) ?? '',
    arguments: parts,
    syntax: describeArguments(parts),
  };
  const subcommands = fieldsOf(fields.get('subcommands')).flatMap(([name, subcommandDocs]) => {
    const own = name.slice(name.indexOf('|') + 1).toUpperCase();
    return readEntry([words[0], own], subcommandDocs);
  });
  return [entry, ...subcommands];
}

function readArgument(reply: Reply): DocArgument {
  const fields = new Map(fieldsOf(reply));
  const flags = listOf(fields.get('flags')).map(textOf);
  const displayText = textOf(fields.get('display_text'));
  const token = textOf(fields.get('token'));
  return {
    name: textOf(fields.get('name')) ?? '',
    type: textOf(fields.get('type')) ?? 'string',
    ...(displayText === undefined ? {} : { displayText }),
    ...(token === undefined ? {} : { token }),
    optional: flags.includes('optional'),
    multiple: flags.includes('multiple'),
    multipleToken: flags.includes('multiple_token'),
    parts: listOf(fields.get('arguments')).map(readArgument),
  };
}

/** Returns the name-value pairs of a map reply. RESP2 sends a map as a flat array. */
function fieldsOf(reply: Reply | undefined): [string, Reply][] {
  if (reply?.is === 'map') {
    return reply.entries.map(([name, value]) => [replyText(name) ?? '', value]);
  }
  const items = listOf(reply);
  const fields: [string, Reply][] = [];
  for (let i = 0; i + 1 < items.length; i += 2) {
    fields.push([replyText(items[i]) ?? '', items[i + 1]]);
  }
  return fields;
}

function listOf(reply: Reply | undefined): readonly Reply[] {
  return reply?.is === 'array' || reply?.is === 'set' ? reply.items : [];
}

function textOf(reply: Reply | undefined): string | undefined {
  return reply && replyText(reply);
}
