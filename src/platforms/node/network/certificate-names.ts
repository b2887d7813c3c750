/** Extracts the common name and URIs from a TLS client's certificate. */
import type { TLSSocket } from 'node:tls';
import { byteText } from '../../../common/base/byte-text.ts';
import type { CertificateNames } from '../../../common/platform/network.ts';

/** Matches one subjectAltName entry as Node formats it. Node quotes values that are ambiguous. */
const alternativeName = /([^:,"]+):("(?:[^"\\]|\\.)*"|[^,]*)(?:, |$)/y;

/** Returns undefined unless the client has presented a valid certificate. */
export function namesOf(socket: TLSSocket): CertificateNames | undefined {
  if (!socket.authorized) return undefined;
  const { subject, subjectaltname } = socket.getPeerCertificate();
  if (subject === undefined) return undefined;
  // CN can be an array, despite its declared type.
  const [commonName = ''] = [subject.CN].flat();
  return { commonName: byteText(commonName), uris: urisOf(subjectaltname ?? '') };
}

export function urisOf(text: string): string[] {
  const uris: string[] = [];
  alternativeName.lastIndex = 0;
  for (;;) {
    const found = alternativeName.exec(text);
    if (found === null || found[0] === '') return uris;
    const [, kind, name] = found;
    if (kind !== 'URI') continue;
    uris.push(byteText(name.startsWith('"') ? String(JSON.parse(name)) : name));
  }
}
