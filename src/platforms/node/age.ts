/**
 * Encryption in the age v1 format (age-encryption.org/v1), built on `node:crypto`.
 *
 *   age-encryption.org/v1
 *   -> X25519 EPHEMERAL-SHARE           one stanza per recipient, with the wrapped file key
 *   WRAPPED-KEY
 *   --- MAC                             the header's MAC, made with a key derived from the file key
 *   nonce, then chunks of 64 KiB, each with its authentication tag
 */
import type { KeyObject } from 'node:crypto';
import { bech32 } from '@scure/base';
import {
  authTagBytes,
  type Decryptor,
  type Encryption,
  type Encryptor,
  encryptedPieceBytes,
} from '../../common/platform/encryption.ts';
import { Failure } from '../../common/platform/failure.ts';
import { attempt } from './failures.ts';

const version = 'age-encryption.org/v1';
const wrapInfo = `${version}/X25519`;
const keyBytes = 32;
const fileKeyBytes = 16;
const nonceBytes = 16;
const pieceNonceBytes = 12;
/** The DER prefixes that Node requires before raw keys (RFC 8410). */
const publicPrefix = Buffer.from('302a300506032b656e032100', 'hex');
const secretPrefix = Buffer.from('302e020100300506032b656e04220420', 'hex');

/** Loaded on first use, because most servers encrypt nothing. */
function crypto(): typeof import('node:crypto') {
  return process.getBuiltinModule('node:crypto');
}

export const nodeEncryption: Encryption = {
  encrypt(recipients) {
    const keys: Buffer[] = [];
    for (const recipient of recipients) {
      const key = keyOf(recipient, 'age');
      if (key === undefined) return invalidRecipient(recipient);
      keys.push(key);
    }
    // Node throws for a key such as zero, with which every shared secret would be the same.
    const encryptor = attempt(() => new AgeEncryptor(keys));
    if (!(encryptor instanceof Failure)) return encryptor;
    return new Failure('EINVAL', `Can't encrypt to these age public keys: ${encryptor.message}`);
  },
  decrypt(identities, head) {
    const secrets: Buffer[] = [];
    const usable = identities.filter((identity) => !unsupportedIdentity.test(identity));
    for (const identity of usable) {
      const key = keyOf(identity.toLowerCase(), 'age-secret-key-');
      if (key === undefined)
        return new Failure('EINVAL', 'The identity file has a line that is not an age secret key');
      secrets.push(key);
    }
    // Node throws if an ephemeral share yields no valid shared secret.
    const result = attempt(() => decrypt(secrets, Buffer.from(head)));
    const isDenied = result instanceof Failure && result.code === 'EACCES';
    if (!isDenied || usable.length === identities.length) return result;
    const skipped = 'Post-quantum and plugin identities are not supported and were skipped';
    return new Failure(result.code, `${result.message}. ${skipped}`);
  },
};

/**
 * Matches the types of identity (secret key) that are skipped. These types can occur in an identity
 * file that other programs also use.
 */
const unsupportedIdentity = /^AGE-(?:SECRET-KEY-PQ-1|PLUGIN-)/i;

function invalidRecipient(recipient: string): Failure {
  // The message is logged, so it must not repeat a secret key that was given by mistake.
  if (/^AGE-SECRET-KEY-/i.test(recipient)) {
    return new Failure('EINVAL', 'A recipient must be a public key (age1...), not a secret key');
  }
  if (/^age1[a-z0-9]+1/.test(recipient) && !/^age1.{58}$/.test(recipient)) {
    return new Failure('EINVAL', 'Post-quantum and plugin recipients are not supported');
  }
  return new Failure('EINVAL', `'${recipient}' is not an age public key`);
}

class AgeEncryptor implements Encryptor {
  readonly head: Uint8Array;
  readonly #key: Buffer;
  #number = 0;

  constructor(recipients: readonly Buffer[]) {
    const { randomBytes } = crypto();
    const fileKey = randomBytes(fileKeyBytes);
    const stanzas = recipients.map((recipient) => stanza(fileKey, recipient));
    const header = `${version}\n${stanzas.join('')}---`;
    const nonce = randomBytes(nonceBytes);
    this.head = Buffer.concat([Buffer.from(`${header} ${macOf(fileKey, header)}\n`), nonce]);
    this.#key = derived(fileKey, nonce, 'payload');
  }

