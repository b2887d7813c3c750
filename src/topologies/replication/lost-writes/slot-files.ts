/**
 * When this node loses slots to another node, the keys in those slots are saved to a file, as
 * commands. They are saved because the other node may have older data, or none.
 *
 *   few keys    slots that are lost one after another share a file
 *   many keys   streamed to a file of their own
 *
 * (1) The file is on disk when `save` returns, because the deletions then go to the AOF and the
 *     replicas.
 */
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { BaseCommands } from '../../../database/persistence/aof/base-commands.ts';
import { writeFully } from '../../../database/persistence/directory/publish.ts';
import { RdbFile, type RdbFilePlan } from '../../../database/persistence/rdb-file.ts';
import type { ReplicationHost } from '../host.ts';
import type { UnsavedFiles } from './unsaved-files.ts';

const keysAtOnceMax = 1000;
const textBytesMax = 16 * 1024 * 1024;
/** Slots lost within this interval share a file, as when an operator reassigns them one by one. */
const sharedMs = 10_000;
const sharedBytesMax = 64 * 1024 * 1024;
const format = { stampSeconds: 0 };

interface Shared {
  readonly name: string;
  readonly keys: number;
  readonly bytes: number;
  readonly atMs: number;
}

/** Receives the file name or the error. `isMore` is true if an earlier file was extended. */
export type Saved = (name: string, failed: string | undefined, isMore: boolean) => void;

export class SlotFiles {
  readonly #server: ReplicationHost;
  /** Keeps a file's contents in memory if the file cannot be written. */
  readonly #unsavedFiles: UnsavedFiles;
  /** Returns the name for a new file with this number of keys. */
  readonly #nameOf: (keys: number) => string;
  #latest: Shared | undefined;

  constructor(server: ReplicationHost, unsaved: UnsavedFiles, nameOf: (keys: number) => string) {
    this.#server = server;
    this.#unsavedFiles = unsaved;
    this.#nameOf = nameOf;
  }

  save(slots: readonly number[], keys: number, saved: Saved): void {
    const { engine } = this.#server;
    const databases = engine.keyspace.databases.flatMap((database) =>
      database.traversal.rootsOf(slots),
    );
    const text = keys > keysAtOnceMax ? undefined : this.#textOf(databases);
    if (text === undefined) this.#write(databases, keys, saved);
    else this.#share(text, keys, saved);
  }

  /** Returns the commands that recreate the keys, or undefined if they exceed `textBytesMax`. */
  #textOf(databases: RdbFilePlan['databases']): string | undefined {
    const pieces: string[] = [];
    let length = 0;
    const sink = {
      write(bytes: Uint8Array, start: number, end: number): void {
        length += end - start;
        if (length <= textBytesMax) pieces.push(latin1(bytes, start, end));
      },
    };
    const commands = new BaseCommands(this.#server.engine.keyspace.arena, sink, format);
    commands.begin(databases);
    while (length <= textBytesMax && !commands.step(1));
    return length <= textBytesMax ? pieces.join('') : undefined;
  }

  /** Appends to the file of recently lost slots, or creates a new file. */
  #share(text: string, keys: number, saved: Saved): void {
    const { directory, engine } = this.#server;
    const { nowMs } = engine.keyspace;
    const latest = this.#latest;
    const isRecent = latest !== undefined && Math.abs(nowMs - latest.atMs) <= sharedMs;
    const shares = isRecent && latest.bytes + text.length <= sharedBytesMax;
    const all = shares ? latest.keys + keys : keys;
    const name = this.#nameOf(all);
    const failed = shares
      ? (this.#append(latest.name, text) ??
        directory.disk.renameNow(directory.pathOf(latest.name), directory.pathOf(name)))
      : directory.keepText(name, text);
    if (failed === undefined) {
      const bytes = text.length + (shares ? latest.bytes : 0);
      this.#latest = { name, keys: all, bytes, atMs: nowMs };
      saved(name, undefined, shares);
      return;
    }
    this.#latest = undefined;
    const isInMemory = this.#unsavedFiles.hasRoomFor(text);
    const own = this.#nameOf(keys);
    if (isInMemory) this.#unsavedFiles.add(own, text);
    saved(own, isInMemory ? undefined : failed.message, false);
  }

  #append(name: string, text: string): Failure | undefined {
    const file = this.#server.platform.disk.openNow(this.#server.directory.pathOf(name), 'append');
    if (file instanceof Failure) return file;
    const failed = writeFully(file, latin1Bytes(text)) ?? file.syncNow();
    return file.closeNow() ?? failed;
  }

  #write(databases: RdbFilePlan['databases'], keys: number, saved: Saved): void {
    const { directory, engine } = this.#server;
    const name = this.#nameOf(keys);
    const temporary = directory.temporaryName('lostSlots');
    const file = { directory: directory.path, temporary, target: name, syncsOften: true };
    const rdb = new RdbFile(engine.keyspace.arena, directory.disk, { ...file, databases, format });
    while (!rdb.step(keysAtOnceMax));
    const path = directory.pathOf(temporary);
    const failed = rdb.error ?? directory.keep(path, directory.pathOf(name))?.message;
    if (failed !== undefined) directory.disk.unlinkNow(path);
    saved(name, failed, false);
  }
}
