/**
 * Linux system calls through `node:ffi`. A wrong memory address would crash the process, so
 * addresses are handled only in this file and in the code for batched I/O (`batch.ts` and its
 * implementations). All other code passes arrays and ranges, which are bounds-checked.
 *
 * (1) The kernel uses the caller's memory only during a call, never after the call has returned.
 * (2) A failed call returns a negative error number, as in libuv.
 */
import { constants } from 'node:os';
import { assert } from '../../../common/base/assert.ts';
import type { Host } from '../../../common/platform/host.ts';
import { hugePageBytes } from '../../../storage/memory/huge-pages.ts';
import type { HandleAddress } from '../network/socket-internals.ts';

/** The part of `node:ffi` that is used. */
interface Ffi {
  dlopen<Functions = Libc>(path: null, signatures: object): { functions: Functions };
  getRawPointer(bytes: Uint8Array): bigint;
  toArrayBuffer(address: bigint, length: number, isCopy: boolean): ArrayBuffer;
}

type Pointer = bigint | ArrayBufferView;
type Call<Arguments extends unknown[], Result = number> = (...args: Arguments) => Result;

interface Libc {
  __errno_location: Call<[], bigint>;
  accept4: Call<[number, Pointer, Pointer, number]>;
  close: Call<[number]>;
  epoll_create1: Call<[number]>;
  epoll_ctl: Call<[number, number, number, Pointer]>;
  epoll_wait: Call<[number, bigint, number, number]>;
  fcntl: Call<[number, number, bigint]>;
  getsockname: Call<[number, Pointer, Pointer]>;
  inet_ntop: Call<[number, Pointer, Pointer, number], bigint>;
  mmap: Call<[bigint, bigint, number, number, number, bigint], bigint>;
  read: Call<[number, bigint, bigint]>;
  setsockopt: Call<[number, number, number, Pointer, number]>;
  socketpair: Call<[number, number, number, Pointer]>;
  syscall: Call<[bigint, bigint, bigint, bigint, bigint, bigint]>;
  write: Call<[number, bigint, bigint]>;
}

/**
 * Each signature lists the result type, then the argument types. `read` and `write` can be declared
 * as returning int32, because their results never exceed 31 bits. The calls of every request take
 * their addresses as uint64, which Node validates in fewer steps than a pointer.
 */
const signatures: Readonly<Record<keyof Libc, string>> = {
  __errno_location: 'pointer',
  accept4: 'int32 int32 pointer pointer int32',
  close: 'int32 int32',
  epoll_create1: 'int32 int32',
  epoll_ctl: 'int32 int32 int32 int32 pointer',
  epoll_wait: 'int32 int32 uint64 int32 int32',
  fcntl: 'int32 int32 int32 int64',
  getsockname: 'int32 int32 pointer pointer',
  inet_ntop: 'pointer int32 pointer pointer uint32',
  mmap: 'int64 pointer uint64 int32 int32 int32 int64',
  read: 'int32 int32 uint64 uint64',
  setsockopt: 'int32 int32 int32 int32 pointer uint32',
  socketpair: 'int32 int32 int32 int32 pointer',
  syscall: 'int32 int64 uint64 uint64 uint64 uint64 uint64',
  write: 'int32 int32 uint64 uint64',
};

export const wouldBlock = -constants.errno.EAGAIN;
export const interrupted = -constants.errno.EINTR;

const closeOnExec = 0x80000;
const nonBlocking = 0x800;
const duplicateCloseOnExec = 1030;
const unixFamily = 1;
const ipv4Family = 2;
const streamType = 1;
const eventsMax = 1024;
/** `struct epoll_event` is packed on x64 and padded on arm64. */
const eventWords = process.arch === 'x64' ? 3 : 4;
const eventDataWord = eventWords - 2;
const addressBytes = 128;
/** Copying this much to a known address is cheaper than having Node look up an array's address. */
const copiedBytesMax = 4096;
const transferBytesMax = 0x7fff_f000;

/** Returns undefined if this runtime or system has no usable FFI, or does not permit its use. */
export function findSystem(): System | undefined {
  return withFfi((ffi) => new System(ffi));
}