  next(piece: Uint8Array, isLast: boolean): Uint8Array {
    const ciphertext: Uint8Array[] = [];
    for (let at = 0; at < piece.length || (at === 0 && isLast); at += encryptedPieceBytes) {
      const end = Math.min(piece.length, at + encryptedPieceBytes);
      const nonce = pieceNonce(this.#number++, isLast && end === piece.length);
      ciphertext.push(encrypted(this.#key, nonce, piece.subarray(at, end)));
    }
    return Buffer.concat(ciphertext);
  }
}

function stanza(fileKey: Buffer, recipient: Buffer): string {
  const { diffieHellman, generateKeyPairSync } = crypto();
  const { privateKey, publicKey } = generateKeyPairSync('x25519');
  const share = publicKey.export({ format: 'der', type: 'spki' }).subarray(-keyBytes);
  const shared = diffieHellman({ privateKey, publicKey: publicOf(recipient) });
  const key = derived(shared, Buffer.concat([share, recipient]), wrapInfo);
  const wrapped = encrypted(key, Buffer.alloc(pieceNonceBytes), fileKey);
  return `-> X25519 ${base64(share)}\n${base64(wrapped)}\n`;
}

const headPattern =
  /^(age-encryption\.org\/v1\n(?:-> [^\n]+\n(?:[A-Za-z0-9+/]*\n)+?)+---) (\S{43})\n/;

function decrypt(secrets: readonly Buffer[], head: Buffer): Decryptor | Failure {
  const [whole, header = '', mac] = headPattern.exec(head.toString('latin1')) ?? [];
  if (whole === undefined) return new Failure('EINVAL', 'Not an age-encrypted file');
  for (const [, share, wrapped] of header.matchAll(/-> X25519 (\S{43})\n(\S{43})\n/g)) {
    for (const secret of secrets) {
      const fileKey = unwrapped(
        secret,
        Buffer.from(share, 'base64'),
        Buffer.from(wrapped, 'base64'),
      );
      if (fileKey === undefined || macOf(fileKey, header) !== mac) continue;
      const headBytes = whole.length + nonceBytes;
      const key = derived(fileKey, head.subarray(whole.length, headBytes), 'payload');
      return {
        headBytes,
        open: (ciphertext, number, isLast) => opened(key, ciphertext, number, isLast),
      };
    }
  }
  return new Failure('EACCES', 'None of the secret keys can decrypt this file');
}

function unwrapped(secret: Buffer, share: Buffer, wrapped: Buffer): Buffer | undefined {
  const { createPrivateKey, createPublicKey, diffieHellman } = crypto();
  const der = Buffer.concat([secretPrefix, secret]);
  const privateKey = createPrivateKey({ key: der, format: 'der', type: 'pkcs8' });
  const own = createPublicKey(privateKey).export({ format: 'der', type: 'spki' });
  const shared = diffieHellman({ privateKey, publicKey: publicOf(share) });
  const key = derived(shared, Buffer.concat([share, own.subarray(-keyBytes)]), wrapInfo);
  return decrypted(key, Buffer.alloc(pieceNonceBytes), wrapped);
}

function opened(
  key: Buffer,
  ciphertext: Uint8Array,
  first: number,
  isLast: boolean,
): Uint8Array | undefined {
  const pieces: Buffer[] = [];
  const step = encryptedPieceBytes + authTagBytes;
  for (let at = 0, number = first; at < ciphertext.length; at += step, number++) {
    const end = Math.min(ciphertext.length, at + step);
    const nonce = pieceNonce(number, isLast && end === ciphertext.length);
    const piece = decrypted(key, nonce, ciphertext.subarray(at, end));
    if (piece === undefined) return undefined;
    pieces.push(piece);
  }
  return Buffer.concat(pieces);
}

/** Returns a chunk's nonce: an 11-byte counter and a byte that marks the last chunk. */
function pieceNonce(number: number, isLast: boolean): Buffer {
  const nonce = Buffer.alloc(pieceNonceBytes);
  nonce.writeUIntBE(number, 5, 6);
  nonce[pieceNonceBytes - 1] = isLast ? 1 : 0;
  return nonce;
}

function encrypted(key: Buffer, nonce: Buffer, text: Uint8Array): Buffer {
  const cipher = crypto().createCipheriv('chacha20-poly1305', key, nonce, {
    authTagLength: authTagBytes,
  });
  return Buffer.concat([cipher.update(text), cipher.final(), cipher.getAuthTag()]);
}

function decrypted(key: Buffer, nonce: Buffer, ciphertext: Uint8Array): Buffer | undefined {
  if (ciphertext.length < authTagBytes) return undefined;
  const cipher = crypto().createDecipheriv('chacha20-poly1305', key, nonce, {
    authTagLength: authTagBytes,
  });
  cipher.setAuthTag(ciphertext.subarray(ciphertext.length - authTagBytes));
  const text = cipher.update(ciphertext.subarray(0, ciphertext.length - authTagBytes));
  try {
    return Buffer.concat([text, cipher.final()]);
  } catch {
    return undefined;
  }
}

function derived(secret: Uint8Array, salt: Uint8Array, info: string): Buffer {
  return Buffer.from(crypto().hkdfSync('sha256', secret, salt, info, keyBytes));
}

function macOf(fileKey: Buffer, header: string): string {
  const key = derived(fileKey, Buffer.alloc(0), 'header');
  return base64(crypto().createHmac('sha256', key).update(header).digest());
}

function publicOf(raw: Buffer): KeyObject {
  const key = Buffer.concat([publicPrefix, raw]);
  return crypto().createPublicKey({ key, format: 'der', type: 'spki' });
}

function base64(bytes: Buffer): string {
  return bytes.toString('base64').replace(/=+$/, '');
}

/** Decodes a key in Bech32. Returns undefined if it is invalid. */
function keyOf(text: string, prefix: string): Buffer | undefined {
  const decoded = attempt(() => bech32.decodeToBytes(text));
  if (decoded instanceof Failure || decoded.prefix !== prefix) return undefined;
  return decoded.bytes.length === keyBytes ? Buffer.from(decoded.bytes) : undefined;
}
