/** How an outgoing TLS connection checks the server's certificate; see (3) in `tls.ts`. */
import type { ConnectionOptions } from 'node:tls';

export const clientChecks: ConnectionOptions = {
  rejectUnauthorized: true,
  servername: '',
  checkServerIdentity: () => undefined,
};
