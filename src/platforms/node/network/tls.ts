/**
 * TLS on `node:tls`: validates the `TlsSettings` (defined in `platform/network.ts`), converts them
 * to Node's options, and performs client and server handshakes.
 *
 * (1) All settings and files are read before anything changes. Errors use Redis's messages, with
 *     OpenSSL's reason.
 * (2) Each listener passes its sockets to a Node TLS server, which does not listen on any port.
 *     After a change of settings, new sockets go to a new TLS server, while existing connections
 *     stay with the old server.
 * (3) As in Redis, host names in certificates are not verified. A certificate is valid if one of
 *     the configured CAs signed it.
 */
import { constants, randomBytes, X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  connect,
  createSecureContext,
  createServer,
  type SecureContext,
  type SecureContextOptions,
  type SecureVersion,
  type Server,
  type TLSSocket,
  type TlsOptions,
} from 'node:tls';
import { unicodeText } from '../../../common/base/byte-text.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { TlsIdentity, TlsSettings } from '../../../common/platform/network.ts';
import { attempt } from '../failures.ts';
import type { WorkingDirectory } from '../working-directory.ts';
import { connectDefaults } from './addresses.ts';
import { certificateDefect, type KeyPair } from './certificate-defect.ts';
import { clientChecks } from './tls-client.ts';

/** The time limit for a client's handshake. */
const handshakeMsMax = 60_000;
const ticketKeysBytes = 48;

/** Bun has no ciphers that need DH parameters, and throws on `dhparam: 'auto'`. */
const ownDhParameters: SecureContextOptions = 'bun' in process.versions ? {} : { dhparam: 'auto' };

const protocols: readonly (readonly [SecureVersion, forbid: number])[] = [
  ['TLSv1', constants.SSL_OP_NO_TLSv1],
  ['TLSv1.1', constants.SSL_OP_NO_TLSv1_1],
  ['TLSv1.2', constants.SSL_OP_NO_TLSv1_2],
  ['TLSv1.3', constants.SSL_OP_NO_TLSv1_3],
];
const protocolsDefault = 'TLSv1.2 TLSv1.3';
const suitesDefault = 'TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256';

/** The settings of a TLS server, in a form that can be sent to another thread. */
export interface TlsServerParts {
  readonly options: SecureContextOptions & Pick<TlsOptions, 'ticketKeys'>;
  readonly clientCertificates: TlsSettings['clientCertificates'];
}

/** Validated TLS settings. */
export class Tls {
  readonly serverParts: TlsServerParts;
  readonly clientOptions: SecureContextOptions;
  readonly namesClients: boolean;
  readonly #client: SecureContext;
  readonly #identities: readonly (readonly [TlsIdentity, KeyPair])[];

  constructor(settings: TlsSettings, directory: WorkingDirectory) {
    const reader = new SettingsReader(settings, directory);
    this.namesClients = settings.namesClients === true;
    const common = reader.common();
    const own = reader.identity(settings.own);
    this.serverParts = {
      options: {
        ...common,
        ...own,
        ...reader.serverOnly(),
        // All threads share these keys, so one thread can resume a TLS session that another began.
        ticketKeys: randomBytes(ticketKeysBytes),
      },
      clientCertificates: settings.clientCertificates,
    };
    const { client } = settings;
    const hasOwn = client.certificateFile !== '' && client.keyFile !== '';
    const identity = hasOwn ? reader.identity(client) : own;
    this.#identities = [[settings.own, own], ...(hasOwn ? [[client, identity] as const] : [])];
    this.clientOptions = { ...common, ...identity };
    this.#client = createSecureContext(this.clientOptions);
  }

  /** Returns what is wrong now with the server's certificate, and with a separate client one. */
  defects(): (string | undefined)[] {
    return this.#identities.map(([{ certificateFile }, pair]) => {
      const defect = certificateDefect(pair);
      return defect && `The certificate ${certificateFile} ${defect}.`;
    });
  }

  /**
   * Connects and calls `done` after the handshake. Failures are emitted as `error` on the socket.
   */
  connect(
    to: { readonly host: string; readonly port: number; readonly from?: string },
    done: () => void,
    outdated?: () => void,
  ): TLSSocket {
    const { from, host, port } = to;
    return connect(
      {
        host,
        port,
        ...connectDefaults(outdated),
        ...(from === undefined ? {} : { localAddress: from }),
        secureContext: this.#client,
        ...clientChecks,
      },
      done,
    );
  }
}

