/**
 * Implements `Web.findBucket`. Each lookup runs AWS's packages in a short-lived thread
 * (`thread-main.ts`), because they keep state in the process: they read its environment, cache its
 * files, use its global HTTP agent and print warnings. Their memory is returned afterwards.
 */
import { byteText } from '../../../common/base/byte-text.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import type { BucketAccess, BucketQuery } from '../../../common/platform/web.ts';
import { attempt } from '../failures.ts';
import { startAwsThread } from '../job-code.ts';
import { threadOptions } from '../thread-options.ts';
import { clearTimeout, setImmediate, setTimeout } from '../timers.ts';

const lookupMsMax = 120_000;
const messageLengthMax = 500;

/** `environment` is a parameter for the tests. */
export function findBucket(
  query: BucketQuery,
  done: Done<BucketAccess>,
  environment: NodeJS.ProcessEnv = process.env,
): void {
  const env = { ...environment, AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true' };
  const options = { ...threadOptions(env), stdout: true, stderr: true, workerData: { query } };
  const worker = attempt(() => startAwsThread(options));
  if (worker instanceof Failure) {
    setImmediate(done, worker);
    return;
  }
  let result: BucketAccess | string | undefined;
  const end = (outcome: BucketAccess | string): void => {
    result ??= outcome;
    void worker.terminate();
  };
  const timer = setTimeout(end, lookupMsMax, 'The lookup of the S3 credentials timed out');
  // Under `node --watch`, Node sends messages of its own through the same port.
  worker.on('message', ({ found }: { found?: BucketAccess | string }) => {
    if (found !== undefined) end(found);
  });
  worker.on('error', ({ message }) => end(message));
  worker.on('exit', () => {
    clearTimeout(timer);
    result ??= 'The lookup of the S3 credentials ended without a result';
    if (typeof result !== 'string') done(result);
    else done(new Failure('EACCES', lineOf(result)));
  });
}

/** The message goes to the log, and can contain the text of a response. */
function lineOf(message: string): string {
  return byteText(message.slice(0, messageLengthMax).replace(/[\s\p{Cc}]+/gu, ' '));
}
