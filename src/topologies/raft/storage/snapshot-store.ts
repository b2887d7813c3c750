/**
 * A member's latest snapshot: an ordinary RDB file, and the file `snapshot`, which names it and
 * says where in the log it belongs.
 *
 * (1) Replacing `snapshot` is the one step that makes a new snapshot count. RDB files that it does
 *     not name are deleted.
 * (2) A snapshot holds only committed entries.
 */

import { Crc64 } from '../../../common/base/crc64.ts';
import type { Disk, File } from '../../../common/platform/disk.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import { moveDamaged } from '../../../database/persistence/directory/damaged-files.ts';
import { publish } from '../../../database/persistence/directory/publish.ts';
import type { LogBase, TermStart } from '../core/protocol.ts';
import { FieldReader, FieldWriter, Malformed, unlessMalformed } from './fields.ts';
import {
  readMembership,
  readSettings,
  type SettingChange,
  writeMembership,
  writeSettings,
} from './record.ts';

const checksumBytes = 8;
const namePattern = /^snapshot-\d+-[0-9a-f]+\.rdb$/;

export interface SnapshotInfo extends LogBase {
  /** The database that the replication stream had selected. */
  readonly database: number;
  readonly settings: readonly SettingChange[];
}

export interface Snapshot extends SnapshotInfo {
  /** The name of the RDB file. */
  readonly name: string;
  readonly bytes: number;
}

export class SnapshotStore {
  current: Snapshot | undefined;
  readonly directory: string;
  readonly #disk: Disk;
  /** Snapshots are published one at a time. */
  readonly #waiting: (() => void)[] = [];

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.directory = directory;
  }

  /** Returns a name for a new RDB file. `token` is a random hexadecimal text. */
  static nameFor(index: number, token: string): string {
    return `snapshot-${index}-${token.slice(0, 8)}.rdb`;
  }

  pathOf(name: string): string {
    return `${this.directory}/${name}`;
  }

  /** Reads the current snapshot's description at start-up. Deletes nothing if it is corrupt. */
  open(): Failure | 'corrupt' | undefined {
    const path = this.pathOf('snapshot');
    const bytes = this.#disk.readAllNow(path);
    if (bytes instanceof Failure && bytes.code !== 'ENOENT') return bytes;
    if (!(bytes instanceof Failure)) {
      this.current = decodeSnapshot(bytes);
      if (this.current === undefined) return 'corrupt';
    }
    const names = this.#disk.readDirectoryNow(this.directory);
    if (names instanceof Failure) return names;
    for (const name of names) {
      const isOrphan = namePattern.test(name) && name !== this.current?.name;
      if (isOrphan) this.#disk.unlinkNow(this.pathOf(name));
    }
    return undefined;
  }

  /** Renames the files of a snapshot whose description is corrupt. They may be the only copy. */
  setAside(): Failure | undefined {
    const names = this.#disk.readDirectoryNow(this.directory);
    if (names instanceof Failure) return names;
    for (const name of [...names.filter((one) => namePattern.test(one)), 'snapshot']) {
      const failed = moveDamaged(this.#disk, this.pathOf(name));
      if (failed !== undefined) return failed;
    }
    return undefined;
  }

  discard(name: string): void {
    this.#disk.unlink(this.pathOf(name), () => {});
  }

  /**
   * Makes a snapshot whose RDB file is fsynced the current one. The result is false if a later
   * snapshot has become current meanwhile.
   */
  publish(snapshot: Snapshot, done: Done<boolean>): void {
    const finish = (result: boolean | Failure): void => {
      const obsolete = result === true ? this.current : snapshot;
      if (result === true) this.current = snapshot;
      // After a failure, the disk may have either description, so both RDB files are kept.
      if (obsolete !== undefined && !(result instanceof Failure)) this.discard(obsolete.name);
      done(result);
      this.#waiting.shift();
      this.#waiting[0]?.();
    };
    this.#waiting.push(() => {
      if (snapshot.index < (this.current?.index ?? 0)) this.#disk.stat('.', () => finish(false));
      else this.#replace(snapshot, (failed) => finish(failed ?? true));
    });
    if (this.#waiting.length === 1) this.#waiting[0]();
  }

  /** All steps are asynchronous, because an fsync on a busy disk would delay heartbeats. */
  #replace(snapshot: Snapshot, done: Done<undefined>): void {
    const disk = this.#disk;
    const temporary = this.pathOf('snapshot.new');
    const bytes = encodeSnapshot(snapshot);
    const rename = (): void => {
      inOrder(
        [
          (next) => disk.syncDirectory(this.directory, next),
          (next) => publish(disk, { from: temporary, to: this.pathOf('snapshot') }, next),
        ],
        (failed) => {
          if (failed !== undefined) this.#abandon(snapshot, temporary);
          done(failed);
        },
      );
    };
    const write = (file: File): void => {
      inOrder(
        [(next) => file.write(bytes, 0, bytes.length, next), (next) => file.sync(next)],
        (failed) => {
          file.closeNow();
          if (failed === undefined) rename();
          else fail(failed);
        },
      );
    };
    const fail = (failed: Failure): void => {
      this.discard(snapshot.name);
      done(failed);
    };
    disk.open(temporary, 'write', (file) => (file instanceof Failure ? fail(file) : write(file)));
  }

  /** Deletes the RDB file if its description certainly did not replace the current one. */
  #abandon({ name }: Snapshot, temporary: string): void {
    if (!(this.#disk.statNow(temporary) instanceof Failure)) this.discard(name);
  }
}

