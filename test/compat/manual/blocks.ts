/**
 * The code blocks of a page of the operator's manual. README.md describes the markup.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

export const docs = new URL('../../../docs/', import.meta.url);

export interface Command {
  readonly kind: 'command';
  readonly text: string;
  /** The output that the page shows. */
  readonly shown: readonly string[];
  /**
   * True if the output depends on asynchronous work, so the command is repeated until its output
   * matches.
   */
  readonly retry: boolean;
  /** The command keeps running after it has printed the output. */
  readonly background: boolean;
  /** Numbers, times and IDs in the output are only examples. */
  readonly varies: boolean;
  readonly exitStatus: number;
}

export type Step =
  | Command
  | { readonly kind: 'file'; readonly name: string; readonly text: string }
  | { readonly kind: 'directives'; readonly names: readonly string[] }
  | { readonly kind: 'tested in'; readonly path: string }
  | { readonly kind: 'not run'; readonly reason: string };

const block = /^((?:<!-- [^\n]* -->\n)*)```(\w*)\n(.*?)^```$/gms;
const fence = /^[ >]*```/gm;
const flags = ['retry', 'background', 'varies', 'fails'];
const looksLikeCommand = /^(?:\$ |(?:starling|redis)-[a-z-]+ )/m;

export function stepsOf(page: string): Step[] {
  const blocks = [...page.matchAll(block)];
  assert.equal(page.match(fence)?.length ?? 0, 2 * blocks.length, 'a code block is nested');
  return blocks.flatMap(([, comments, language, text]) => {
    const markers = [...comments.matchAll(/<!-- (.*) -->/g)].map(([, marker]) => marker);
    return stepsOfBlock(markers, language, text);
  });
}

/**
 * Returns the text of each block in `page` that is marked `tested in: PATH`, where PATH is the test
 * file `path`.
 */
export function blocksFor(path: string, page: string): string[] {
  const texts = [...readFileSync(new URL(page, docs), 'utf8').matchAll(block)]
    .filter(([, comments]) => comments.includes(`<!-- tested in: ${path} -->`))
    .map(([, , , text]) => text);
  assert.notEqual(texts.length, 0, `${page} has no block for ${path}`);
  return texts;
}

/**
 * Returns the steps of only the shell sessions in a page. Use it for a page whose other blocks have
 * their own tests.
 */
export function sessionsOf(page: string): Step[] {
  return [...page.matchAll(block)].flatMap(([all, , language]) =>
    language === 'console' ? stepsOf(all) : [],
  );
}

function stepsOfBlock(markers: readonly string[], language: string, text: string): Step[] {
  const after = (prefix: string): string[] =>
    markers.filter((marker) => marker.startsWith(prefix)).map((it) => it.slice(prefix.length));
  const [reason] = after('not run: ');
  if (reason !== undefined) return [{ kind: 'not run', reason }];
  const [path] = after('tested in: ');
  if (path !== undefined) return [{ kind: 'tested in', path }];
  if (language === 'console') {
    const setup = after('setup: ').flatMap((command) => commandsOf(`$ ${command}\n...\n`));
    const options = after('test: ').flatMap((list) => list.split(', '));
    return [...setup, ...commandsOf(text, options)];
  }
  const name = /^(?:\/\/|#) ([\w-]+\.\w+)\n/.exec(text)?.[1];
  if (name !== undefined) return [{ kind: 'file', name, text }];
  if (language === 'ini') return [{ kind: 'directives', names: text.match(/^[^\s#]+/gm) ?? [] }];
  const isDiagram = language === 'text' && !looksLikeCommand.test(text);
  assert.ok(isDiagram, `this block is neither run nor marked "not run":\n${text}`);
  return [];
}

export function commandsOf(session: string, options: readonly string[] = []): Command[] {
  for (const option of options) assert.ok(flags.includes(option), `unknown option: ${option}`);
  const [before, ...entries] = session.split(/^\$ /m);
  assert.equal(before, '', `a session must start with a prompt:\n${session}`);
  return entries.map((entry, index) => {
    const lines = entry.trimEnd().split('\n');
    const isLoop = entry.startsWith('for ');
    const last = lines.findIndex((line) =>
      isLoop ? line.trim() === 'done' : !line.endsWith('\\'),
    );
    return {
      kind: 'command',
      text: lines.slice(0, last + 1).join('\n'),
      shown: lines.slice(last + 1),
      retry: options.includes('retry'),
      background: options.includes('background') && index === entries.length - 1,
      varies: options.includes('varies'),
      exitStatus: options.includes('fails') ? 1 : 0,
    };
  });
}

/**
 * Matches output that can vary: a size with its unit, a log line's date, or a word with a digit.
 */
const example = /[\d.]+ [kMG]?B\b|\d+ [A-Z][a-z]{2} \d{4}|[\w.:-]*\d[\w.:-]*/g;

/** The pattern of a command's output. `localize` substitutes the ports and paths of this run. */
export function outputPattern(command: Command, localize: (text: string) => string): RegExp {
  const lines = command.shown.map((line) => {
    if (line === '...') return '(?:.*\\n)*';
    const literals = localize(command.varies ? line.replace(example, '...') : line).split('...');
    return `${literals.map(RegExp.escape).join('.*')}\\n`;
  });
  return new RegExp(`^${lines.join('')}${command.background ? '' : '$'}`);
}
