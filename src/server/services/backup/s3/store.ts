/**
 * Stores backups in a bucket of S3 or a compatible service: `s3://BUCKET/PREFIX/SERVER/FILE`. Each
 * server that is backed up has its own SERVER directory.
 *
 * (1) Large files are uploaded in parts, one at a time, so only one part is in memory. `tidy`
 *     aborts the multipart uploads that a crash has left unfinished.
 * (2) A status code alone never counts as proof that a file is stored. The size of each snapshot is
 *     confirmed with a listing, which needs no permission to read objects and works for archived
 *     objects.
 * (3) A backup that was copied from a directory has its old change files in subdirectories.
 * (4) A write-once bucket refuses an upload that is repeated after its response was lost. Files
 *     never change, so a refused upload succeeds if an object has its name and size.
 */

import { latin1Bytes } from '../../../../common/base/bytes.ts';
import type { File } from '../../../../common/platform/disk.ts';
import { type Done, Failure, failure } from '../../../../common/platform/failure.ts';
import type { Platform } from '../../../../common/platform/platform.ts';
import { archivedName } from '../directory/archive.ts';
import type { BackupStore, Scan, StoredFile } from '../store.ts';
import { S3Client } from './client.ts';
import { element, elements, partBytesOf, Refusal, type Xml } from './responses.ts';
import { type ListingOrder, listPage, scanBucket } from './scan.ts';
import type { S3Directive } from './settings.ts';

interface Upload {
  readonly key: string;
  readonly id: string;
  readonly file: File;
  readonly sizeBytes: number;
  readonly partBytes: number;
  readonly tags: string[];
}

const noAnswerAtEnd = 'HTTP416';
/**
 * The maximum number of listings that are made to confirm an upload. With some providers, a new
 * object does not appear in listings immediately.
 */
const confirmTriesMax = 4;
const confirmDelayMs = 1000;

export class S3Store implements BackupStore {
  readonly #client: S3Client;
  readonly #platform: Platform;
  readonly #directive: S3Directive;
  /** The prefix of all object keys. It is either empty or ends with a slash. */
  readonly #prefix: string;
  /** The usual keys of the files that were listed for reading in a subdirectory; see (3). */
  readonly #archived = new Set<string>();
  readonly #order: ListingOrder = { is: 'unknown', names: 0 };

  /** `destination` is the part of the URL after `s3://`. */
  constructor(platform: Platform, directive: S3Directive, destination: string) {
    const [bucket, ...parts] = destination.split('/').filter((part) => part !== '');
    this.#platform = platform;
    this.#directive = directive;
    this.#client = new S3Client(platform, directive, bucket ?? '');
    this.#prefix = parts.map((part) => `${part}/`).join('');
  }

