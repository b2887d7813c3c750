/**
 * The disk as the writers of necessary files see it. A synchronous call that runs out of space asks
 * for room and is repeated, so the writer sees a full disk only if no optional file is left.
 */
import type { Disk, File } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { isOutOfSpace } from './publish.ts';

/** Frees some space on the volume of `path`, or returns false. */
type MakeRoom = (path: string) => boolean;

/** The optional methods of `Disk` are left out. */
export function withPriority(disk: Disk, makeRoom: MakeRoom): Disk {
  const insist = <Result>(path: string, call: () => Result): Result => {
    for (;;) {
      const result = call();
      if (!isOutOfSpace(result) || !makeRoom(path)) return result;
    }
  };
  return {
    openNow(path, how) {
      if (how === 'read') return disk.openNow(path, how);
      const file = insist(path, () => disk.openNow(path, how));
      return file instanceof Failure ? file : priorityFile(file, path, makeRoom);
    },
    mkdirNow: (path, mode) => insist(path, () => disk.mkdirNow(path, mode)),
    renameNow: (from, to) => insist(to, () => disk.renameNow(from, to)),
    replaceTextNow: (path, text) => insist(path, () => disk.replaceTextNow(path, text)),

    open: (path, how, done, mode) => disk.open(path, how, done, mode),
    readAll: (path, done) => disk.readAll(path, done),
    readAllNow: (path) => disk.readAllNow(path),
    rename: (from, to, done) => disk.rename(from, to, done),
    linkNow: (from, to) => disk.linkNow(from, to),
    unlink: (path, done) => disk.unlink(path, done),
    unlinkNow: (path) => disk.unlinkNow(path),
    mkdir: (path, done, mode) => disk.mkdir(path, done, mode),
    rmdir: (path, done) => disk.rmdir(path, done),
    syncDirectory: (path, done) => disk.syncDirectory(path, done),
    syncDirectoryNow: (path) => disk.syncDirectoryNow(path),
    stat: (path, done) => disk.stat(path, done),
    statNow: (path) => disk.statNow(path),
    readDirectory: (path, done) => disk.readDirectory(path, done),
    readDirectoryNow: (path) => disk.readDirectoryNow(path),
    loadTextNow: (path) => disk.loadTextNow(path),
  };
}

function priorityFile(file: File, path: string, makeRoom: MakeRoom): File {
  return {
    writeNow(bytes, start, end) {
      for (let at = start; ;) {
        const count = file.writeNow(bytes, at, end);
        const hasFailed = count instanceof Failure;
        if (!hasFailed) at += count;
        // A short write means a full disk too.
        const isFull = hasFailed ? isOutOfSpace(count) : at < end;
        if (!isFull || !makeRoom(path)) return at > start ? at - start : count;
      }
    },

    write: (bytes, start, end, done) => file.write(bytes, start, end, done),
    readAt: (position, bytes, start, end, done) => file.readAt(position, bytes, start, end, done),
    readAtNow: (position, bytes, start, end) => file.readAtNow(position, bytes, start, end),
    sync: (done) => file.sync(done),
    syncNow: () => file.syncNow(),
    datasync: (done) => file.datasync(done),
    datasyncNow: () => file.datasyncNow(),
    truncate: (sizeBytes, done) => file.truncate(sizeBytes, done),
    truncateNow: (sizeBytes) => file.truncateNow(sizeBytes),
    close: (done) => file.close(done),
    closeNow: () => file.closeNow(),
  };
}
