/** Parses XML. It is loaded on first use. */
import { parseXml, type XmlElement } from '@rgrove/parse-xml';
import { readUtf8 } from '../../../../common/base/native-text.ts';

export type { XmlElement };

/** Returns undefined unless the bytes are a well-formed document. */
export function rootOf(bytes: Uint8Array): XmlElement | undefined {
  try {
    // A store may send spaces before the declaration while it completes an upload.
    return parseXml(readUtf8(bytes, 0, bytes.length).replace(/^[^<]+/, '')).root ?? undefined;
  } catch {
    return undefined;
  }
}
