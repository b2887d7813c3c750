/** Finds what OpenSSL accepts when it loads a certificate, but what makes handshakes fail. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { attempt } from '../failures.ts';
import { dateNow } from '../timers.ts';

export interface KeyPair {
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly passphrase: string;
}

/** Checks only the first certificate of a chain, because a peer may not need the others. */
export function certificateDefect({ cert, key, passphrase }: KeyPair): string | undefined {
  // Not every runtime has all of these functions.
  const defect = attempt(() => {
    const certificate = new X509Certificate(cert);
    const { validFrom, validTo } = certificate;
    if (dateNow() > Date.parse(validTo)) return `expired on ${validTo}`;
    if (dateNow() < Date.parse(validFrom)) return `is not valid before ${validFrom}`;
    // OpenSSL compares the two only if they have the same algorithm.
    const matches = certificate.checkPrivateKey(createPrivateKey({ key, passphrase }));
    return matches ? undefined : 'does not match its private key';
  });
  return typeof defect === 'string' ? defect : undefined;
}
