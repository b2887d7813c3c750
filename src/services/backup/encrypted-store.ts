/**
 * Wraps another store and encrypts files to public keys before they are uploaded. Encrypted files
 * have the suffix `.age`. Files that were stored without encryption can also be read through this
 * store.
 *
 * (1) If public keys are configured, nothing is stored unencrypted.
 * (2) The server needs no secret key, and so cannot read what it has stored.
 */

import { joinBytes } from '../../base/bytes.ts';
import type { Disk, File } from '../../platform/disk.ts';
import {
  authTagBytes,
  type Decryptor,
  type Encryption,
  type Encryptor,
  encryptedPieceBytes,
} from '../../platform/encryption.ts';
import { type Done, Failure } from '../../platform/failure.ts';
import type { BackupStore, StoredFile } from './store.ts';

const ending = '.age';
/** The number of bytes read and encrypted in one step. Clients are blocked during a step. */
const sliceBytes = 16 * encryptedPieceBytes;
/** Enough for an age header with about 50 recipients. */
const headBytesMax = 8192;

export interface EncryptedStoreOptions {
  readonly store: BackupStore;
  readonly disk: Disk;
  readonly encryption: Encryption;
  /** The public keys. If there are none, new files are stored unencrypted. */
  readonly recipients: () => readonly string[];
  /** Secret keys. */
  readonly identities: readonly string[];
}

export class EncryptedStore implements BackupStore {
  readonly #options: EncryptedStoreOptions;
  readonly #inner: BackupStore;
  /** Sizes of the encrypted files that were listed. */
  readonly #encryptedSizes = new Map<string, number>();
  #opened: { readonly path: string; readonly decryptor: Decryptor } | undefined;

  constructor(options: EncryptedStoreOptions) {
    this.#options = options;
    this.#inner = options.store;
  }

  directories(done: Done<readonly string[]>): void {
    this.#inner.directories(done);
  }

  list(directory: string, done: Done<readonly StoredFile[]>, after = ''): void {
    const listed: Done<readonly StoredFile[]> = (files) => {
      if (files instanceof Failure) {
        done(files);
        return;
      }
      if (after === '') this.#encryptedSizes.clear();
      const shown = files.map(({ name, sizeBytes }) => {
        if (!name.endsWith(ending)) return { name, sizeBytes };
        const plain = name.slice(0, -ending.length);
        this.#encryptedSizes.set(`${directory}/${plain}`, sizeBytes);
        return { name: plain, sizeBytes };
      });
      done(shown);
    };
    this.#inner.list(directory, listed, after);
  }

  tidy(directory: string, done: Done<undefined>): void {
    this.#inner.tidy(directory, done);
  }

