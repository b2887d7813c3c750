/**
 * Converts Node's errors to the platform's `Failure` values. Messages use the C library's text,
 * because Redis prints that text and users search for it.
 */
import { getSystemErrorMap } from 'node:util';
import { Failure, failureTexts } from '../../common/platform/failure.ts';

/**
 * Error texts by code. A code that is not listed here gets libuv's text. That text starts with a
 * lower-case letter, so it is capitalized like the C library's texts.
 */
const textByCode = new Map<string, string>([
  ...Object.entries(failureTexts),
  // Node's own codes for resolver errors.
  ['ENOTFOUND', 'Name or service not known'],
  ['EAI_AGAIN', 'Temporary failure in name resolution'],
]);
const codeByNumber = new Map<number, string>();
for (const [number, [code, text]] of getSystemErrorMap()) {
  codeByNumber.set(number, code);
  if (!textByCode.has(code)) textByCode.set(code, text.charAt(0).toUpperCase() + text.slice(1));
}

export function failureOf(error: unknown): Failure {
  const { code, message } = error as { code?: unknown; message?: unknown };
  const name = typeof code === 'string' ? code : 'EUNKNOWN';
  return new Failure(name, textByCode.get(name) ?? String(message ?? error));
}

/** `number` is a negated errno value, as libuv returns it. */
export function failureOfNumber(number: number): Failure {
  const code = codeByNumber.get(number) ?? 'EUNKNOWN';
  return new Failure(code, textByCode.get(code) ?? `error ${number}`);
}

/** Returns the result of `run`, or a `Failure` if it throws. */
export function attempt<Result>(run: () => Result): Result | Failure {
  try {
    return run();
  } catch (error) {
    return failureOf(error);
  }
}

/** Like `attempt`, for a function without a result. */
export function attemptVoid(run: () => void): Failure | undefined {
  return attempt<undefined>(() => {
    run();
    return undefined;
  });
}
