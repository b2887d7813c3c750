/**
 * The TLS command-line options, and the option table rows that the command-line tools share for
 * parsing them.
 */

/** An empty string means that the option was not given. */
export interface TlsOptions {
  isOn: boolean;
  isInsecure: boolean;
  serverName: string;
  caFile: string;
  caDirectory: string;
  certificate: string;
  key: string;
  ciphers: string;
  suites: string;
  /** The host that the user gave. If set, a certificate from a public CA must have a known name. */
  givenHost?: string;
  /** Further names that such a certificate may have. */
  names?: readonly string[];
}

export function defaultTlsOptions(): TlsOptions {
  return {
    isOn: false,
    isInsecure: false,
    serverName: '',
    caFile: '',
    caDirectory: '',
    certificate: '',
    key: '',
    ciphers: '',
    suites: '',
  };
}

type TextOption = Exclude<keyof TlsOptions, 'isOn' | 'isInsecure' | 'givenHost' | 'names'>;

const texts: readonly (readonly [name: string, value: string, option: TextOption, help: string])[] =
  [
    ['--sni', 'host', 'serverName', 'Name of the server for TLS (SNI).'],
    ['--cacert', 'file', 'caFile', 'CA certificate file for verifying the server.'],
    ['--cacertdir', 'dir', 'caDirectory', 'Directory of CA certificates, hashed by OpenSSL.'],
    ['--cert', 'file', 'certificate', 'Client certificate to authenticate with.'],
    ['--key', 'file', 'key', 'Private key of the client certificate.'],
    ['--tls-ciphers', 'list', 'ciphers', 'Preferred ciphers up to TLS 1.2, colon-separated.'],
    ['--tls-ciphersuites', 'list', 'suites', 'Cipher suites for TLS 1.3, in the same format.'],
  ];

export interface TlsRow {
  readonly names: readonly string[];
  /** Undefined if the option takes no value. */
  readonly value?: string;
  readonly help: string;
  readonly apply: (options: { readonly tls: TlsOptions }, value: string) => void;
}

export const tlsRows: readonly TlsRow[] = [
  {
    names: ['--tls'],
    help: 'Connect over TLS.',
    apply: ({ tls }) => {
      tls.isOn = true;
    },
  },
  {
    names: ['--insecure'],
    help: "Skip verification of the server's certificate.",
    apply: ({ tls }) => {
      tls.isInsecure = true;
    },
  },
  ...texts.map(
    ([name, value, option, help]): TlsRow => ({
      names: [name],
      value,
      help,
      apply: ({ tls }, text) => {
        tls[option] = text;
      },
    }),
  ),
];

/** For the tools that check host names. */
export const checkedTlsRows: readonly TlsRow[] = [
  ...tlsRows,
  {
    names: ['--tls-name'],
    value: 'host',
    help: 'Also accept certificates for this name. Repeatable.',
    apply: ({ tls }, name) => {
      tls.names = [...(tls.names ?? []), name];
    },
  },
];
