/**
 * A log of the changes since nodes.conf was last fsynced. An fsync takes milliseconds, and
 * migrating one slot changes the configuration several times. Some changes must survive a process
 * crash, but need not survive a power failure. These are appended to a second file without an
 * fsync. Each entry contains the whole configuration.
 *
 *   nodes.conf          fsynced, replaced atomically
 *   nodes.conf.recent   entries: "follows <nodes.conf CRC> <text CRC> <length>", then the text
 *
 * (1) The last complete entry is the current state, provided that the nodes.conf CRC in the entry
 *     matches the existing nodes.conf.
 */
import { latin1Bytes } from '../../common/base/bytes.ts';
import { Crc64 } from '../../common/base/crc64.ts';

const sumBytes = 8;

export function sumOf(text: string): string {
  const crc = new Crc64();
  const bytes = latin1Bytes(text);
  crc.update(bytes, 0, bytes.length);
  const sum = new Uint8Array(sumBytes);
  crc.write(sum, 0);
  return [...sum].map((byte) => byte.toString(16).padStart(2, '0')).join('');
}

/** Formats an entry. `syncedSum` is the checksum of nodes.conf and `text` is the current state. */
export function recentEntry(syncedSum: string, text: string): string {
  return `follows ${syncedSum} ${sumOf(text)} ${text.length}\n${text}`;
}

/** Returns the latest valid state, given the contents of both files. */
export function latestText(synced: string, recent: string): string {
  const syncedSum = sumOf(synced);
  let latest = synced;
  for (let at = 0; at < recent.length;) {
    const end = recent.indexOf('\n', at);
    const head = /^follows ([0-9a-f]{16}) ([0-9a-f]{16}) (\d+)$/.exec(recent.slice(at, end));
    if (head === null) break;
    const textEnd = end + 1 + Number(head[3]);
    const text = recent.slice(end + 1, textEnd);
    if (head[1] !== syncedSum || head[2] !== sumOf(text)) break;
    latest = text;
    at = textEnd;
  }
  return latest;
}
