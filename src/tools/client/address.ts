/** The addresses of servers. Strings hold one character per byte. */

/** Where a node listens. */
export interface NodeAddress {
  readonly host: string;
  readonly port: number;
}

export function addressText({ host, port }: NodeAddress): string {
  return port === 0 ? host : `${host}:${port}`;
}
