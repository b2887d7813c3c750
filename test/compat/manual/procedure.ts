/** Reads a deployment guide or a runbook. README.md describes the markup. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { commandsOf, docs } from './blocks.ts';

export interface Instruction {
  /** The heading above the block. */
  readonly section: string;
  /** The numbers of the machines, or undefined for all. */
  readonly on: readonly number[] | undefined;
  readonly text: string;
  readonly shown: readonly string[];
  /** True if the page lets the operator repeat the command until its output matches. */
  readonly waits: boolean;
}

const block = /(.*?)^( *)```(\w*)\n(.*?)^\2```$/gms;
const prompt = /^\[(all|db\d(?:,db\d)*)\]# /gm;

export function instructionsOf(page: string): Instruction[] {
  const blocks = [...readFileSync(new URL(page, docs), 'utf8').matchAll(block)];
  let section = '';
  return blocks.flatMap(([, prose, indent, language, indented]): Instruction[] => {
    section = prose.match(/(?<=^## ).*/gm)?.at(-1) ?? section;
    const body = indented.replace(new RegExp(`^${indent}`, 'gm'), '');
    const machines = [...body.matchAll(prompt)].map(([, names]) => names.match(/\d/g)?.map(Number));
    if (language === 'text' && machines.length === 0) return [];
    if (language !== 'console') {
      const [, path] = /^# (\/etc\/\S+)\n/.exec(body) ?? assert.fail(`not a file:\n${body}`);
      const text = `cat > ${path} <<'END'\n${body}END`;
      return [{ section, on: undefined, text, shown: [], waits: false }];
    }
    const step = prose.split(/^\d\. /m).at(-1) ?? '';
    const waits = section === 'Symptom' || section === 'Check' || /\bwait\b/i.test(step);
    return commandsOf(body.replace(prompt, '$ ')).map(({ shown, text }, i) => {
      return { section, on: machines[i], text, shown, waits };
    });
  });
}

/** The ID that the pages show. A command that uses it gets the one that was last printed. */
export const exampleId = '5f0c9a1e';

const tokens = /\.\.\.| +|[\w.:-]+?(?=\.\.\.|[.:-]?(?:[^\w.:-]|$))|./g;

/** The group `id` captures what stands for `exampleId`. */
export function patternOf(shown: readonly string[]): RegExp {
  const lines = shown.map((line) =>
    line === '...' ? '(?:.*\\n)*' : `${line.replace(tokens, tokenPattern)}\\n`,
  );
  return new RegExp(`^${lines.join('')}$`);
}

function tokenPattern(token: string): string {
  if (token === '...') return '.*';
  if (token.startsWith(' ')) return ' +';
  if (token === exampleId) return '(?<id>[0-9a-f]+)';
  if (/^\d{4,}$/.test(token)) return '\\d+';
  if (/^(?:[0-9a-f]{8}|\d{4}-\d\d-)/.test(token)) return '\\S+';
  return RegExp.escape(token);
}
