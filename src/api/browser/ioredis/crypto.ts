/**
 * Replaces `node:crypto` under `starling/vite`, with what ioredis and BullMQ use. The usual
 * polyfill is several times as large as ioredis, and lacks `randomUUID`.
 */
import { Sha1, sha1Bytes } from '../../../common/base/sha1.ts';

interface Hash {
  update(data: string | Uint8Array): Hash;
  digest(encoding: string): string;
}

export function createHash(algorithm: string): Hash {
  const refuse = (): never => {
    throw new Error('In a page, starling/vite provides only SHA-1 digests in hexadecimal');
  };
  if (algorithm !== 'sha1') refuse();
  const sha1 = new Sha1();
  const hash: Hash = {
    update(data) {
      const bytes = typeof data === 'string' ? new TextEncoder().encode(data) : data;
      sha1.update(bytes, 0, bytes.length);
      return hash;
    },
    digest(encoding) {
      if (encoding !== 'hex') refuse();
      // `sha1Hex` needs a method of Node's `Buffer` that the polyfill lacks.
      const bytes = new Uint8Array(sha1Bytes);
      sha1.finish(bytes, 0);
      return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
    },
  };
  return hash;
}

export function randomUUID(): string {
  return crypto.randomUUID();
}