/**
 * Creates a TLS server that does not listen itself; see (2). For each socket, exactly one of
 * `accepted` and `refused` is called.
 */
export function tlsServer(
  { clientCertificates, options }: TlsServerParts,
  accepted: (socket: TLSSocket) => void,
  refused: (why: string, socket: TLSSocket) => void,
): Server {
  const server = createServer({
    ...options,
    requestCert: clientCertificates !== 'no',
    rejectUnauthorized: clientCertificates === 'yes',
    handshakeTimeout: handshakeMsMax,
    pauseOnConnect: true,
  });
  server.on('secureConnection', (socket) => {
    // A certificate that is presented must be valid, even if it is optional.
    const isShown = clientCertificates === 'optional' && hasCertificate(socket);
    if (isShown && !socket.authorized) {
      refused(String(socket.authorizationError), socket);
      socket.destroy();
    } else accepted(socket);
  });
  server.on('tlsClientError', (error, socket) => {
    const { authorizationError } = socket;
    refused(authorizationError ? String(authorizationError) : reasonOf(error), socket);
    socket.destroy();
  });
  return server;
}

function hasCertificate(socket: TLSSocket): boolean {
  return Object.keys(socket.getPeerCertificate()).length > 0;
}

/** Returns the reason for a failed handshake, without OpenSSL's source locations. */
export function reasonOf(error: Error): string {
  const { reason } = error as { reason?: unknown };
  return typeof reason === 'string' ? reason : error.message;
}

/** Thrown only by `SettingsReader`. Its message is the text for the log. */
class SettingsError extends Error {}

/** Returns the validated settings, or an error message for the log. */
export function readTls(
  settings: TlsSettings,
  directory: WorkingDirectory,
  current?: Tls,
): Tls | string {
  try {
    const tls = new Tls(settings, directory);
    for (const [i, defect] of tls.defects().entries()) {
      if (defect === undefined) continue;
      // A certificate that is defective already must not hold up the renewal of the other files.
      if (settings.keepsWorking === true && current?.defects()[i] === undefined) return defect;
      settings.warn?.(`WARNING: ${defect} New TLS connections may fail.`);
    }
    return tls;
  } catch (error) {
    return error instanceof SettingsError
      ? error.message
      : `Failed to configure TLS: ${String(error)}`;
  }
}

class SettingsReader {
  readonly #settings: TlsSettings;
  readonly #directory: WorkingDirectory;

  constructor(settings: TlsSettings, directory: WorkingDirectory) {
    this.#settings = settings;
    this.#directory = directory;
  }