  /** Returns undefined if encryption is off. */
  #encryptor(): Encryptor | Failure | undefined {
    const recipients = this.#options.recipients();
    return recipients.length === 0 ? undefined : this.#options.encryption.encrypt(recipients);
  }

  put(directory: string, name: string, bytes: Uint8Array, done: Done<undefined>): void {
    const encryptor = this.#encryptor();
    if (encryptor === undefined) this.#inner.put(directory, name, bytes, done);
    else if (encryptor instanceof Failure) this.#refuse(encryptor, done);
    else {
      const ciphertext = joinBytes([encryptor.head, encryptor.next(bytes, true)]);
      this.#inner.put(directory, name + ending, ciphertext, done);
    }
  }

  /** Reports a failure asynchronously. */
  #refuse(why: Failure, done: (failure: Failure) => void): void {
    this.#options.disk.stat('.', () => done(why));
  }

  stagingDirectory(directory: string): string | undefined {
    return this.#inner.stagingDirectory(directory);
  }

  pathOf(directory: string, name: string): string | undefined {
    return this.#encryptedSizes.has(`${directory}/${name}`)
      ? undefined
      : this.#inner.pathOf(directory, name);
  }

  putFile(directory: string, name: string, path: string, done: Done<undefined>): void {
    const { disk } = this.#options;
    const encryptor = this.#encryptor();
    if (encryptor === undefined) {
      this.#inner.putFile(directory, name, path, done);
      return;
    }
    const target = `${path}.part`;
    const end = (failed: Failure | undefined): void =>
      disk.unlink(path, () => {
        if (failed === undefined) this.#inner.putFile(directory, name + ending, target, done);
        else disk.unlink(target, () => done(failed));
      });
    if (encryptor instanceof Failure) end(encryptor);
    else this.#encryptFile(encryptor, path, target, end);
  }

  #encryptFile(encryptor: Encryptor, from: string, to: string, done: Done<undefined>): void {
    const { disk } = this.#options;
    const stat = disk.statNow(from);
    disk.open(from, 'read', (source) => {
      if (source instanceof Failure || stat instanceof Failure) {
        done(source instanceof Failure ? source : (stat as Failure));
        return;
      }
      disk.open(to, 'write', (target) => {
        if (target instanceof Failure) {
          source.close(() => done(target));
          return;
        }
        encryptInto(encryptor, { source, target, sizeBytes: stat.sizeBytes }, (failed) =>
          target.sync((unsynced) =>
            target.close((unclosed) => source.close(() => done(failed ?? unsynced ?? unclosed))),
          ),
        );
      });
    });
  }

  readAt(
    directory: string,
    name: string,
    range: { readonly at: number; readonly bytesMax: number },
    done: Done<Uint8Array>,
  ): void {
    const path = `${directory}/${name}`;
    const sizeBytes = this.#encryptedSizes.get(path);
    if (sizeBytes === undefined) {
      this.#inner.readAt(directory, name, range, done);
      return;
    }
    this.#open(directory, name, (decryptor) => {
      if (decryptor instanceof Failure) {
        done(decryptor);
        return;
      }
      const number = range.at / encryptedPieceBytes;
      const step = encryptedPieceBytes + authTagBytes;
      const at = decryptor.headBytes + number * step;
      const bytesMax = Math.ceil(range.bytesMax / encryptedPieceBytes) * step;
      if (at >= sizeBytes) {
        done(new Uint8Array(0));
        return;
      }
      this.#inner.readAt(directory, name + ending, { at, bytesMax }, (ciphertext) => {
        if (ciphertext instanceof Failure) {
          done(ciphertext);
          return;
        }
        const text = decryptor.open(ciphertext, number, at + ciphertext.length >= sizeBytes);
        const broken = new Failure('EBROKEN', `The backup file ${name} is damaged`);
        done(text === undefined ? broken : text);
      });
    });
  }

  /**
   * Returns a file's decryptor through `done`. Only the last decryptor is cached, because files are
   * read one after another.
   */
  #open(directory: string, name: string, done: Done<Decryptor>): void {
    const path = `${directory}/${name}`;
    const { identities, encryption } = this.#options;
    if (this.#opened?.path === path) {
      done(this.#opened.decryptor);
      return;
    }
    if (identities.length === 0) {
      const advice =
        'Specify the identity file with --identity, or with --restore-identity for a server';
      this.#refuse(new Failure('EACCES', `The backup is encrypted. ${advice}`), done);
      return;
    }
    this.#inner.readAt(directory, name + ending, { at: 0, bytesMax: headBytesMax }, (head) => {
      const decryptor = head instanceof Failure ? head : encryption.decrypt(identities, head);
      if (!(decryptor instanceof Failure)) this.#opened = { path, decryptor };
      done(decryptor);
    });
  }

  remove(directory: string, name: string, done: Done<undefined>): void {
    const isEncrypted = this.#encryptedSizes.has(`${directory}/${name}`);
    this.#inner.remove(directory, isEncrypted ? name + ending : name, done);
  }
}

interface EncryptedCopy {
  readonly source: File;
  readonly target: File;
  readonly sizeBytes: number;
}

function encryptInto(
  encryptor: Encryptor,
  { sizeBytes, source, target }: EncryptedCopy,
  done: Done<undefined>,
): void {
  const slice = new Uint8Array(sliceBytes);
  const next = (at: number): void => {
    source.readAt(at, slice, 0, sliceBytes, (count) => {
      if (count instanceof Failure) {
        done(count);
        return;
      }
      const end = at + count;
      const isLast = end >= sizeBytes || count < sliceBytes;
      const ciphertext = encryptor.next(slice.subarray(0, count), isLast);
      target.write(ciphertext, 0, ciphertext.length, (failed) => {
        if (failed !== undefined || isLast) done(failed);
        else next(end);
      });
    });
  };
  target.write(encryptor.head, 0, encryptor.head.length, (failed) => {
    if (failed === undefined) next(0);
    else done(failed);
  });
}
