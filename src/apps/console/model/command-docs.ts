/** Command completion and argument hints for the prompt, based on COMMAND DOCS. */
import {
  type DocArgument,
  describeArguments,
  describeRest,
} from '../../../common/base/argument-hints.ts';
import { splitWords } from '../../../common/base/words.ts';
import { bytesOf, fieldsOf, listOf, pairsOf, type Reply } from '../../../common/replies/reply.ts';

export interface CommandDoc {
  /** In upper case, such as `CONFIG GET`. */
  readonly name: string;
  readonly summary: string;
  readonly syntax: string;
  readonly complexity: string;
  readonly since: string;
  readonly arguments: readonly DocArgument[];
}

export function readDocs(reply: Reply): CommandDoc[] {
  return pairsOf(reply)
    .flatMap(([name, docs]) => entriesOf(bytesOf(name).toUpperCase(), docs))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

function entriesOf(name: string, reply: Reply): CommandDoc[] {
  const fields = fieldsOf(reply);
  const parts = listOf(fields.get('arguments')).map(argumentOf);
  const own: CommandDoc = {
    name,
    summary: bytesOf(fields.get('summary')),
    syntax: describeArguments(parts),
    complexity: bytesOf(fields.get('complexity')),
    since: bytesOf(fields.get('since')),
    arguments: parts,
  };
  const subcommands = pairsOf(fields.get('subcommands'));
  if (subcommands.length === 0) return [own];
  return subcommands.flatMap(([sub, docs]) =>
    entriesOf(bytesOf(sub).toUpperCase().replace('|', ' '), docs),
  );
}

function argumentOf(reply: Reply): DocArgument {
  const fields = fieldsOf(reply);
  const flags = listOf(fields.get('flags')).map(bytesOf);
  const displayText = bytesOf(fields.get('display_text'));
  const token = fields.get('token');
  return {
    name: bytesOf(fields.get('name')),
    type: bytesOf(fields.get('type')) || 'string',
    ...(displayText === '' ? {} : { displayText }),
    ...(token === undefined ? {} : { token: bytesOf(token) }),
    optional: flags.includes('optional'),
    multiple: flags.includes('multiple'),
    multipleToken: flags.includes('multiple_token'),
    parts: listOf(fields.get('arguments')).map(argumentOf),
  };
}

const candidatesMax = 12;

/** Returns the commands whose names start with the text typed so far, except an exact match. */
export function candidates(docs: readonly CommandDoc[], line: string): CommandDoc[] {
  const typed = line.trimStart().toUpperCase();
  if (typed === '' || /["']/.test(typed)) return [];
  const found = docs.filter((doc) => doc.name.startsWith(typed) && doc.name !== typed);
  return found.slice(0, candidatesMax);
}

export interface Hint {
  readonly doc: CommandDoc;
  /** The syntax of the arguments that can follow those already typed. */
  readonly rest: string;
}

export function hintOf(docs: readonly CommandDoc[], line: string): Hint | undefined {
  const isOpen = !/\s$/.test(line);
  const words = splitWords(line) ?? splitWords(line.replace(/["'][^"']*$/, ''));
  if (words === undefined || words.length === 0) return undefined;
  const [first, second] = words.map((word) => word.toUpperCase());
  const doc =
    docs.find(({ name }) => name === `${first} ${second}`) ??
    docs.find(({ name }) => name === first);
  if (doc === undefined) return undefined;
  const own = words.slice(doc.name.split(' ').length);
  // The last word may be incomplete.
  const whole = isOpen && own.length > 0 ? own.slice(0, -1) : own;
  return { doc, rest: own.length === 0 ? doc.syntax : describeRest(doc.arguments, whole) };
}
