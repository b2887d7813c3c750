/**
 * The disk as the writers of necessary files see it. A synchronous call that runs out of space asks
 * for room and is repeated, so the writer sees a full disk only if no optional file is left.
 */
import type { Disk, File } from '../../platform/disk.ts';
import { Failure } from '../../platform/failure.ts';
import { isOutOfSpace } from './publish.ts';

/** `makeRoom` frees some space on the volume of `path`, or returns false. */
export function withPriority(disk: Disk, makeRoom: (path: string) => boolean): Disk {
  const insist = <Result>(path: string, call: () => Result): Result => {
    for (;;) {
      const result = call();
      if (!isOutOfSpace(result) || !makeRoom(path)) return result;
    }
  };
  const writer = (file: File, path: string): File =>
    overriding(file, {
      writeNow(bytes, start, end) {
        for (let at = start; ; ) {
          const count = file.writeNow(bytes, at, end);
          const hasFailed = count instanceof Failure;
          if (!hasFailed) at += count;
          // A short write means a full disk too.
          const isFull = hasFailed ? isOutOfSpace(count) : at < end;
          if (!isFull || !makeRoom(path)) return at > start ? at - start : count;
        }
      },
    });
  return overriding(disk, {
    openNow(path, how) {
      if (how === 'read') return disk.openNow(path, how);
      const file = insist(path, () => disk.openNow(path, how));
      return file instanceof Failure ? file : writer(file, path);
    },
    mkdirNow: (path, mode) => insist(path, () => disk.mkdirNow(path, mode)),
    renameNow: (from, to) => insist(to, () => disk.renameNow(from, to)),
    replaceTextNow: (path, text) => insist(path, () => disk.replaceTextNow(path, text)),
  });
}

/** Returns an object that has `methods`, and passes all other calls to `target`. */
function overriding<Target extends object>(target: Target, methods: Partial<Target>): Target {
  const get = (_: object, name: string | symbol): unknown => {
    const member: unknown = Reflect.get(target, name);
    return typeof member === 'function' ? member.bind(target) : member;
  };
  return Object.setPrototypeOf(methods, new Proxy({}, { get }));
}
