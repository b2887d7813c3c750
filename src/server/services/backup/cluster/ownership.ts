/**
 * How the backup of a shard in a cluster of Raft groups records which slots the shard owns; see
 * docs/formats/backup.md. The shard's data also has keys that it is importing or has given away, so
 * the record is part of the data: an aux field of each snapshot, and a PING at each later change.
 */

import { latin1 } from '../../../../common/base/bytes.ts';
import { lzfDecompress } from '../../../../common/base/lzf.ts';
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import { headerBytes, opcodes } from '../../../../database/persistence/rdb/types.ts';
import { parseJson } from '../../../../topologies/raft/json-checks.ts';
import {
  isOwnership,
  type Ownership,
  ownershipMark,
} from '../../../../topologies/shards/map/shard-map.ts';
import type { RestorePlan } from '../catalog.ts';
import { damagedFile } from '../file-faults.ts';
import type { ChangesFile, SnapshotFile } from '../names.ts';
import { ChangesScan } from '../segment.ts';
import type { BackupSource } from '../source.ts';
import { readFiles } from '../transfer/read-ahead.ts';

/** It is the second aux field of a snapshot. */
export const ownershipField = 'backup-shard';
/** Enough for one claim per slot. */
const recordBytesMax = 1024 * 1024;
const compressedString = 0xc3;

export interface OwnershipRecord extends Ownership {
  /** The Unix second in which it was written. */
  readonly second: number;
}

interface FileRecords {
  readonly records: readonly (OwnershipRecord & { readonly at: number })[];
  /** The second of the file's last change. */
  readonly lastSecond: number;
}

/** Finds the records in one directory. Each file is read only once. */
export class OwnershipReader {
  readonly #source: BackupSource;
  readonly #known = new Map<string, FileRecords>();

  constructor(source: BackupSource) {
    this.#source = source;
  }

  /** Finds the record that belongs to the plan's data. It has none if the group was no shard. */
  read(plan: RestorePlan, done: Done<OwnershipRecord | undefined>): void {
    const { changes, snapshot, stopAt, toSecond = Number.POSITIVE_INFINITY } = plan;
    const files = [snapshot, ...changes];
    const reader = readFiles(
      this.#source,
      changes.filter(({ name }) => !this.#known.has(name)),
    );
    let latest: OwnershipRecord | undefined;
    const next = (from: number): void => {
      for (let i = from; i < files.length; i++) {
        const known = this.#known.get(files[i].name);
        if (known === undefined) {
          this.#learn(files[i], reader, (failed) =>
            failed === undefined ? next(i) : done(failed),
          );
          return;
        }
        const end = (i === files.length - 1 ? stopAt : undefined) ?? Number.POSITIVE_INFINITY;
        latest =
          known.records.findLast(({ at, second }) => second <= toSecond && at < end) ?? latest;
        if (known.lastSecond > toSecond) break;
      }
      done(latest);
    };
    next(0);
  }

  #learn(
    file: SnapshotFile | ChangesFile,
    reader: ReturnType<typeof readFiles>,
    done: Done<undefined>,
  ): void {
    const { directory, store } = this.#source;
    const arrived: Done<Uint8Array> = (bytes) => {
      const found = bytes instanceof Failure ? bytes : this.#recordsIn(file, bytes);
      if (!(found instanceof Failure)) this.#known.set(file.name, found);
      done(found instanceof Failure ? found : undefined);
    };
    if (file.is === 'changes') reader.next(arrived);
    else store.readAt(directory, file.name, { at: 0, bytesMax: recordBytesMax }, arrived);
  }

  #recordsIn(file: SnapshotFile | ChangesFile, bytes: Uint8Array): FileRecords | Failure {
    const texts: { readonly text: string; readonly second: number; readonly at: number }[] = [];
    let lastSecond = 0;
    if (file.is === 'snapshot') {
      const text = ownershipIn(bytes);
      if (text !== undefined) texts.push({ text, second: Math.floor(file.atMs / 1000), at: -1 });
    } else {
      const fault = new ChangesScan(undefined, (command) => {
        lastSecond = command.second;
        const text = command.name === 'ping' ? command.argument(1) : '';
        if (!text.startsWith(ownershipMark)) return;
        texts.push({
          text: text.slice(ownershipMark.length),
          second: lastSecond,
          at: command.unitAt,
        });
      }).addFile(file, bytes);
      if (fault !== undefined) return fault;
    }
    const records: FileRecords['records'][number][] = [];
    for (const { at, second, text } of texts) {
      const ownership = parseJson(text, isOwnership);
      if (ownership === undefined) return damagedFile(file.name);
      // A group that once replicated from a shard has passed that shard's records on.
      if (this.#source.clusters?.includes(ownership.cluster))
        records.push({ ...ownership, at, second });
    }
    return { records, lastSecond };
  }
}

/** Returns the field's value from the start of a snapshot, which is empty if it is damaged. */
function ownershipIn(head: Uint8Array): string | undefined {
  let at = headerBytes;
  const length = (): number => {
    const first = head[at++];
    if (first < 0x40) return first;
    if (first < 0x80) return ((first & 0x3f) << 8) | head[at++];
    at += 4;
    return Math.min(
      head.subarray(at - 4, at).reduce((sum, byte) => 256 * sum + byte, 0),
      recordBytesMax,
    );
  };
  const text = (): string => {
    const isCompressed = head[at] === compressedString;
    if (isCompressed) at++;
    const storedBytes = length();
    const plain = new Uint8Array(isCompressed ? length() : 0);
    const start = at;
    at += storedBytes;
    if (!(at <= head.length)) return '';
    if (!isCompressed) return latin1(head, start, at);
    return lzfDecompress(head, start, at, plain, 0, plain.length)
      ? latin1(plain, 0, plain.length)
      : '';
  };
  for (let field = 0; field < 2 && head[at++] === opcodes.aux; field++) {
    const [name, value] = [text(), text()];
    if (name === ownershipField) return value;
  }
  return undefined;
}
