/**
 * Reads and edits a JSON document one level at a time.
 *
 * (1) Values stay JSON text and are never converted to numbers, so 64-bit integers are exact.
 * (2) Each value is requested by its own path. A wildcard would attach values to the wrong names if
 *     another client changed the document between two commands.
 */

import {
  bytesOf,
  isTruncated,
  listOf,
  numberOf,
  type Reply,
} from '../../../common/replies/reply.ts';
import type { Basis, Change, Words } from './edits.ts';

/** One segment of a JSON path: a member name as a byte string, or an array index. */
export type Step = string | number;

export interface TreeNode {
  readonly steps: readonly Step[];
  /** As reported by JSON.TYPE. */
  readonly kind: string;
  /** The number of members of an object, elements of an array, or bytes of a string. */
  readonly size: number;
  /** The JSON text of a scalar. Undefined for containers and long strings. */
  readonly text: string | undefined;
}

/** Runs commands, and throws if one of them fails. */
export type Run = (commands: readonly Words[]) => Promise<readonly Reply[]>;

const listedStringBytesMax = 2048;
/** Limits the size of an edited value, because its old and new text must fit in one request. */
export const editedBytesMax = 128 * 1024;

const lengthCommands: Readonly<Record<string, string>> = {
  object: 'JSON.OBJLEN',
  array: 'JSON.ARRLEN',
};

export function isContainer({ kind }: TreeNode): boolean {
  return kind in lengthCommands;
}

/**
 * Builds a JSONPath. Escapes only quotes and backslashes, because escapes such as `\n` and `\u0000`
 * are errors in a JSONPath.
 */
export function pathOf(steps: readonly Step[]): string {
  const bracket = (step: Step): string =>
    typeof step === 'number' ? `[${step}]` : `["${step.replace(/["\\]/g, '\\$&')}"]`;
  return `$${steps.map(bracket).join('')}`;
}

/** Reads the values at these paths, without their children. Missing values are left out. */
export async function readNodes(
  run: Run,
  key: string,
  paths: readonly (readonly Step[])[],
): Promise<TreeNode[]> {
  const outline = await run(
    paths.flatMap((steps) =>
      ['JSON.TYPE', 'JSON.STRLEN'].map((name) => [name, key, pathOf(steps)]),
    ),
  );
  const nodes = paths
    .map((steps, i) => ({
      steps,
      kind: bytesOf(listOf(listOf(outline[2 * i])[0])[0]),
      size: numberOf(listOf(outline[2 * i + 1])[0]),
      text: undefined,
    }))
    .filter(({ kind }) => kind !== '');
  const wanted = nodes.filter(({ size }) => !(size > listedStringBytesMax));
  const replies = await run(
    wanted.map(({ kind, steps }) => [lengthCommands[kind] ?? 'JSON.GET', key, pathOf(steps)]),
  );
  return nodes.map((node) => {
    const reply = replies[wanted.indexOf(node)];
    if (isContainer(node)) return { ...node, size: numberOf(listOf(reply)[0]) };
    return { ...node, text: reply === undefined ? undefined : matchOf(reply) };
  });
}

/** The text of the only match in a reply to JSON.GET. */
function matchOf(reply: Reply): string | undefined {
  return isTruncated(reply) ? undefined : bytesOf(reply).slice(1, -1) || undefined;
}

/** The names in a reply to JSON.OBJKEYS. The last name of a truncated reply may be incomplete. */
export function memberNames(reply: Reply): string[] {
  const names = listOf(listOf(reply)[0]).map(bytesOf);
  return isTruncated(reply) ? names.slice(0, -1) : names;
}

export interface Current {
  /** Undefined if the value is too large to load. */
  readonly text: string | undefined;
  readonly bytes: number;
  /**
   * Lets an edit detect that the value has changed since it was read. If the value was not loaded,
   * only its size is compared.
   */
  readonly basis: Basis;
}

/** Reads a whole value before it is edited or removed. */
export async function readCurrent(run: Run, key: string, steps: readonly Step[]): Promise<Current> {
  const gone = 'This value no longer exists.';
  const measure = ['JSON.DEBUG', 'MEMORY', key, pathOf(steps)];
  const bytes = numberOf(listOf((await run([measure]))[0])[0]);
  if (Number.isNaN(bytes)) throw new Error(gone);
  if (bytes > editedBytesMax) {
    return { text: undefined, bytes, basis: { command: measure, reply: String(bytes) } };
  }
  const command = ['JSON.GET', key, pathOf(steps)];
  const [reply] = await run([command]);
  const text = matchOf(reply);
  if (text === undefined) throw new Error(gone);
  return { text, bytes, basis: { command, reply: bytesOf(reply) } };
}

export function replacement(key: string, node: TreeNode, basis: Basis, text: string): Change {
  return { bases: [basis], commands: [['JSON.SET', key, pathOf(node.steps), text, 'XX']] };
}

/**
 * Builds the command that adds a child to `parent`. For an object, `values` holds the new member's
 * name and JSON text. For an array, it holds only the new element's JSON text.
 */
export function addition(key: string, parent: TreeNode, values: readonly string[]): Change {
  const command =
    parent.kind === 'array'
      ? ['JSON.ARRAPPEND', key, pathOf(parent.steps), values[0]]
      : ['JSON.SET', key, pathOf([...parent.steps, values[0]]), values[1], 'NX'];
  return { commands: [command] };
}

export function removal(key: string, parent: TreeNode, node: TreeNode, basis: Basis): Change {
  const remove = ['JSON.DEL', key, pathOf(node.steps)];
  if (parent.steps.length > 0) return { bases: [basis], commands: [remove] };
  // JSON.DEL of the root's only child would delete the key and its TTL, so in that case clear the
  // root. Unlike JSON.SET, that also works at `maxmemory`.
  const length = { command: [lengthCommands[parent.kind], key, '$'], reply: String(parent.size) };
  const empty = ['JSON.CLEAR', key, '$'];
  return { bases: [basis, length], commands: [parent.size === 1 ? empty : remove] };
}

/**
 * Returns true if a JSON command performed its write. These commands reply with null or 0, not with
 * an error, when they write nothing.
 */
export function isWritten(reply: Reply): boolean {
  const result = Array.isArray(reply) ? reply[0] : reply;
  return result !== undefined && result !== null && result !== 0;
}
