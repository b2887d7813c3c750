/** Opens a backup destination: a directory or `s3://BUCKET/PREFIX`. */

import { splitOnWhitespace } from '../../../common/base/ascii.ts';
import { fileLines } from '../../../common/base/byte-text.ts';
import { absolutePath } from '../../../common/base/paths.ts';
import { DiskMount } from '../../../common/platform/disk-mount.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Config } from '../../../database/engine/config/config.ts';
import { DirectoryStore } from './directory/store.ts';
import { EncryptedStore } from './encrypted-store.ts';
import type { S3Directive } from './s3/settings.ts';
import { S3Store } from './s3/store.ts';
import type { BackupStore } from './store.ts';

const scheme = 's3://';
export const privateMode = 0o700;

/** The settings and keys needed to access a destination. */
export interface StoreAccess {
  /** Reads an S3 setting. By default, settings come from the environment and the AWS files. */
  readonly directive?: S3Directive;
  /** Returns the current public keys for encrypting new files. */
  readonly recipients?: () => readonly string[];
  /** The secret keys for decrypting files. */
  readonly identities?: readonly string[];
  /** Returns true if a large file in a directory is synced while it is written. */
  readonly syncsOften?: () => boolean;
  /** Returns the permissions of the directory that holds the data. By default, it is private. */
  readonly dataMode?: () => number;
  /** A bucket that is already in use. Opening it again would look up its credentials again. */
  readonly opened?: { readonly destination: string; readonly store: BackupStore } | undefined;
}

export function openStore(
  platform: Platform,
  destination: string,
  {
    directive = () => '',
    dataMode = () => privateMode,
    identities = [],
    opened,
    recipients = () => [],
    syncsOften = () => true,
  }: StoreAccess,
): BackupStore {
  const { clock, disk, host, encryption, mount = new DiskMount(disk) } = platform;
  const root = absolutePath(host.currentDirectory(), destination);
  const mode = (): number => privateMode | (dataMode() & 0o070);
  const known = opened?.destination === destination ? opened.store : undefined;
  const plain = known instanceof EncryptedStore ? known.plain : known;
  const store = destination.startsWith(scheme)
    ? (plain ?? new S3Store(platform, directive, destination.slice(scheme.length)))
    : new DirectoryStore({ mount, clock, root, syncsOften, mode });
  if (encryption === undefined) return store;
  return new EncryptedStore({ store, disk, encryption, recipients, identities });
}

/** Returns the access settings from a server's configuration. */
export function accessOf(config: Config): StoreAccess {
  return {
    directive: (name) => config.textOf(`backup-s3-${name}`),
    recipients: () => splitOnWhitespace(config.text('backup-recipients')),
    syncsOften: () => config.bool('rdb-save-incremental-fsync'),
  };
}

/** Reads the secret keys from a file in `age-keygen` format. An empty path yields none. */
export function identitiesIn({ disk }: Platform, path: string): readonly string[] | Failure {
  const text = path === '' ? '' : disk.loadTextNow(path);
  if (text instanceof Failure) return new Failure(text.code, `${path}: ${text.message}`);
  return fileLines(text)
    .split('\n')
    .flatMap((line) => (line.startsWith('#') ? [] : splitOnWhitespace(line)));
}

/** Returns true if the destination is the root of an S3 bucket. */
export function isTop(destination: string): boolean {
  return destination.startsWith(scheme) && !destination.slice(scheme.length).includes('/');
}

export function isDirectory(destination: string): boolean {
  return destination !== '' && !destination.startsWith(scheme);
}
