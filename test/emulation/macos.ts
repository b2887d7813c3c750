/**
 * A preloaded module that imposes rules of macOS on Linux. It also sets `process.platform`, so that
 * Starling's code for macOS runs.
 */
import { isUtf8 } from 'node:buffer';
import fs from 'node:fs';
import { constants } from 'node:os';
import { errorOf, refuse, refuseNames } from './files.ts';
import { binding, boundTo, emulatePorts, type Tcp, tcp } from './sockets.ts';
import { includeThreads } from './threads.ts';

Object.defineProperty(process, 'platform', { value: 'darwin' });
includeThreads();
emulatePorts();

// The loopback interface has one IPv4 address.
const { bind, connect, listen } = tcp;
tcp.bind = function (host, port, flags) {
  const isMissing = host.startsWith('127.') && host !== '127.0.0.1';
  return isMissing ? -constants.errno.EADDRNOTAVAIL : bind.call(this, host, port, flags);
};

// A socket that is bound, but neither listens nor is connected, drops connection attempts.
const active = new WeakSet<Tcp>();
tcp.listen = function (backlog) {
  active.add(this);
  return listen.call(this, backlog);
};
tcp.connect = function (request, host, port) {
  active.add(this);
  const target = boundTo(host, port);
  return target === undefined || active.has(target) ? connect.call(this, request, host, port) : 0;
};

// O_EXLOCK locks a file until it is closed or the process ends. So does an abstract socket.
interface Pipe {
  bind(name: string): number;
  close(): void;
}
const exclusiveLock = 0x20;
const pipes = binding<{ Pipe: new (kind: number) => Pipe }>('pipe_wrap');
const locks = new Map<number, Pipe>();
const { closeSync, existsSync, openSync } = fs;
fs.openSync = (path, flags, mode) => {
  if (typeof flags !== 'number' || !(flags & exclusiveLock)) return openSync(path, flags, mode);
  const number = openSync(path, flags & ~exclusiveLock, mode);
  const { dev, ino } = fs.fstatSync(number);
  const lock = new pipes.Pipe(0);
  locks.set(number, lock);
  if (lock.bind(`\0starling-flock-${dev}-${ino}`) === 0) return number;
  fs.closeSync(number);
  throw errorOf('EAGAIN', 'open');
};
fs.closeSync = (number) => {
  locks.get(number)?.close();
  locks.delete(number);
  closeSync(number);
};

// There is no /proc or /sys.
const isOfLinux = (path: fs.PathLike): boolean => /^\/(?:proc|sys)\//.test(String(path));
fs.existsSync = (path) => !isOfLinux(path) && existsSync(path);
for (const name of ['open', 'mkdir', 'readFile', 'writeFile', 'readdir', 'readlink', 'stat']) {
  refuse(name, 'ENOENT', isOfLinux);
}

// APFS accepts only UTF-8.
refuseNames('EILSEQ', (path) => Buffer.isBuffer(path) && !isUtf8(path));
