/**
 * Wraps another store and encrypts files to public keys before they are uploaded. Encrypted files
 * have the suffix `.age`. Files that were stored without encryption can also be read through this
 * store.
 *
 * (1) If public keys are configured, nothing is stored unencrypted.
 * (2) The server needs no secret key, and so cannot read what it has stored.
 */

import { joinBytes } from '../../../common/base/bytes.ts';
import type { Disk, File } from '../../../common/platform/disk.ts';
import {
  authTagBytes,
  type Decryptor,
  type Encryption,
  type Encryptor,
  encryptedPieceBytes,
} from '../../../common/platform/encryption.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import { damagedFile } from './file-faults.ts';
import type { BackupStore, Scan, StoredFile, Upload } from './store.ts';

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
  readonly upload: BackupStore['upload'];
  readonly getFile: BackupStore['getFile'];
  readonly archive: BackupStore['archive'];
  readonly #options: EncryptedStoreOptions;
  readonly #inner: BackupStore;
  /** Sizes of the encrypted files that were listed for reading. */
  readonly #encryptedSizes = new Map<string, number>();
  #opened: { readonly path: string; readonly decryptor: Decryptor } | undefined;

  constructor(options: EncryptedStoreOptions) {
    this.#options = options;
    const { store } = options;
    const upload = store.upload?.bind(store);
    this.#inner = store;
    this.getFile = store.getFile?.bind(store);
    this.archive = store.archive?.bind(store);
    this.upload =
      upload &&
      ((directory, name) => {
        const encryptor = this.#encryptor();
        if (encryptor === undefined) return upload(directory, name);
        if (!(encryptor instanceof Failure))
          return encrypting(encryptor, upload(directory, name + ending));
        const refuse = (_: unknown, done: Done<undefined>): void => this.#refuse(encryptor, done);
        return { write: refuse, end: refuse };
      });
  }

  get plain(): BackupStore {
    return this.#inner;
  }

  get silentMs(): number {
    return this.#inner.silentMs;
  }

  get namesPerScan(): number | undefined {
    return this.#inner.namesPerScan;
  }

  directories(done: Done<readonly string[]>): void {
    this.#inner.directories(done);
  }

  scan(directory: string, scan: Scan, done: Done<undefined>): void {
    const shown = (file: StoredFile): StoredFile => {
      if (!file.name.endsWith(ending)) return file;
      const { sizeBytes } = file;
      const name = file.name.slice(0, -ending.length);
      if (scan.isForReading) this.#encryptedSizes.set(`${directory}/${name}`, sizeBytes);
      return { name, sizeBytes, isEncrypted: true };
    };
    const visit: Scan['visit'] = (files, next) => scan.visit(files.map(shown), next);
    this.#inner.scan(directory, { ...scan, visit }, done);
  }

  tidy(directory: string, isOwn: (name: string) => boolean, done: Done<undefined>): void {
    this.#inner.tidy(directory, isOwn, done);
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

  putFile(directory: string, name: string, path: string, done: Done<undefined>): void {
    const { disk } = this.#options;
    const encryptor = this.#encryptor();
    if (encryptor === undefined) {
      this.#inner.putFile(directory, name, path, done);
      return;
    }
    if (encryptor instanceof Failure) {
      this.#refuse(encryptor, done);
      return;
    }
    const direct = this.#inner.upload?.(directory, name + ending);
    if (direct !== undefined) {
      this.#copy(path, encrypting(encryptor, direct), done);
      return;
    }
    const target = `${path}.part`;
    const end: Done<undefined> = (failed) => disk.unlink(target, () => done(failed));
    disk.open(target, 'write', (file) => {
      if (file instanceof Failure) {
        done(file);
        return;
      }
      this.#copy(path, encrypting(encryptor, uploadTo(file)), (failed) => {
        if (failed !== undefined) end(failed);
        else disk.unlink(path, () => this.#inner.putFile(directory, name + ending, target, end));
      });
    });
  }

  #copy(path: string, upload: Upload, done: Done<undefined>): void {
    this.#options.disk.open(path, 'read', (file) => {
      if (file instanceof Failure) {
        upload.end(file, done);
        return;
      }
      const slice = new Uint8Array(sliceBytes);
      const end: Done<undefined> = (failed) => file.close(() => upload.end(failed, done));
      const next = (at: number): void =>
        file.readAt(at, slice, 0, sliceBytes, (count) => {
          if (count instanceof Failure) end(count);
          else if (count === 0) end(undefined);
          else
            upload.write(slice.subarray(0, count), (failed) =>
              failed ? end(failed) : next(at + count),
            );
        });
      next(0);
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
    const number = range.at / encryptedPieceBytes;
    const step = encryptedPieceBytes + authTagBytes;
    const bytesMax = Math.ceil(range.bytesMax / encryptedPieceBytes) * step;
    const read = (decryptor: Decryptor, start?: Uint8Array): void => {
      const at = decryptor.headBytes + number * step;
      const decrypt: Done<Uint8Array> = (ciphertext) => {
        if (ciphertext instanceof Failure) {
          done(ciphertext);
          return;
        }
        const isLast = at + ciphertext.length >= sizeBytes;
        done(decryptor.open(ciphertext, number, isLast) ?? damagedFile(name));
      };
      if (at >= sizeBytes) done(new Uint8Array(0));
      else if (start !== undefined) decrypt(start.subarray(at, at + bytesMax));
      else this.#inner.readAt(directory, name + ending, { at, bytesMax }, decrypt);
    };
    const { encryption, identities } = this.#options;
    if (this.#opened?.path === path) {
      read(this.#opened.decryptor);
      return;
    }
    if (identities.length === 0) {
      const advice =
        'Specify the identity file with --identity, or with --restore-identity for a server';
      this.#refuse(new Failure('EACCES', `The backup is encrypted. ${advice}`), done);
      return;
    }
    // The first piece is read together with the header, which saves a round trip for each file.
    const startBytes = headBytesMax + (number === 0 ? Math.min(bytesMax, sizeBytes) : 0);
    this.#inner.readAt(directory, name + ending, { at: 0, bytesMax: startBytes }, (start) => {
      if (start instanceof Failure) {
        done(start);
        return;
      }
      const decryptor = encryption.decrypt(identities, start.subarray(0, headBytesMax));
      if (decryptor instanceof Failure) {
        done(decryptor);
        return;
      }
      this.#opened = { path, decryptor };
      read(decryptor, number === 0 ? start : undefined);
    });
  }

  remove(directory: string, file: StoredFile, done: Done<undefined>): void {
    this.#inner.remove(
      directory,
      { ...file, name: file.name + (file.isEncrypted ? ending : '') },
      done,
    );
  }
}

/** Holds back the end of the plaintext, because the last piece is encrypted differently. */
function encrypting(encryptor: Encryptor, upload: Upload): Upload {
  let head = [encryptor.head];
  let rest: Uint8Array = new Uint8Array(0);
  const write = (pieces: readonly Uint8Array[], done: Done<undefined>): void => {
    upload.write(joinBytes([...head, ...pieces]), done);
    head = [];
  };
  return {
    write(bytes, done) {
      const text = joinBytes([rest, bytes]);
      const end = encryptedPieceBytes * Math.trunc((text.length - 1) / encryptedPieceBytes);
      rest = text.slice(end);
      write(end > 0 ? [encryptor.next(text.subarray(0, end), false)] : [], done);
    },
    end(failed, done) {
      if (failed !== undefined) upload.end(failed, done);
      else write([encryptor.next(rest, true)], (unwritten) => upload.end(unwritten, done));
    },
  };
}

function uploadTo(file: File): Upload {
  return {
    write: (bytes, done) => file.write(bytes, 0, bytes.length, done),
    end: (failed, done) => file.close((unclosed) => done(failed ?? unclosed)),
  };
}
