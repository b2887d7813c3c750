/**
 * Replaces `node:crypto` under `starling/vite`, with what ioredis and BullMQ use. The usual
 * polyfill is several times as large as ioredis, and lacks `randomUUID`.
 */
import { joinBytes } from '../../base/bytes.ts';
import { sha1Hex } from '../../base/sha1.ts';

interface Hash {
  update(data: string | Uint8Array): Hash;
  digest(encoding: string): string;
}

export function createHash(algorithm: string): Hash {
  const refuse = (): never => {
    throw new Error('In a page, starling/vite provides only SHA-1 digests in hexadecimal');
  };
  if (algorithm !== 'sha1') refuse();
  const parts: Uint8Array[] = [];
  const hash: Hash = {
    update(data) {
      parts.push(typeof data === 'string' ? new TextEncoder().encode(data) : data);
      return hash;
    },
    digest(encoding) {
      const bytes = joinBytes(parts);
      return encoding === 'hex' ? sha1Hex(bytes, 0, bytes.length) : refuse();
    },
  };
  return hash;
}

export function randomUUID(): string {
  return crypto.randomUUID();
}
