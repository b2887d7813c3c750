/** TLS settings for tests, using the certificates in `test/certificates`. */
import { join } from 'node:path';
import type { TlsIdentity, TlsSettings } from '../../common/platform/network.ts';

/** Returns the path of a file in `test/certificates`. */
export function certificate(name: string): string {
  return join(import.meta.dirname, `../../../test/certificates/${name}`);
}

export function identity(name: string): TlsIdentity {
  return {
    certificateFile: certificate(`${name}.crt`),
    keyFile: certificate(`${name}.key`),
    keyPassword: '',
  };
}

export const tlsSettings: TlsSettings = {
  own: identity('server'),
  client: identity('client'),
  caFile: certificate('authority.crt'),
  caDirectory: '',
  clientCertificates: 'yes',
  protocols: '',
  ciphers: '',
  suites: '',
  prefersOwnCiphers: false,
  dhParametersFile: '',
  sessionSeconds: 300,
};
