/**
 * Assertions. They stay enabled in production: a failure is a bug in Starling and stops the server
 * with a report. Messages are constants, because building a template string would add 30 ns to each
 * call.
 */

/**
 * Thrown when an invariant is violated. Only the top-level handler is allowed to catch it. That
 * handler reports the bug and stops the server.
 */
export class Bug extends Error {
  override readonly name = 'Bug';
}

export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Bug(message);
}

/** For the default branch of an exhaustive switch. */
export function unreachable(value: never): never {
  throw new Bug(`unreachable: ${String(value)}`);
}
