/** JSON Merge Patch (RFC 7396), applied member by member. */
import type { JsonEditor } from './editor.ts';
import type { JsonNode } from './node.ts';
import { chars, type JsonText } from './text.ts';
import { TextBuffer } from './text-buffer.ts';

/** `find` returns an up-to-date node of the target. `patch` must be outside the arena. */
export function mergePatch(editor: JsonEditor, find: () => JsonNode, patch: JsonNode): void {
  const target = find();
  if (patch.kind !== 'object' || target.kind !== 'object') {
    editor.replace(target, withoutNulls(patch));
    return;
  }
  for (let change = patch.first(); change !== undefined; change = change.next()) {
    const object = find();
    const name = change.quotedName();
    const member = object.member(name);
    if (change.kind === 'null') {
      if (member !== undefined) editor.removeMember(member);
    } else if (member === undefined) {
      editor.addMember(object, name, withoutNulls(change));
    } else {
      mergePatch(editor, () => find().member(name)!, change);
    }
  }
}

/**
 * Returns the patch without its null members. This is the result of a merge whose target is missing
 * or is not an object.
 */
function withoutNulls(patch: JsonNode): JsonText {
  const out = new TextBuffer();
  writeWithoutNulls(patch, out);
  return out.take();
}

function writeWithoutNulls(patch: JsonNode, out: TextBuffer): void {
  if (patch.kind !== 'object') {
    out.append(patch.bytes, patch.start, patch.end);
    return;
  }
  out.byte(chars.openObject);
  const start = out.length;
  for (let member = patch.first(); member !== undefined; member = member.next()) {
    if (member.kind === 'null') continue;
    if (out.length > start) out.byte(chars.comma);
    out.append(member.bytes, member.entryAt, member.slotAt);
    writeWithoutNulls(member, out);
  }
  out.byte(chars.closeObject);
}