  common(): SecureContextOptions {
    return { ...this.#versions(), ca: this.#authorities(), ciphers: this.#ciphers() };
  }

  #versions(): SecureContextOptions {
    const words = (this.#settings.protocols || protocolsDefault).toLowerCase().split(' ');
    const isKnown = (word: string) => protocols.some(([name]) => name.toLowerCase() === word);
    if (!words.every(isKnown)) {
      throw new SettingsError(
        'Invalid tls-protocols specified. ' +
          "Use a combination of 'TLSv1', 'TLSv1.1', 'TLSv1.2' and 'TLSv1.3'.",
      );
    }
    const isWanted = ([name]: (typeof protocols)[number]) => words.includes(name.toLowerCase());
    const wanted = protocols.filter(isWanted);
    const forbidden = protocols.filter((protocol) => !isWanted(protocol));
    return {
      minVersion: wanted[0][0],
      maxVersion: wanted[wanted.length - 1][0],
      secureOptions: forbidden.reduce((all, [, forbid]) => all | forbid, 0),
    };
  }

  /** Node takes ciphers and TLS 1.3 suites in one string, and distinguishes them by prefix. */
  #ciphers(): string {
    const { ciphers, suites } = this.#settings;
    const isSuite = (word: string) => word.startsWith('TLS_');
    const older = (ciphers || 'DEFAULT').split(':').filter((word) => !isSuite(word));
    const newer = (suites || suitesDefault).split(':');
    this.#check(`Failed to configure ciphers: ${ciphers}`, () => {
      if (older.length === 0) throw new Error('no cipher match');
      return { ciphers: [suitesDefault, ...older].join(':') };
    });
    this.#check(`Failed to configure ciphersuites: ${suites}`, () => {
      if (!newer.every(isSuite)) throw new Error('no cipher match');
      return { ciphers: newer.join(':') };
    });
    return [...newer, ...older].join(':');
  }

  #check(text: string, options: () => SecureContextOptions): void {
    try {
      createSecureContext({ ca: [], ...options() });
    } catch {
      throw new SettingsError(text);
    }
  }

  #authorities(): Buffer[] {
    const { caFile, caDirectory } = this.#settings;
    const found = caDirectory === '' ? [] : this.#hashedFiles(caDirectory);
    if (caFile === '') return found;
    const failed = 'Failed to configure CA certificate(s) file/directory: ';
    const file = this.#read(caFile, failed);
    try {
      // Parses the first certificate, and throws if there is none.
      new X509Certificate(file);
    } catch (error) {
      throw new SettingsError(failed + (error as Error).message);
    }
    return [file, ...found];
  }

  /** Like OpenSSL, reads files with names such as `9d66eef0.0` and ignores a missing directory. */
  #hashedFiles(path: string): Buffer[] {
    const names = attempt(() => readdirSync(this.#directory.at(path), 'latin1'));
    if (names instanceof Failure) return [];
    return names
      .filter((name) => /^[0-9a-f]{8}\.\d+$/.test(name))
      .flatMap((name) => {
        const file = attempt(() => readFileSync(this.#directory.at(join(path, name))));
        return file instanceof Failure ? [] : [file];
      });
  }

  identity({ certificateFile, keyFile, keyPassword }: TlsIdentity): KeyPair {
    const failedCertificate = `Failed to load certificate: ${certificateFile}: `;
    const cert = this.#read(certificateFile, failedCertificate);
    this.#load({ cert }, failedCertificate);
    const failedKey = `Failed to load private key: ${keyFile}: `;
    const key = this.#read(keyFile, failedKey);
    const options = { cert, key, passphrase: unicodeText(keyPassword) };
    this.#load(options, failedKey);
    return options;
  }

  #load(options: SecureContextOptions, failed: string): void {
    try {
      createSecureContext({ ca: [], ...options });
    } catch (error) {
      throw new SettingsError(failed + (error as Error).message);
    }
  }

  serverOnly(): SecureContextOptions {
    const { dhParametersFile, prefersOwnCiphers, sessionSeconds } = this.#settings;
    const { secureOptions = 0 } = this.#versions();
    return {
      ...(dhParametersFile === ''
        ? ownDhParameters
        : { dhparam: this.#dhParameters(dhParametersFile) }),
      honorCipherOrder: prefersOwnCiphers,
      ...(sessionSeconds === 0
        ? { secureOptions: secureOptions | constants.SSL_OP_NO_TICKET }
        : { sessionTimeout: sessionSeconds }),
    };
  }

  #dhParameters(path: string): Buffer {
    const file = attempt(() => readFileSync(this.#directory.at(path)));
    if (file instanceof Failure) throw new SettingsError(`Failed to load ${path}: ${file.message}`);
    // Node ignores invalid parameters, and would silently run without the DHE ciphers.
    if (!isDhParameters(file.toString('latin1'))) {
      throw new SettingsError(`${path}: failed to read DH params.`);
    }
    this.#load({ dhparam: file }, `Failed to load DH params file: ${path}: `);
    return file;
  }

  #read(path: string, failed: string): Buffer {
    try {
      return readFileSync(this.#directory.at(path));
    } catch (error) {
      throw new SettingsError(failed + systemError(error));
    }
  }
}

/** Formats a system error as OpenSSL does. */
function systemError(error: unknown): string {
  const { errno = 0 } = error as NodeJS.ErrnoException;
  const failure = attempt(() => {
    throw error;
  }) as unknown as Failure;
  const number = (0x8000_0000 - errno).toString(16).toUpperCase();
  return `error:${number}:system library::${failure.message}`;
}

const integerTag = 0x02;
const sequenceTag = 0x30;

/** Returns true if the text has a PEM block with a DER sequence that starts with an integer. */
function isDhParameters(text: string): boolean {
  const block = /-----BEGIN (?:X9\.42 )?DH PARAMETERS-----([^-]+)-----END/.exec(text);
  if (block === null) return false;
  const der = Buffer.from(block[1], 'base64');
  const lengthBytes = der[1] < 0x80 ? 0 : der[1] & 0x7f;
  const length = lengthBytes === 0 ? der[1] : der.readUIntBE(2, Math.min(lengthBytes, 4));
  const start = 2 + lengthBytes;
  return der[0] === sequenceTag && der.length === start + length && der[start] === integerTag;
}