function inOrder(steps: readonly ((done: Done<undefined>) => void)[], done: Done<undefined>): void {
  if (steps.length === 0) done(undefined);
  else steps[0]((failed) => (failed === undefined ? inOrder(steps.slice(1), done) : done(failed)));
}

export function encodeSnapshot(snapshot: Snapshot): Uint8Array {
  const writer = new FieldWriter();
  const { bytes, database, index, offset, term } = snapshot;
  for (const number of [index, term, offset, database, bytes]) writer.number(number);
  writer.text(snapshot.name);
  writeMembership(writer, snapshot.membership);
  writeSettings(writer, snapshot.settings);
  if (snapshot.terms !== undefined) writeTerms(writer, snapshot.terms);
  const end = writer.length;
  writer.number(0);
  const checksum = new Crc64();
  checksum.update(writer.bytes, 0, end);
  checksum.write(writer.bytes, end);
  return writer.bytes.slice(0, writer.length);
}

/** Returns undefined if the bytes are damaged. */
export function decodeSnapshot(encoded: Uint8Array): Snapshot | undefined {
  const end = encoded.length - checksumBytes;
  const checksum = new Crc64();
  checksum.update(encoded, 0, Math.max(0, end));
  if (end <= 0 || !checksum.matches(encoded, end)) return undefined;
  const reader = new FieldReader(encoded, 0, end);
  return unlessMalformed(() => {
    const [index, term, offset, database, bytes] = Array.from({ length: 5 }, () => reader.number());
    const name = reader.text();
    const membership = readMembership(reader);
    const settings = readSettings(reader);
    const terms = reader.isDone ? undefined : readTerms(reader, { index, term });
    if (!namePattern.test(name)) return undefined;
    return { index, term, offset, database, bytes, name, membership, settings, terms };
  });
}

function writeTerms(writer: FieldWriter, terms: readonly TermStart[]): void {
  writer.count(terms.length);
  for (const { index, term } of terms) {
    writer.number(index);
    writer.number(term);
  }
}

/** The terms must lead up to `last`, the snapshot's last entry. */
function readTerms(reader: FieldReader, last: TermStart): TermStart[] {
  const terms: TermStart[] = [];
  let previous = { index: -1, term: -1 };
  for (let count = reader.count(); count > 0; count--) {
    const start = { index: reader.number(), term: reader.number() };
    if (start.index <= previous.index || start.term <= previous.term) break;
    terms.push(start);
    previous = start;
  }
  if (previous.term === last.term && previous.index <= last.index) return terms;
  throw new Malformed('the terms are out of order');
}
