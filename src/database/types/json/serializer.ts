/** Writes stored values as JSON text. */
import { copySlackBytes } from '../../../common/base/shared-copy.ts';
import type { View } from '../../../storage/memory/view.ts';
import type { Budget } from './budget.ts';
import {
  isObjectTree,
  isTree,
  leafAt,
  linkBytes,
  linkedBlock,
  nextLink,
  textAt,
  textBytesOf,
  textWords,
  treeWords,
} from './layout.ts';
import type { JsonNode } from './node.ts';
import { chars, isContainerStart, type JsonText, skipString } from './text.ts';
import { TextBuffer } from './text-buffer.ts';

/** The strings of JSON.GET's INDENT, NEWLINE and SPACE, with one byte per character. */
export interface Spacing {
  indent: string;
  newline: string;
  space: string;
}

/** Appends the minified text of a value. */
export function writeNode(node: JsonNode, out: TextBuffer): void {
  if (!node.isTree) {
    out.append(node.bytes, node.start, node.end);
    return;
  }
  out.reserve(node.textBytes + 2 * linkBytes);
  writeBlock(node.host.arena, node.ref, out, false);
}

/**
 * Returns the text of a whole document, including the bytes that mark float arrays (floats.ts).
 * `view` can be a snapshot.
 */
export function documentText(view: View, root: number, out: TextBuffer): JsonText {
  const size = textBytesOf(view, root);
  out.reset().reserve(size + 2 * linkBytes);
  writeBlock(view, root, out, true);
  return out.take(out.length - size);
}

function writeBlock(view: View, ref: number, out: TextBuffer, hasMarks: boolean): void {
  if (!isTree(view, ref)) {
    writeRange(view, ref, 0, view.i32(ref, textWords.length), out);
    return;
  }
  const isObject = isObjectTree(view, ref);
  const isEmpty = view.i32(ref, treeWords.count) === 0;
  const format = view.i32(ref, treeWords.format);
  out.byte(isObject ? chars.openObject : chars.openArray);
  if (hasMarks && format !== 0 && !isEmpty) out.byte(format);
  const leaves = view.i32(ref, treeWords.leaves);
  for (let position = 0; position < leaves; position++) {
    const leaf = leafAt(view, ref, position);
    let from = 0;
    for (let at = nextLink(view, leaf, 0); at >= 0; at = nextLink(view, leaf, from)) {
      writeRange(view, leaf, from, at, out);
      writeBlock(view, linkedBlock(view, leaf, at), out, hasMarks);
      from = at + linkBytes;
    }
    writeRange(view, leaf, from, view.i32(leaf, textWords.length), out);
  }
  // The closing bracket replaces the comma after the last entry.
  if (!isEmpty) out.length--;
  out.byte(isObject ? chars.closeObject : chars.closeArray);
}

function writeRange(view: View, block: number, from: number, to: number, out: TextBuffer): void {
  const start = view.base(block) + textAt;
  out.append(view.bytes(block), start + from, start + to);
}

/** Returns the number of bytes that `spaced` adds. */
function spacingBytes({ bytes, end, start }: JsonText, spacing: Spacing): number {
  let added = 0;
  let depth = 0;
  for (let at = start; at < end; at++) {
    const byte = bytes[at];
    if (byte === chars.quote) at = skipString(bytes, at) - 1;
    else if (isContainerStart(byte) && isClosing(bytes[at + 1])) at++;
    else if (byte === chars.colon) added += spacing.space.length;
    else if (isContainerStart(byte) || isClosing(byte) || byte === chars.comma) {
      depth += Number(isContainerStart(byte)) - Number(isClosing(byte));
      added += spacing.newline.length + depth * spacing.indent.length;
    }
  }
  return added;
}

function isClosing(byte: number): boolean {
  return byte === chars.closeArray || byte === chars.closeObject;
}

/** Reformats minified text with the given spacing. */
export function spaced(text: JsonText, spacing: Spacing, budget: Budget): JsonText {
  const { bytes, end, start } = text;
  const added = spacingBytes(text, spacing);
  budget.spendReply(added);
  const out = new TextBuffer(end - start + added + copySlackBytes);
  let depth = 0;
  const breakLine = () => {
    out.ascii(spacing.newline);
    if (spacing.indent !== '') for (let i = 0; i < depth; i++) out.ascii(spacing.indent);
  };
  for (let at = start; at < end;) {
    const byte = bytes[at];
    if (byte === chars.quote || (isContainerStart(byte) && isClosing(bytes[at + 1]))) {
      const next = byte === chars.quote ? skipString(bytes, at) : at + 2;
      out.append(bytes, at, next);
      at = next;
      continue;
    }
    if (isClosing(byte)) {
      depth--;
      breakLine();
    }
    out.byte(byte);
    if (isContainerStart(byte)) depth++;
    if (isContainerStart(byte) || byte === chars.comma) breakLine();
    else if (byte === chars.colon) out.ascii(spacing.space);
    at++;
  }
  return out.take();
}
