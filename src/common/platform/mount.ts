/**
 * Access to a file system that may stop responding, such as a backup directory on NFS. Paths are
 * absolute byte strings.
 *
 * (1) There are no synchronous calls. A call that never completes delays neither `Disk` nor the
 *     exit of the process.
 */
import type { Done } from './failure.ts';

export interface Mount {
  call<Name extends MountCall>(
    name: Name,
    request: MountRequest<Name>,
    listener: MountListener<MountResult<Name>>,
  ): void;
  /** While `isKept` is true, the resources that calls need are held ready. */
  keep?(isKept: boolean): void;
  /** Fails all calls in progress, and frees those resources until the next call. */
  reset?(done?: () => void): void;
}

export interface MountListener<Result> {
  readonly done: Done<Result>;
  /** Called from time to time while a long call advances. */
  readonly progressed: () => void;
}

interface Path {
  readonly path: string;
}

interface NewPath extends Path {
  /** The Unix permissions, before the umask. */
  readonly mode: number;
}

export interface FilePart extends Path {
  readonly at: number;
  readonly bytesMax: number;
}

/** Selects the names that sort between `after` and `before`. */
export interface NameRange {
  readonly after: string;
  readonly before?: string | undefined;
  /** Leaves out the names up to `until` that have one of these suffixes. */
  readonly except?: { readonly suffixes: readonly string[]; readonly until: string } | undefined;
}

interface MountCalls {
  directories(request: Path): readonly string[];
  /**
   * Lists the first `countMax` files of the range, in order. Each page is a JSON array of `{ name,
   * sizeBytes }`, so that the caller can decode one at a time. More files may follow `last`.
   */
  list(request: Path & { readonly range: NameRange; readonly countMax: number }): {
    readonly pages: readonly string[];
    readonly last: string | undefined;
    /** The number of names that were read, including those outside the range. */
    readonly visited: number;
  };
  read(request: FilePart): Uint8Array;
  /** Creates or truncates a file, which stays open until `close` or `remove`. */
  create(request: NewPath): undefined;
  /** Returns the number of bytes that were appended. */
  append(request: Path & { readonly data: Uint8Array | FilePart; readonly syncs: boolean }): number;
  /** Syncs and closes the file. */
  close(request: Path): undefined;
  /** `rename` and `mkdir` also sync the parent directory. */
  rename(request: Path & { readonly to: string }): undefined;
  mkdir(request: NewPath): undefined;
  remove(request: Path): undefined;
  /** Removes a directory, unless it is missing or has entries. */
  removeIfEmpty(request: Path): undefined;
  /**
   * Moves some of the files that sort before `before` and match the regular expression `pattern`
   * into subdirectories, which it creates. `directory` is the pattern's replacement, and gives the
   * relative path for a file. Returns true if there may be more such files.
   */
  distribute(
    request: NewPath & Readonly<Record<'before' | 'pattern' | 'directory', string>>,
  ): boolean;
}

export type MountCall = keyof MountCalls;
export type MountRequest<Name extends MountCall> = Parameters<MountCalls[Name]>[0];
export type MountResult<Name extends MountCall> = ReturnType<MountCalls[Name]>;

export function isInRange(name: string, { after, before, except }: NameRange): boolean {
  if (name <= after || (before !== undefined && name >= before)) return false;
  if (except === undefined || name > except.until) return true;
  return !except.suffixes.some((suffix) => name.endsWith(suffix));
}
