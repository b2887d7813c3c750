/**
 * The labels of a series. All label names and values are stored in a single string. Each name or
 * value is preceded by a 3-byte length.
 */
import type { Arena } from '../../../storage/memory/arena.ts';
import type { View } from '../../../storage/memory/view.ts';
import { rootWords, setTextAt, textAt } from './layout.ts';

export type Label = readonly [name: string, value: string];

/** The maximum total size of the labels of one series, as measured by `labelBytes`. */
export const labelBytesMax = 4 * 1024 * 1024;
const lengthBytes = 3;

export function labelBytes([name, value]: Label): number {
  return 2 * lengthBytes + name.length + value.length;
}

export function labelsOf(view: View, root: number): Label[] {
  const text = textAt(view, root, rootWords.labels) ?? '';
  let at = 0;
  const next = (): string => {
    const length = text.charCodeAt(at) | (text.charCodeAt(at + 1) << 8);
    const start = at + lengthBytes;
    at = start + (length | (text.charCodeAt(at + 2) << 16));
    return text.slice(start, at);
  };
  const labels: Label[] = [];
  while (at < text.length) labels.push([next(), next()]);
  return labels;
}

export function setLabels(arena: Arena, root: number, labels: readonly Label[]): void {
  const parts = labels.flat().map((part) => {
    const { length } = part;
    return String.fromCharCode(length & 0xff, (length >> 8) & 0xff, length >> 16) + part;
  });
  setTextAt(arena, root, rootWords.labels, parts.length === 0 ? undefined : parts.join(''));
}
