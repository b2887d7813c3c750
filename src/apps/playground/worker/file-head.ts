/**
 * Reads what an RDB file says about itself. The loader reads the same fields, but too late: the
 * clock must stand at the file's date before the first key is checked for expiry.
 *
 * (1) The file may be anything. Parsing stops at the first thing that is not a short aux field, and
 *     the loader reports any damage.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { Decompressor } from '../../../database/persistence/compression/decompressor.ts';
import { Expansion } from '../../../database/persistence/rdb/expansion.ts';
import { readHeader } from '../../../database/persistence/rdb/header.ts';
import { headerBytes } from '../../../database/persistence/rdb/types.ts';
import type { FileHead } from '../model/messages.ts';

/** This holds the first block of a compressed file. */
const readBytes = 5 * 1024 * 1024;
const auxBytesMax = 4096;
const auxOpcode = 0xfa;
const integerForm = 0xc0;

export async function readFileHead(file: Blob): Promise<FileHead> {
  const stored = new Uint8Array(await file.slice(0, readBytes).arrayBuffer());
  const bytes = (firstBlockOf(stored) ?? stored).slice(0, auxBytesMax);
  const dialect = readHeader(latin1(bytes, 0, Math.min(headerBytes, bytes.length)), true);
  const aux = typeof dialect === 'string' ? new Map<string, string>() : auxFieldsOf(bytes);
  const versionOf = (name: string): string => {
    const version = aux.get(`${name.toLowerCase()}-ver`) ?? '';
    return /^[\w.-]{1,20}$/.test(version) ? `${name} ${version}` : '';
  };
  const positive = (name: string): number => Math.max(Number(aux.get(name)) || 0, 0);
  return {
    rdbVersion: typeof dialect === 'string' ? 0 : dialect.version,
    writer: ['Valkey', 'Redis'].map(versionOf).find(Boolean) ?? '',
    savedMs: positive('ctime') < 2 ** 32 ? 1000 * Math.floor(positive('ctime')) : 0,
    usedBytes: positive('used-mem'),
    isAofBase: aux.get('aof-base') === '1',
  };
}

/** Returns undefined unless the file is compressed as a whole. */
function firstBlockOf(stored: Uint8Array): Uint8Array | undefined {
  const source = new Decompressor(new Expansion(readBytes, { position: stored.length }));
  source.input.feed(stored, 0, stored.length);
  while (source.next() === 'block') if (source.block.length > 0) return source.block;
  return undefined;
}

function auxFieldsOf(bytes: Uint8Array): Map<string, string> {
  const view = new DataView(bytes.buffer);
  let at = headerBytes;
  const text = (): string | undefined => {
    const form = bytes[at++];
    if (form > integerForm + 2 || (form >= 0x40 && form < integerForm)) return undefined;
    const start = at;
    at += form < integerForm ? form : 2 ** (form - integerForm);
    if (!(at <= bytes.length)) return undefined;
    if (form < integerForm) return latin1(bytes, start, at);
    if (form === integerForm) return String(view.getInt8(start));
    return String(at - start === 2 ? view.getInt16(start, true) : view.getInt32(start, true));
  };
  const fields = new Map<string, string>();
  while (bytes[at++] === auxOpcode) {
    const [name, value] = [text(), text()];
    if (name === undefined || value === undefined) break;
    fields.set(name, value);
  }
  return fields;
}
