/**
 * Command help: `help`, `help <command>`, `help @group`, and the prompt's hints and completions.
 * The data comes from the server's COMMAND DOCS, or from Starling's own tables if that fails.
 */

import { describeRest } from '../../common/base/argument-hints.ts';
import { isSpace, splitWords } from '../../common/base/words.ts';
import type { Reply } from '../../common/resp/reply.ts';
import { ConnectionLost } from '../client/connection.ts';
import { type DocEntry, readCommandDocs, readCommandTable, sortEntries } from './command-docs.ts';
import { print } from './output.ts';
import type { Session } from './session.ts';

const introduction = `starling-cli

Type a command and its arguments to send it to the server, or one of:
      help <command>         show the summary and syntax of a command
      help @<group>          show help for all commands in a group
      help <TAB>             cycle through the help topics
      <number> <command>     repeat the command <number> times
      connect <host> <port>  connect to another server
      clear                  clear the screen
      :set hints             show the arguments of a command while it is typed
      :set nohints           disable hints
      quit                   exit

Preferences (:set lines) are read from ~/.starlingclirc at startup.
`;

/** `words` are the arguments of the `help` command. */
export async function printHelp(session: Session, words: readonly string[]): Promise<void> {
  if (words.length === 0) print(introduction);
  else print((await CommandHelp.load(session)).describe(words));
}

export class CommandHelp {
  readonly #entries: readonly DocEntry[];
  readonly #topics: readonly string[];

  constructor(entries: readonly DocEntry[]) {
    this.#entries = entries;
    const groups = new Set(entries.map((entry) => `@${entry.group}`));
    this.#topics = [...groups, ...entries.map((entry) => entry.words.join(' '))].sort();
  }

  /** Loads the help from the server, falling back to the built-in tables. */
  static async load(session: Session): Promise<CommandHelp> {
    session.help ??= new CommandHelp(await loadEntries(session));
    return session.help;
  }

  /**
   * Returns the syntax of the arguments that can still be typed on the line, or undefined if the
   * line does not start with a known command.
   */
  hint(line: string): string | undefined {
    const words = splitWords(line);
    if (words === undefined) return undefined;
    // Ignore the last word while it is still being typed, that is, until a space follows it.
    const isFinished = line !== '' && isSpace(line[line.length - 1]);
    const finished = isFinished ? words : words.slice(0, -1);
    const entry = this.#find(finished);
    if (entry === undefined) return undefined;
    const rest = finished.slice(entry.words.length);
    if (entry.arguments !== undefined) return describeRest(entry.arguments, rest).trimEnd();
    return rest.length === 0 ? entry.syntax : '';
  }

  /** Returns all completions of the line, as whole lines. */
  completions(line: string): string[] {
    const isHelp = line.slice(0, 5).toLowerCase() === 'help ';
    const start = isHelp ? line.length - line.slice(5).trimStart().length : 0;
    const typed = line.slice(start).toLowerCase();
    return this.#topics
      .filter((topic) => isHelp || !topic.startsWith('@'))
      .filter((topic) => topic.toLowerCase().startsWith(typed))
      .map((topic) => line.slice(0, start) + topic);
  }

  /** Returns the help for a command, or for a command group if the first word starts with @. */
  describe(words: readonly string[]): string {
    const group = words[0].startsWith('@') ? words[0].slice(1).toLowerCase() : undefined;
    const wanted = words.map((word) => word.toUpperCase());
    const chosen = this.#entries.filter((entry) =>
      group === undefined
        ? wanted.every((word, i) => entry.words[i] === word)
        : entry.group.toLowerCase() === group,
    );
    return `${chosen.map((entry) => describeEntry(entry, group === undefined)).join('')}\r\n`;
  }

  /** Returns the entry with the longest name that matches the start of the line. */
  #find(words: readonly string[]): DocEntry | undefined {
    const upper = words.slice(0, 2).map((word) => word.toUpperCase());
    let best: DocEntry | undefined;
    for (const entry of this.#entries) {
      if (!entry.words.every((word, i) => word === upper[i])) continue;
      if (best === undefined || entry.words.length > best.words.length) best = entry;
    }
    return best;
  }
}

async function loadEntries(session: Session): Promise<DocEntry[]> {
  const known = await askServer(session, ['COMMAND', 'DOCS']);
  const entries = known && readCommandDocs(known);
  if (entries !== undefined) return entries;
  const { fallbackDocs } = await import('./fallback-docs.ts');
  const own = fallbackDocs();
  const table = await askServer(session, ['COMMAND']);
  const others = table === undefined ? [] : readCommandTable(table, own);
  return sortEntries([...own, ...others]);
}

async function askServer(session: Session, words: readonly string[]): Promise<Reply | undefined> {
  if (!(await session.connect({ quiet: true }))) return undefined;
  try {
    const reply = await session.command(...words);
    return reply.is === 'error' ? undefined : reply;
  } catch (error) {
    if (!(error instanceof ConnectionLost)) throw error;
    session.disconnect();
    return undefined;
  }
}

const bold = '\x1b[1m';
const grey = '\x1b[90m';
const yellow = '\x1b[33m';
const plain = '\x1b[0m';

function describeEntry(entry: DocEntry, withGroup: boolean): string {
  const lines = [
    `\r\n  ${bold}${entry.words.join(' ')}${plain} ${grey}${entry.syntax}${plain}\r\n`,
    `  ${yellow}summary:${plain} ${entry.summary}\r\n`,
  ];
  if (entry.since !== undefined) lines.push(`  ${yellow}since:${plain} ${entry.since}\r\n`);
  if (withGroup) lines.push(`  ${yellow}group:${plain} ${entry.group}\r\n`);
  return lines.join('');
}