/**
 * Returns the free memory of the C heap to the kernel, if FFI and glibc are available. Compiling
 * the main script without a code cache leaves 50 MB of free memory in that heap, which glibc would
 * otherwise keep.
 */
export function trimCHeap(): void {
  if (mallocTrim === undefined) mallocTrim = withFfi(findMallocTrim) ?? null;
  mallocTrim?.(0n);
}

/** Applies advice to the whole pages in `bytes`. Returns true on success. */
type Advise = (bytes: Uint8Array, advice: number, pageBytes?: number) => boolean;

const advices = { discard: 4, hugePages: 14, smallPages: 15 };
/** These are looked up on first use, and are null if they are unavailable. */
let mallocTrim: Call<[bigint]> | null | undefined;
let madvise: Advise | null | undefined;

function findMallocTrim(ffi: Ffi): Call<[bigint]> {
  const signature = { malloc_trim: { return: 'int32', arguments: ['uint64'] } };
  return ffi.dlopen<{ malloc_trim: Call<[bigint]> }>(null, signature).functions.malloc_trim;
}

/**
 * Asks for transparent huge pages in `memory[0, length)`, if FFI is available. The advice covers
 * only the huge pages that lie entirely within that range, and does not change their contents.
 */
export function adviseHugePages(memory: SharedArrayBuffer, length: number): void {
  advise(new Uint8Array(memory, 0, length), advices.hugePages, hugePageBytes);
}

export const discardPages: NonNullable<Host['discardPages']> = (memory, ranges) => {
  // The kernel would otherwise fill the gaps again, to form huge pages.
  advise(new Uint8Array(memory), advices.smallPages);
  return ranges.every(([start, end]) =>
    advise(new Uint8Array(memory, start, end - start), advices.discard),
  );
};

export function canAdvise(): boolean {
  if (madvise === undefined) madvise = withFfi(findMadvise) ?? null;
  return madvise !== null;
}

const advise: Advise = (bytes, advice, pageBytes) =>
  canAdvise() && madvise?.(bytes, advice, pageBytes) === true;

function findMadvise(ffi: Ffi): Advise {
  type Functions = { madvise: Call<[bigint, bigint, number]>; getpagesize: Call<[]> };
  const { functions } = ffi.dlopen<Functions>(null, {
    madvise: { return: 'int32', arguments: ['pointer', 'uint64', 'int32'] },
    getpagesize: { return: 'int32', arguments: [] },
  });
  return (bytes, advice, pageBytes = functions.getpagesize()) => {
    const mask = BigInt(pageBytes - 1);
    const address = ffi.getRawPointer(bytes);
    const start = (address + mask) & ~mask;
    const end = (address + BigInt(bytes.length)) & ~mask;
    return start >= end || functions.madvise(start, end - start, advice) === 0;
  };
}

/** libuv's interface for running its loop inside another one. */
export interface EventLoop {
  /** Its epoll set. */
  readonly fd: number;
  readClock(): void;
  /** How long libuv would wait, as of its last reading of the clock. -1 is without limit. */
  timeoutMs(): number;
}

function findMainLoop(ffi: Ffi): EventLoop {
  type OfLoop = 'uv_backend_fd' | 'uv_backend_timeout' | 'uv_update_time';
  type Functions = Record<OfLoop, Call<[bigint]>> & { uv_default_loop: Call<[], bigint> };
  const { functions } = ffi.dlopen<Functions>(null, {
    uv_default_loop: { return: 'pointer', arguments: [] },
    uv_backend_fd: { return: 'int32', arguments: ['pointer'] },
    uv_backend_timeout: { return: 'int32', arguments: ['uint64'] },
    uv_update_time: { return: 'void', arguments: ['pointer'] },
  });
  const loop = functions.uv_default_loop();
  const { uv_backend_timeout: timeoutOf, uv_update_time: updateTime } = functions;
  return {
    fd: functions.uv_backend_fd(loop),
    readClock: () => void updateTime(loop),
    timeoutMs: () => timeoutOf(loop),
  };
}

