/** JSON Merge Patch (RFC 7396), applied member by member. */
import type { JsonEditor } from './editor.ts';
import { keyOf, Location } from './locations.ts';
import type { JsonNode } from './node.ts';
import { chars, type JsonText } from './text.ts';
import { TextBuffer } from './text-buffer.ts';

/** `location` must exist, and `patch` must be outside the arena. */
export function mergePatch(editor: JsonEditor, location: Location, patch: JsonNode): void {
  const target = location.find(editor)!;
  if (patch.kind !== 'object' || target.kind !== 'object') {
    editor.replace(target, withoutNulls(patch));
    return;
  }
  for (let change = patch.first(); change !== undefined; change = change.next()) {
    const object = location.find(editor)!;
    const member = object.member(change.quotedName());
    if (change.kind === 'null') {
      if (member !== undefined) editor.removeMember(member);
    } else if (member === undefined) {
      editor.addMember(object, change.quotedName(), withoutNulls(change));
    } else {
      mergePatch(editor, new Location(location, keyOf(change)), change);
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
