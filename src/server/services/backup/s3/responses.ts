/** Reads the few XML elements that are needed from S3's responses, and decides whether to retry. */

import { latin1 } from '../../../../common/base/bytes.ts';
import { Failure } from '../../../../common/platform/failure.ts';
import type { WebAnswer } from '../../../../common/platform/web.ts';

const messageLengthMax = 500;

const entities: Readonly<Record<string, string>> = {
  amp: '&',
  lt: '<',
  gt: '>',
  quot: '"',
  apos: "'",
};

/** Returns the contents of all elements with this name. They must not be nested. */
export function elements(xml: string, name: string): string[] {
  const found: string[] = [];
  const begin = `<${name}>`;
  const finish = `</${name}>`;
  for (let at = xml.indexOf(begin); at >= 0; at = xml.indexOf(begin, at)) {
    const end = xml.indexOf(finish, at);
    if (end < 0) break;
    found.push(xml.slice(at + begin.length, end));
    at = end;
  }
  return found;
}

/** Returns the decoded text of the first element with this name, or an empty string. */
export function element(xml: string, name: string): string {
  const [text = ''] = elements(xml, name);
  if (!text.includes('&')) return text;
  return text.replace(/&(?:#(\d+)|#x([0-9a-fA-F]+)|([a-z]+));/g, (whole, decimal, hex, word) => {
    if (decimal !== undefined) return String.fromCharCode(Number(decimal));
    if (hex !== undefined) return String.fromCharCode(Number.parseInt(hex, 16));
    return entities[word] ?? whole;
  });
}

export function textOf({ body }: WebAnswer, bytesMax = body.length): string {
  return latin1(body, 0, Math.min(body.length, bytesMax));
}

/** The Failure for an error response. Its message goes to the log, so it is kept to one line. */
export function refusal(service: 'S3' | 'STS', status: number, xml: string): Failure {
  const code = element(xml, 'Code');
  const why = element(xml, 'Message') || 'no reason was given';
  const message = `${service} says ${code || status}: ${why}`;
  const line = message.slice(0, messageLengthMax).replace(/[^ -~\x80-\xff]/g, ' ');
  return new Failure(code || `HTTP${status}`, line);
}

/**
 * What to do about a response: accept it (`good`), retry (`again`) or fail (`bad`). The other
 * verdicts retry after a correction: `clock` corrects the clock skew, `keys` reloads the
 * credentials, and `region` switches to the right region.
 */
export type Verdict = 'good' | 'again' | 'clock' | 'keys' | 'region' | 'bad';

const triesMax = 6;
const backoffMsFirst = 250;
const backoffMsMax = 20_000;
const passing: ReadonlySet<string> = new Set([
  'InternalError',
  'RequestTimeout',
  'ServiceUnavailable',
  'SlowDown',
  'OperationAborted',
]);

/** `code` is the error code in the response body, which can accompany a success status. */
export function verdictOf(status: number, code: string): Verdict {
  if (status >= 200 && status < 300 && code === '') return 'good';
  if (code === 'RequestTimeTooSkewed') return 'clock';
  if (code === 'ExpiredToken' || code === 'InvalidAccessKeyId') return 'keys';
  const isPassing = status >= 500 || status === 429 || status === 408 || passing.has(code);
  // 501 (Not Implemented) is permanent.
  return isPassing && status !== 501 ? 'again' : 'bad';
}

/** Returns the backoff before a retry, or undefined to give up. `chance` is random in [0, 1). */
export function backoffBeforeRetry(tried: number, chance: number): number | undefined {
  if (tried >= triesMax) return undefined;
  const wholeMs = Math.min(backoffMsMax, backoffMsFirst * 2 ** tried);
  return Math.floor(wholeMs * (0.5 + chance / 2));
}

/**
 * S3's minimum part size. Parts are kept small because clients are blocked while a part is hashed.
 */
const partBytesMin = 5 * 1024 * 1024;
/** Keeps an upload below S3's limit of 10,000 parts. */
const partsMax = 9000;

/** Returns the part size for a multipart upload of this size. */
export function partBytesOf(sizeBytes: number): number {
  return Math.max(partBytesMin, Math.ceil(sizeBytes / partsMax));
}
