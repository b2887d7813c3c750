/**
 * Since Redis 7, an AOF is a base file and incremental files. This finds them and their order among
 * the chosen files. The server's loader checks their contents.
 *
 * (1) Only the manifest knows all parts. Without it, the names give their order, but a missing
 *     first or last incremental file cannot be noticed.
 */

import { byteText, unicodeText } from '../../../common/base/byte-text.ts';
import { loadedFiles, parseManifest } from '../../../database/persistence/aof/manifest.ts';
import type { AofPart } from '../../../host/data-file.ts';
import type { Selection } from '../model/messages.ts';

const partPattern = /^(.*)\.(\d+)\.(base\.(?:rdb|aof)|incr\.aof)$/;
/** A download can add to a name, as in `appendonly.aof.2.incr (1).aof` or `….incr.aof.txt`. */
const renamedIncrementPattern = /\.\d+\.incr(?![a-z]|.*\.rdb)/i;
const renamedBasePattern = /\.\d+\.base(?![a-z])/i;
const manifestBytesMax = 1024 * 1024;
const advice =
  'Choose one RDB file, or all files of an AOF: its .manifest, .base and .incr.aof files.';

/** Returns the data of the files, or the reason why they are not one complete data set. */
export async function selectionOf(files: readonly File[]): Promise<Selection | string> {
  const manifests = files.filter(({ name }) => name.endsWith('.manifest'));
  // A server that stopped while it replaced its manifest leaves a temporary one.
  const current = manifests.filter(
    ({ name }) => !manifests.some((it) => name === `temp-${it.name}`),
  );
  const isAmbiguous = new Set(files.map(({ name }) => name)).size < files.length;
  if (current.length > 1 || isAmbiguous) return advice;
  return current.length === 0 ? byNames(files) : byManifest(current[0], files);
}

async function byManifest(manifest: File, files: readonly File[]): Promise<Selection | string> {
  if (manifest.size > manifestBytesMax) return `${manifest.name} is too large for a manifest.`;
  const parsed = parseManifest(byteText(await manifest.text()));
  if ('error' in parsed) return `${manifest.name} is damaged: ${parsed.error}.`;
  const names = loadedFiles(parsed).map(({ name }) => unicodeText(name));
  if (names.length === 0) return `${manifest.name} lists no data files.`;
  const chosen = new Map(files.map((file) => [file.name, file]));
  const missing = names.filter((name) => !chosen.has(name));
  if (missing.length > 0) {
    const list = missing.join(', ');
    return `The AOF is incomplete, and was not loaded. Its manifest also lists ${list}.`;
  }
  const parts = names.flatMap((name) => chosen.get(name) ?? []);
  const ignored = files.filter((file) => hasData(file) && !parts.includes(file));
  const whole = wholeOf(parts, manifest.name.replace(/\.manifest$/, ''), parsed.base !== undefined);
  return { ...whole, is: 'listed parts', ignored: ignored.map(({ name }) => name) };
}

function byNames(files: readonly File[]): Selection | string {
  const parts = files.flatMap((file) => {
    const [, log, sequence, role] = partPattern.exec(file.name) ?? [];
    return log === undefined ? [] : { file, log, sequence: +sequence, isBase: role !== 'incr.aof' };
  });
  if (files.length === 1 && parts.length === 0 && !isIncrement(files[0])) {
    const isBase = renamedBasePattern.test(files[0].name);
    return { file: files[0], is: isBase ? 'only a base' : 'single file', ignored: [] };
  }
  const bases = parts.filter(({ isBase }) => isBase);
  const increments = parts.filter(({ isBase }) => !isBase).sort((a, b) => a.sequence - b.sequence);
  const isOneLog =
    bases.length === 1 &&
    parts.every(({ log }) => log === bases[0].log) &&
    increments.every(({ sequence }, i) => sequence === increments[0].sequence + i);
  if (!isOneLog || files.filter(hasData).length > parts.length) return advice;
  if (increments.length === 0) return { file: bases[0].file, is: 'only a base', ignored: [] };
  const ordered = [...bases, ...increments].map(({ file }) => file);
  return { ...wholeOf(ordered, bases[0].log, true), is: 'unlisted parts', ignored: [] };
}

function hasData(file: File): boolean {
  return /\.(?:rdb|aof)$/.test(file.name) || isIncrement(file);
}

function isIncrement({ name }: File): boolean {
  return renamedIncrementPattern.test(name);
}

/** The modification time of the whole is that of the last write. */
function wholeOf(files: File[], name: string, hasBase: boolean): { file: File; parts: AofPart[] } {
  const { lastModified } = files.findLast(({ size }) => size > 0) ?? files[0];
  const parts = files.map((file, i) => ({ file, isBase: hasBase && i === 0 }));
  return { file: new File(files, name, { lastModified }), parts };
}
