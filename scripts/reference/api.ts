/**
 * Generates the JavaScript API reference from the declaration files that the package ships. The
 * files are split into declarations by indentation, which is safe because the compiler always
 * prints declarations in the same layout.
 */
import { declarationsOf } from '../bundle/declarations.ts';
import { dropInTypes } from '../bundle/drop-in.ts';
import { presetFiles } from '../bundle/presets.ts';
import { viteFiles } from '../bundle/vite.ts';
import { code, fence, page } from './markdown.ts';

interface Declaration {
  /** The documentation comment, as Markdown. */
  readonly doc: string;
  readonly text: string;
}

export function apiPage(): string {
  return page('JavaScript API', 'the index.ts files of src/api/testkit and src/api/embedded', [
    'This page lists everything that the package exports. All entry points have TypeScript types. ' +
      'For guides and examples, see [Testing](../testing/README.md).',
    '## starling',
    fence(
      'js',
      "import { startCluster, startRaft, startReplicas, startSentinel, startServer } from 'starling';",
    ),
    ...moduleBlocks(declarationsOf('api/testkit')),
    '## starling/ioredis, starling/iovalkey and starling/redis',
    'These have the exports of the real clients, which [connect in memory](../testing/drop-in.md), ' +
      'and these functions.',
    ...moduleBlocks(dropInTypes),
    '## starling/embedded',
    '`Bytes`, `CommandName`, `Reply` and `ReplyTo` are the same as in `starling/module`.',
    fence('js', "import { open, ReplyError } from 'starling/embedded';"),
    ...moduleBlocks(
      declarationsOf('api/embedded').replace(/^export (?=type (?:Bytes|CommandName|Reply))/gm, ''),
    ),
    '## starling/browser',
    'This entry point is experimental. See [Starling in a browser](../embedding/browser.md). ' +
      '`Argument`, `Command` and `Reply` are the same as in `starling/embedded`.',
    fence('js', "import { open } from 'starling/browser';"),
    ...moduleBlocks(declarationsOf('api/browser').replace(/^export type /gm, 'type ')),
    '## starling/module',
    'This entry point is experimental. See [Commands in TypeScript](../embedding/modules.md).',
    fence('js', "import { commandsOf, defineModule, ReplyError } from 'starling/module';"),
    ...moduleBlocks(declarationsOf('common/module-api')),
    '## starling/lab',
    fence('js', "import { lab } from 'starling/lab';"),
    ...moduleBlocks(declarationsOf('api/testkit/lab')),
    '## starling/vite',
    'See [Using ioredis](../embedding/browser.md#using-ioredis).',
    ...moduleBlocks(viteFiles['vite.d.ts']),
    '## starling/vitest and starling/jest',
    'These are the presets for [test runners](../testing/runners.md).',
    ...moduleBlocks(presetFiles['vitest.d.ts']),
  ]);
}

/** One section for each exported name: first the functions and constants, then the types. */
export function moduleBlocks(source: string): string[] {
  const values = new Map<string, Declaration[]>();
  const types = new Map<string, Declaration[]>();
  for (const { doc, text } of split(source.replaceAll('\r\n', '\n'))) {
    if (!text.startsWith('export ') || text === 'export {};') continue;
    const declaration = text.replace(/^export (?:declare )?/, '');
    const [, kind, name] = /^(function|const|class|interface|type) (\w+)/.exec(declaration) ?? [];
    if (name === undefined) throw new Error(`The API reference cannot show: ${text}`);
    const named = kind === 'interface' || kind === 'type' ? types : values;
    named.getOrInsert(name, []).push({ doc, text: declaration });
  }
  // The suffix keeps the anchors of `sortedSet` and `SortedSet` apart.
  const link = (name: string): string => `[${name}](#${name.toLowerCase()}-type)`;
  return [...values, ...types].flatMap(([name, overloads]) => {
    const words = overloads.flatMap(({ text }) => withoutComments(text).match(/\w+/g) ?? []);
    const related = [...new Set(words)].filter((word) => word !== name && types.has(word));
    return [
      `### ${name}${types.has(name) ? ' (type)' : ''}`,
      ...overloads.map(({ doc }) => doc),
      ...definition(overloads),
      related.length === 0 ? '' : `See also: ${related.map(link).join(', ')}.`,
    ];
  });
}

/** Splits text into its unindented statements, each with the comment that precedes it. */
function split(source: string): Declaration[] {
  const statement = /^(\/\*\*(?:(?!\*\/)[\s\S])*\*\/\n)?([^\s/].*(?:\n[ })\]].*)*)/gm;
  return [...source.matchAll(statement)].map(([, comment = '', text]) => ({
    doc: comment
      .replace(/^\/\*\*|\*\/\n$/g, '')
      .replace(/^ \* ?/gm, '')
      .trim(),
    text,
  }));
}

function withoutComments(text: string): string {
  return text.replace(/\/\*\*[\s\S]*?\*\//g, '');
}

function oneLine(text: string): string {
  return withoutComments(text).replace(/\s+/g, ' ').replaceAll('; }', ' }').replace(/;$/, '');
}

/** An interface or a constant object is shown as a list of members, anything else as code. */
function definition(overloads: readonly Declaration[]): string[] {
  const [, head, body] =
    /^((?:interface|const|class) .*) \{\n([\s\S]*)\n\};?$/.exec(overloads[0].text) ?? [];
  if (body === undefined) {
    return [fence('ts', overloads.map(({ text }) => oneLine(text)).join('\n'))];
  }
  const members = split(body.replace(/^ {4}/gm, '')).map(({ doc, text }) => {
    const signature = `- ${code(oneLine(text).replace(/^readonly /, ''))}`;
    return doc === '' ? signature : `${signature}\n\n${doc.replace(/^(?=.)/gm, '  ')}`;
  });
  const parents = /^\w+ \w+(?:<[^<>]*>)? extends (.*)/.exec(head)?.[1];
  return [parents === undefined ? '' : `Extends ${code(parents)}.`, ...members];
}
