/**
 * Errors that a client can cause. Argument parsers and type checks throw them before anything is
 * modified, and execute.ts catches them. The class does not extend `Error`, to avoid capturing a
 * stack trace: a throw costs 0.1 to 0.5 µs instead of 5 µs.
 */
import { keepShape } from '../../common/base/shapes.ts';

export class ReplyError {
  /** The reply without its leading '-': a code, a space and a message. */
  readonly text: string;

  /** Trims trailing line breaks, as Redis does. They can occur if `text` quotes client input. */
  constructor(text: string) {
    let end = text.length;
    while (end > 0 && isLineEnd(text.charCodeAt(end - 1))) end--;
    this.text = end === text.length ? text : text.slice(0, end);
  }
}

keepShape(new ReplyError(''));

function isLineEnd(code: number): boolean {
  return code === 13 || code === 10;
}

/**
 * Error messages shared by several commands. If Redis has the same error, the text is identical.
 */
export const replyErrors = {
  wrongType: 'WRONGTYPE Operation against a key holding the wrong kind of value',
  syntax: 'ERR syntax error',
  notInteger: 'ERR value is not an integer or out of range',
  notPositive: 'ERR value is out of range, must be positive',
  outOfRange: 'ERR value is out of range',
  notFloat: 'ERR value is not a valid float',
  notFloatRange: 'ERR min or max is not a float',
  notLexRange: 'ERR min or max not valid string range item',
  noLogToWaitFor: 'ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.',
  noSuchKey: 'ERR no such key',
  sameObject: 'ERR source and destination objects are the same',
  indexOutOfRange: 'ERR index out of range',
  overflow: 'ERR increment or decrement would overflow',
  nanOrInfinity: 'ERR increment would produce NaN or Infinity',
  scoreNan: 'ERR resulting score is not a number (NaN)',
  hashNotInteger: 'ERR hash value is not an integer',
  hashNotFloat: 'ERR hash value is not a float',
  scriptTextTooLong: 'ERR script arguments must be smaller than 512 MiB',
  textTooLong: 'ERR a name or option is longer than 1 MiB',
  stringTooLong: 'ERR string exceeds maximum allowed size (proto-max-bulk-len)',
  offsetOutOfRange: 'ERR offset is out of range',
  bitOffset: 'ERR bit offset is not an integer or out of range',
  bitValue: 'ERR bit is not an integer or out of range',
  invalidCursor: 'ERR invalid cursor',
  timeoutNotFloat: 'ERR timeout is not a float or out of range',
  timeoutNegative: 'ERR timeout is negative',
  timeoutOutOfRange: 'ERR timeout is out of range',
  dbOutOfRange: 'ERR DB index is out of range',
  loading: 'LOADING Redis is loading the dataset in memory',
  noAuth: 'NOAUTH Authentication required.',
  oom: "OOM command not allowed when used memory > 'maxmemory'.",
  arenaFull:
    'OOM command not allowed: the data set has reached the limit of 56 GiB or the memory limit ' +
    'of the process',
  noMemory: 'OOM command not allowed: the process cannot allocate enough memory',
  execAbort: 'EXECABORT Transaction discarded because of previous errors.',
} as const;

export function fail(text: string): never {
  throw new ReplyError(text);
}

/** Returns the wrong-arity error. `name` is written as in COMMAND INFO, such as `config|set`. */
export function wrongArity(name: string): string {
  return `ERR wrong number of arguments for '${name}' command`;
}
