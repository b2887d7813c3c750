/** Recognizes another shard's connection by its first bytes, so that `maxclients` spares it. */
import { latin1 } from '../../../common/base/bytes.ts';

const challenge = '*2\r\n$9\r\nSHARDLINK\r\n';

/** A shard whose request arrives in pieces counts as a client. If refused, it connects again. */
export function beginsShardLink(bytes: Uint8Array): boolean {
  return latin1(bytes, 0, Math.min(bytes.length, challenge.length)) === challenge;
}
