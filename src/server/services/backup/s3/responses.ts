/** Reads S3's responses, and decides whether to retry. */

import { byteText } from '../../../../common/base/byte-text.ts';
import { Failure } from '../../../../common/platform/failure.ts';
import type { WebAnswer } from '../../../../common/platform/web.ts';
import * as deferred from './xml.ts';

export type Xml = deferred.XmlElement;

const messageLengthMax = 500;

/** Returns the root element of a response, or undefined if it is not a complete XML document. */
export function documentOf({ body }: WebAnswer): Xml | undefined {
  return deferred.rootOf(body);
}

/** Returns the children with this name. */
export function elements(parent: Xml | undefined, name: string): Xml[] {
  const children = parent?.children ?? [];
  return children.filter((child): child is Xml => 'children' in child && child.name === name);
}

/** Returns the text of the first child with this name as a byte string, or an empty string. */
export function element(parent: Xml | undefined, name: string): string {
  return byteText(elements(parent, name)[0]?.text ?? '');
}

/** An error response. Its message goes to the log, so it is kept to one line. */
export class Refusal extends Failure {
  readonly status: number;

  constructor(status: number, error: Xml | undefined) {
    const code = element(error, 'Code');
    const why = element(error, 'Message') || 'no reason was given';
    const message = `S3 says ${code || status}: ${why}`;
    const line = message.slice(0, messageLengthMax).replace(/[^ -~\x80-\xff]/g, ' ');
    super(code || `HTTP${status}`, line);
    this.status = status;
  }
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