function withFfi<T>(use: (ffi: Ffi) => T): T | undefined {
  if (process.platform !== 'linux' || !['x64', 'arm64'].includes(process.arch)) return undefined;
  const { emitWarning } = process;
  // Suppress Node's warning that `node:ffi` is experimental, since an operator cannot act on it.
  process.emitWarning = () => {};
  try {
    const ffi = process.getBuiltinModule('node:ffi') as Ffi | undefined;
    return ffi === undefined ? undefined : use(ffi);
  } catch {
    return undefined;
  } finally {
    process.emitWarning = emitWarning;
  }
}

/**
 * An array with its address. The address is cached because looking it up on each call costs 100 ns.
 */
export interface Pinned {
  readonly bytes: Uint8Array;
  readonly words: Int32Array;
  readonly address: bigint;
}

export class System {
  readonly #ffi: Ffi;
  readonly #libc: Libc;
  /** The `errno` of this thread. */
  readonly #errno: Int32Array;
  readonly #events: Pinned;
  /** Scratch space for an epoll event, an option's value, or the length of `#address`. */
  readonly #argument: Pinned;
  readonly #address: Pinned;
  readonly #output: Pinned;

  constructor(ffi: Ffi) {
    const definitions = Object.entries(signatures).map(([name, text]) => {
      const [result, ...types] = text.split(' ');
      return [name, { return: result, arguments: types }];
    });
    this.#ffi = ffi;
    // Node's object is a dictionary, whose properties V8 looks up on every call.
    this.#libc = { ...ffi.dlopen(null, Object.fromEntries(definitions)).functions };
    this.#errno = new Int32Array(ffi.toArrayBuffer(this.#libc.__errno_location(), 4, false));
    this.#events = this.pin(new Uint8Array(4 * eventWords * eventsMax));
    this.#argument = this.pin(new Uint8Array(4 * eventWords));
    this.#address = this.pin(new Uint8Array(addressBytes));
    this.#output = this.pin(new Uint8Array(copiedBytesMax));
  }

  /** Looks up the array's address, which stays valid while the returned object is referenced. */
  pin(bytes: Uint8Array): Pinned {
    // A small array lives on V8's heap, where it can move. Reading `buffer` gives it a fixed
    // address.
    const words = new Int32Array(bytes.buffer, bytes.byteOffset, bytes.length >>> 2);
    return { bytes, words, address: this.#ffi.getRawPointer(bytes) };
  }

  #checked(result: number): number {
    return result >= 0 ? result : -this.#errno[0] || wouldBlock;
  }

  // Descriptors.

  close(fd: number): void {
    this.#libc.close(fd);
  }

  duplicate(fd: number): number {
    return this.#checked(this.#libc.fcntl(fd, duplicateCloseOnExec, 0n));
  }