  directories(done: Done<readonly string[]>): void {
    const prefix = this.#prefix;
    this.#pages({ prefix, delimiter: '/' }, 'CommonPrefixes', (found) => {
      if (found instanceof Failure) done(found);
      else done(found.map((xml) => element(xml, 'Prefix').slice(prefix.length, -1)));
    });
  }

  get silentMs(): number {
    return this.#client.silence.ms;
  }

  get namesPerScan(): number | undefined {
    return this.#order.is === 'unsorted' ? this.#order.names : undefined;
  }

  scan(directory: string, scan: Scan, done: Done<undefined>): void {
    const nowMs = this.#platform.clock.nowMs();
    const prefix = this.#key(directory, '');
    const shown = (file: StoredFile): StoredFile[] => {
      const name = file.name.slice(file.name.lastIndexOf('/') + 1);
      if (name === file.name) return [file];
      if (!scan.isForReading || archivedName(name) !== file.name) return [];
      this.#archived.add(prefix + name);
      return [{ ...file, name }];
    };
    const visit: Scan['visit'] = (files, next) => scan.visit(files.flatMap(shown), next);
    // Until the store's order is known, a small directory is best read whole.
    const isOrdered = !scan.isAside || this.#order.is === 'sorted';
    const order = isOrdered ? this.#order : { is: 'unsorted' as const, names: 0 };
    scanBucket({ client: this.#client, order, prefix, nowMs }, { ...scan, visit }, done);
  }

  /** Collects the elements with this name from all pages of a listing. */
  #pages(query: Readonly<Record<string, string>>, name: string, done: Done<readonly Xml[]>): void {
    const found: Xml[] = [];
    const next = (pageQuery: typeof query): void =>
      listPage(this.#client, pageQuery, (page) => {
        if (page instanceof Failure) {
          done(page);
          return;
        }
        found.push(...elements(page.xml, name));
        if (page.following === undefined) done(found);
        else next(page.following);
      });
    next(query);
  }

  tidy(directory: string, isOwn: (name: string) => boolean, done: Done<undefined>): void {
    const prefix = this.#key(directory, '');
    const abortAll = (uploads: readonly Xml[]): void => {
      const [upload, ...rest] = uploads;
      if (upload === undefined) done(undefined);
      else this.#abort(element(upload, 'Key'), element(upload, 'UploadId'), () => abortAll(rest));
    };
    const result = 'ListMultipartUploadsResult';
    const list = (filter: { readonly prefix?: string }): void =>
      this.#client.send(
        { method: 'GET', key: '', query: { uploads: '', ...filter }, result },
        (answer) => {
          if (answer instanceof Failure) {
            done(answer);
            return;
          }
          const all = elements(answer.xml, 'Upload');
          const own = all.filter((upload) => element(upload, 'Key').startsWith(prefix));
          // MinIO treats the prefix as a complete key, so retry without a prefix.
          if (own.length === 0 && filter.prefix !== undefined) list({});
          else abortAll(own.filter((upload) => isOwn(element(upload, 'Key').slice(prefix.length))));
        },
      );
    list({ prefix });
  }

  #abort(key: string, uploadId: string, done: () => void): void {
    this.#client.send({ method: 'DELETE', key, query: { uploadId } }, done);
  }

  put(directory: string, name: string, body: Uint8Array, done: Done<undefined>): void {
    const key = this.#key(directory, name);
    this.#client.send({ method: 'PUT', key, headers: this.#headers(), body }, (answer) => {
      if (answer instanceof Failure)
        this.#failedToStore(answer, { key, sizeBytes: body.length }, done);
      // An ETag in the response confirms that S3 has stored a body that matches our digests.
      else if (answer.headers.etag !== undefined) done(undefined);
      else this.#confirm(key, body.length, done);
    });
  }

  /** See (4). */
  #failedToStore(
    failed: Failure,
    { key, sizeBytes }: Pick<Upload, 'key' | 'sizeBytes'>,
    done: Done<undefined>,
  ): void {
    if (!(failed instanceof Refusal) || failed.status >= 500) {
      done(failed);
      return;
    }
    this.#pages({ prefix: key }, 'Contents', (found) => {
      const isIt = (xml: Xml): boolean =>
        element(xml, 'Key') === key && element(xml, 'Size') === String(sizeBytes);
      done(!(found instanceof Failure) && found.some(isIt) ? undefined : failed);
    });
  }

  /** Checks that an uploaded object exists and has the right size. */
  #confirm(key: string, sizeBytes: number, done: Done<undefined>): void {
    const check = (tries: number): void =>
      this.#pages({ prefix: key }, 'Contents', (found) => {
        if (found instanceof Failure) {
          done(found);
          return;
        }
        const object = found.find((xml) => element(xml, 'Key') === key);
        const storedBytes = Number(element(object, 'Size'));
        const fail = (why: string): void =>
          done(new Failure('EIO', `S3 accepted the upload of ${key}, but ${why}`));
        if (object === undefined) {
          if (tries === confirmTriesMax) fail('the object does not exist');
          else this.#platform.clock.after(confirmDelayMs, () => check(tries + 1));
        } else if (storedBytes === sizeBytes) done(undefined);
        else {
          // Delete the damaged object, or a restore would choose it.
          const why = `stored ${storedBytes} of ${sizeBytes} bytes`;
          this.#client.send({ method: 'DELETE', key }, () => fail(why));
        }
      });
    check(1);
  }

  putFile(directory: string, name: string, path: string, done: Done<undefined>): void {
    const { disk } = this.#platform;
    const stat = disk.statNow(path);
    disk.open(path, 'read', (file) => {
      if (file instanceof Failure || stat instanceof Failure) {
        done(file instanceof Failure ? file : failure('EIO'));
        return;
      }
      const { sizeBytes } = stat;
      const partBytes = partBytesOf(sizeBytes);
      const key = this.#key(directory, name);
      const closed = (failed: Failure | undefined): void =>
        file.close(() => {
          // NoSuchUpload may mean that the upload was completed, but the response was lost and the
          // retry found no upload in progress. So check whether the object exists.
          if (failed === undefined || failed.code === 'NoSuchUpload')
            this.#confirm(key, sizeBytes, done);
          else this.#failedToStore(failed, { key, sizeBytes }, done);
        });
      if (sizeBytes > partBytes) {
        this.#begin({ key, file, sizeBytes, partBytes }, closed);
        return;
      }
      readWhole(file, 0, sizeBytes, (bytes) => {
        if (bytes instanceof Failure) closed(bytes);
        else this.put(directory, name, bytes, closed);
      });
    });
  }

  #begin(what: Omit<Upload, 'id' | 'tags'>, done: Done<undefined>): void {
    const { key } = what;
    const request = {
      method: 'POST',
      key,
      query: { uploads: '' },
      headers: this.#headers(),
      result: 'InitiateMultipartUploadResult',
    } as const;
    this.#client.send(request, (answer) => {
      if (answer instanceof Failure) {
        done(answer);
        return;
      }
      const upload: Upload = { ...what, id: element(answer.xml, 'UploadId'), tags: [] };
      this.#nextPart(upload, (failed) => {
        if (failed === undefined) done(undefined);
        else this.#abort(key, upload.id, () => done(failed));
      });
    });
  }

  #nextPart(upload: Upload, done: Done<undefined>): void {
    const { file, id, key, partBytes, sizeBytes, tags } = upload;
    const at = tags.length * partBytes;
    if (at >= sizeBytes) {
      this.#complete(upload, done);
      return;
    }
    readWhole(file, at, Math.min(partBytes, sizeBytes - at), (body) => {
      if (body instanceof Failure) {
        done(body);
        return;
      }
      const query = { partNumber: String(tags.length + 1), uploadId: id };
      this.#client.send({ method: 'PUT', key, query, body }, (answer) => {
        if (answer instanceof Failure) {
          done(answer);
          return;
        }
        tags.push(answer.headers.etag ?? '');
        this.#nextPart(upload, done);
      });
    });
  }

  #complete({ id, key, tags }: Upload, done: Done<undefined>): void {
    const parts = tags.map(
      (tag, i) => `<Part><PartNumber>${i + 1}</PartNumber><ETag>${tag}</ETag></Part>`,
    );
    const body = latin1Bytes(
      `<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`,
    );
    const query = { uploadId: id };
    const result = 'CompleteMultipartUploadResult';
    this.#client.send({ method: 'POST', key, query, body, result }, (answer) =>
      done(answer instanceof Failure ? answer : undefined),
    );
  }

  /** Returns the storage class and encryption headers for new objects. */
  #headers(): Readonly<Record<string, string>> {
    const [encryption, storageClass] = [
      this.#directive('encryption'),
      this.#directive('storage-class'),
    ];
    const headers: Record<string, string> = {};
    if (storageClass !== '') headers['x-amz-storage-class'] = storageClass;
    const [, kind = encryption, key = ''] =
      /^(aws:kms(?::dsse)?)(?::(.*))?$/.exec(encryption) ?? [];
    if (kind !== '') headers['x-amz-server-side-encryption'] = kind;
    if (key !== '') headers['x-amz-server-side-encryption-aws-kms-key-id'] = key;
    return headers;
  }

  readAt(
    directory: string,
    name: string,
    { at, bytesMax }: { readonly at: number; readonly bytesMax: number },
    done: Done<Uint8Array>,
  ): void {
    const headers = { range: `bytes=${at}-${at + bytesMax - 1}` };
    const moved = this.#archived.has(this.#key(directory, name)) ? archivedName(name) : undefined;
    const key = this.#key(directory, moved ?? name);
    this.#client.send({ method: 'GET', key, headers }, (answer) => {
      if (!(answer instanceof Failure)) {
        // Status 200 means that the server ignored the range.
        const isWhole = answer.status === 200 && answer.headers['content-range'] === undefined;
        done(isWhole ? answer.body.subarray(at, at + bytesMax) : answer.body);
      } else if (answer.code === 'InvalidRange' || answer.code === noAnswerAtEnd) {
        done(new Uint8Array(0));
      } else done(answer);
    });
  }

  remove(directory: string, { name }: StoredFile, done: Done<undefined>): void {
    this.#client.send({ method: 'DELETE', key: this.#key(directory, name) }, (answer) => {
      // Unlike Amazon, Google refuses to delete an object that is already gone.
      const isGone =
        answer instanceof Refusal && answer.status === 404 && answer.code !== 'NoSuchBucket';
      done(answer instanceof Failure && !isGone ? answer : undefined);
    });
  }

  #key(directory: string, name: string): string {
    return `${this.#prefix}${directory}/${name}`;
  }
}

function readWhole(file: File, at: number, length: number, done: Done<Uint8Array>): void {
  const bytes = new Uint8Array(length);
  file.readAt(at, bytes, 0, length, (count) => {
    if (count instanceof Failure) done(count);
    else done(count === length ? bytes : failure('EIO'));
  });
}
