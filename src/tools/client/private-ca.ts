/**
 * Recognizes certificates from a private CA in NODE_EXTRA_CA_CERTS.
 *
 * (1) The variable often names the system's bundle, which may have public CAs that Node.js lacks.
 *     So no CA is private if the file has one that is known to be public.
 * (2) The peer chooses the chain that Node.js reports, so each signature is verified again.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { type DetailedPeerCertificate, type PeerCertificate, rootCertificates } from 'node:tls';

const chainLengthMax = 10;
const pemBlock = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** Node.js also reads the file only once. */
let privateRoots: readonly X509Certificate[] | undefined;

/** The certificate must have passed the verification of the handshake. */
export function isFromPrivateCa(leaf: PeerCertificate): boolean {
  privateRoots ??= readPrivateRoots();
  let link = leaf as DetailedPeerCertificate;
  for (let i = 0; i < chainLengthMax && privateRoots.length > 0; i++) {
    const { raw } = link;
    if (privateRoots.some((root) => isSignedBy(raw, root.raw))) return true;
    link = link.issuerCertificate;
    if (link === undefined || !isSignedBy(raw, link.raw)) break;
  }
  return false;
}

function readPrivateRoots(): X509Certificate[] {
  const compact = (pem: string): string => pem.replace(/\s/g, '');
  try {
    const pems = readFileSync(process.env.NODE_EXTRA_CA_CERTS ?? '', 'latin1').match(pemBlock);
    const known = new Set(rootCertificates.map(compact));
    if (pems === null || pems.some((pem) => known.has(compact(pem)))) return [];
    // An intermediate certificate may belong to a public CA.
    return pems.map((pem) => new X509Certificate(pem)).filter(({ raw }) => isSignedBy(raw, raw));
  } catch {
    return [];
  }
}

function isSignedBy(subject: Buffer, issuer: Buffer): boolean {
  try {
    return new X509Certificate(subject).verify(new X509Certificate(issuer).publicKey);
  } catch {
    return false;
  }
}
