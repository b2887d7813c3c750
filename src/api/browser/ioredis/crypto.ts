/**
 * Replaces `node:crypto` under `starling/vite`, with what ioredis and BullMQ use. The usual
 * polyfill is several times as large as ioredis, and lacks `randomUUID`.
 */
import { sha1 } from '@noble/hashes/legacy.js';
import { bytesToHex } from '@noble/hashes/utils.js';

interface Hash {
  update(data: string | Uint8Array): Hash;
  digest(encoding: string): string;
}

export function createHash(algorithm: string): Hash {
  const refuse = (): never => {
    throw new Error('In a page, starling/vite provides only SHA-1 digests in hexadecimal');
  };
  if (algorithm !== 'sha1') refuse();
  const state = sha1.create();
  const hash: Hash = {
    update(data) {
      state.update(typeof data === 'string' ? new TextEncoder().encode(data) : data);
      return hash;
    },
    digest(encoding) {
      if (encoding !== 'hex') refuse();
      return bytesToHex(state.digest());
    },
  };
  return hash;
}

export function randomUUID(): string {
  return crypto.randomUUID();
}
