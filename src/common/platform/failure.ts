/**
 * A failed platform operation. A Failure is delivered instead of the result; the platform never
 * throws for an external error. `code` is the system's error name ('ENOENT'), for callers to test.
 * `message` is the system's description ("No such file or directory"), as Redis prints it.
 */
export class Failure {
  readonly code: string;
  readonly message: string;

  constructor(code: string, message: string) {
    this.code = code;
    this.message = message;
  }
}

/** The failure of work that has logged the cause itself. */
export const alreadyLogged: Failure = new Failure('EINVAL', '');

/** Called once, always after the call that started the work has returned. */
export type Done<Result> = (result: Result | Failure) => void;

/**
 * The error codes that both the real and the simulated platform can report, with the C library's
 * messages.
 */
export const failureTexts = {
  EACCES: 'Permission denied',
  EADDRINUSE: 'Address already in use',
  EADDRNOTAVAIL: 'Cannot assign requested address',
  EBADF: 'Bad file descriptor',
  ECANCELED: 'Operation canceled',
  ECONNREFUSED: 'Connection refused',
  ECONNRESET: 'Connection reset by peer',
  EEXIST: 'File exists',
  EHOSTUNREACH: 'No route to host',
  EINVAL: 'Invalid argument',
  EIO: 'Input/output error',
  EISDIR: 'Is a directory',
  EMFILE: 'Too many open files',
  ENOENT: 'No such file or directory',
  ENOSPC: 'No space left on device',
  ENOTDIR: 'Not a directory',
  ENOTEMPTY: 'Directory not empty',
  EPERM: 'Operation not permitted',
  EPIPE: 'Broken pipe',
  ETIMEDOUT: 'Connection timed out',
} as const satisfies Record<string, string>;

export type FailureCode = keyof typeof failureTexts;

export function failure(code: FailureCode): Failure {
  return new Failure(code, failureTexts[code]);
}

/** Puts what has failed before the message. */
export function explained(what: string, { code, message }: Failure): Failure {
  return new Failure(code, `${what}: ${message}`);
}
