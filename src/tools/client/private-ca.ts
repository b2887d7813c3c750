/**
 * Tells private CAs from public ones, in `--cacert`, `--cacertdir` and NODE_EXTRA_CA_CERTS.
 *
 * (1) These often name the system's bundle, which may have public CAs that Node.js lacks. So no CA
 *     of a bundle is private if it has one that is known to be public.
 * (2) The peer chooses the chain that Node.js reports, so each signature is verified again.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { type DetailedPeerCertificate, type PeerCertificate, rootCertificates } from 'node:tls';

const chainLengthMax = 10;
const pemBody = /(?<=-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----)[^-]+/g;

/** Node.js also reads the variable's file only once. */
let extraBundle: string | undefined;

/** Keys are compared, because a CA can have several certificates. `bundle` is in PEM format. */
export function hasPublicCa(bundle: string): boolean {
  const known = rootCertificates.flatMap(certificatesIn);
  return certificatesIn(bundle).some((raw) => {
    const key = keyOf(raw);
    return key !== undefined && known.some((root) => root.includes(key));
  });
}

/**
 * The certificate must have passed the verification of the handshake. `bundles` must have no public
 * CA. That of NODE_EXTRA_CA_CERTS is added to them.
 */
export function isFromPrivateCa(leaf: PeerCertificate, bundles: readonly string[]): boolean {
  extraBundle ??= readExtraBundle();
  // An intermediate certificate may belong to a public CA.
  const roots = [...bundles, extraBundle]
    .flatMap(certificatesIn)
    .filter((raw) => isSignedBy(raw, raw));
  let link = leaf as DetailedPeerCertificate;
  for (let i = 0; i < chainLengthMax && roots.length > 0; i++) {
    const { raw } = link;
    if (roots.some((root) => isSignedBy(raw, root))) return true;
    link = link.issuerCertificate;
    if (link === undefined || !isSignedBy(raw, link.raw)) break;
  }
  return false;
}

function readExtraBundle(): string {
  try {
    const bundle = readFileSync(process.env.NODE_EXTRA_CA_CERTS ?? '', 'latin1');
    return hasPublicCa(bundle) ? '' : bundle;
  } catch {
    return '';
  }
}

/** Returns the certificates in DER format. */
function certificatesIn(bundle: string): Buffer[] {
  return (bundle.match(pemBody) ?? []).map((body) => Buffer.from(body, 'base64'));
}

function keyOf(certificate: Buffer): Buffer | undefined {
  try {
    return new X509Certificate(certificate).publicKey.export({ type: 'spki', format: 'der' });
  } catch {
    return undefined;
  }
}

function isSignedBy(subject: Buffer, issuer: Buffer): boolean {
  try {
    return new X509Certificate(subject).verify(new X509Certificate(issuer).publicKey);
  } catch {
    return false;
  }
}