  /**
   * Reads from `fd`, storing the data in `into.bytes[start, end)`. Returns the number of bytes, or
   * 0 at the end of the input.
   */
  read(fd: number, into: Pinned, start: number, end: number): number {
    assert(start >= 0 && start < end && end <= into.bytes.length, 'system: a read fits its array');
    const address = start === 0 ? into.address : into.address + BigInt(start);
    const length = countOf(end - start);
    const result = this.#checked(this.#libc.read(fd, address, length));
    if (result >= 0 || result === wouldBlock) return result;
    return confirmed(result, this.#checked(this.#libc.read(fd, address, length)));
  }

  /** Returns the number of bytes written. Node ignores SIGPIPE, so EPIPE is a plain error. */
  write(fd: number, bytes: Uint8Array): number {
    const length = countOf(bytes.length);
    const isShort = bytes.length <= copiedBytesMax;
    if (isShort) this.#output.bytes.set(bytes);
    const from = isShort ? this.#output.address : this.#ffi.getRawPointer(bytes);
    const result = this.#checked(this.#libc.write(fd, from, length));
    if (result >= 0 || result === wouldBlock) return result;
    return confirmed(result, this.#checked(this.#libc.write(fd, from, length)));
  }

  // Sockets.

  /** Returns two connected sockets, or undefined. */
  socketPair(): readonly [number, number] | undefined {
    const { address, words } = this.#argument;
    const type = streamType | nonBlocking | closeOnExec;
    return this.#libc.socketpair(unixFamily, type, 0, address) < 0
      ? undefined
      : [words[0], words[1]];
  }

  /** Accepts a TCP connection. Returns its descriptor, and stores the peer's address. */
  accept(fd: number, peer: HandleAddress): number {
    const length = this.#argument;
    length.words[0] = addressBytes;
    const flags = nonBlocking | closeOnExec;
    const { address } = this.#address;
    const result = this.#checked(this.#libc.accept4(fd, address, length.address, flags));
    if (result >= 0) this.#readAddress(peer);
    return result;
  }

  /** Stores the local address of a TCP socket. */
  localAddress(fd: number, into: HandleAddress): number {
    const length = this.#argument;
    length.words[0] = addressBytes;
    const result = this.#checked(this.#libc.getsockname(fd, this.#address.address, length.address));
    if (result >= 0) this.#readAddress(into);
    return result;
  }

  #readAddress(into: HandleAddress): void {
    const { address, bytes } = this.#address;
    into.port = (bytes[2] << 8) | bytes[3];
    if (bytes[0] === ipv4Family) {
      into.address = `${bytes[4]}.${bytes[5]}.${bytes[6]}.${bytes[7]}`;
      return;
    }
    const text = Buffer.alloc(addressBytes);
    this.#libc.inet_ntop(bytes[0], address + 8n, text, text.length);
    into.address = text.toString('latin1', 0, text.indexOf(0));
  }

  setOption(fd: number, [level, name]: readonly [number, number], value: number): number {
    const { address, words } = this.#argument;
    words[0] = value;
    return this.#checked(this.#libc.setsockopt(fd, level, name, address, 4));
  }

  // epoll.

  createPoll(): number {
    return this.#checked(this.#libc.epoll_create1(closeOnExec));
  }

  /** Calls `epoll_ctl`. Stores `fd` as the event's user data, which `descriptorAt` returns. */
  control(poll: number, operation: number, fd: number, events: number): number {
    const { address, words } = this.#argument;
    words[0] = events;
    words[eventDataWord] = fd;
    return this.#checked(this.#libc.epoll_ctl(poll, operation, fd, address));
  }

  /** Fetches the ready events and returns their number. A `waitMs` of -1 sets no limit. */
  poll(poll: number, waitMs: number): number {
    return Math.max(0, this.#libc.epoll_wait(poll, this.#events.address, eventsMax, waitMs));
  }

  eventsAt(i: number): number {
    return this.#events.words[i * eventWords];
  }

  descriptorAt(i: number): number {
    return this.#events.words[i * eventWords + eventDataWord];
  }

  /** Returns the main thread's event loop, or undefined if Node does not export libuv. */
  mainLoop(): EventLoop | undefined {
    return withFfi(findMainLoop);
  }

  // System calls for batched I/O (io_uring and aio), for which the C library has no wrappers.

  /**
   * Makes a system call with four arguments, which are not validated. A fifth is passed as null.
   */
  call(number: bigint, a: bigint, b: bigint, c: bigint, d: bigint): number {
    return this.#checked(this.#libc.syscall(number, a, b, c, d, 0n));
  }

  /** Maps a part of an io_uring instance into memory, for the life of the process. */
  mapRing(fd: number, offset: bigint, length: number): Int32Array | undefined {
    const readWrite = 3;
    const shared = 1;
    const address = this.#libc.mmap(0n, BigInt(length), readWrite, shared, fd, offset);
    if (address === -1n) return undefined;
    return new Int32Array(this.#ffi.toArrayBuffer(address, length, false));
  }
}

/**
 * Converts a count for a call, up to the most that one call transfers. V8 converts a 32-bit integer
 * without calling its runtime.
 */
export function countOf(count: number): bigint {
  return BigInt(Math.min(count, transferBytesMax) | 0);
}

/**
 * Chooses the result of a failed read or write that was retried. V8 can overwrite `errno` before we
 * read it, for example in a garbage collection. The first attempt's `error` therefore counts only
 * if the retry's result, `again`, confirms that the socket is broken.
 */
function confirmed(error: number, again: number): number {
  return again > 0 || again === wouldBlock ? again : error;
}
