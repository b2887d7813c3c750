/** The error with which a call rejects if the server's reply is an error. */

export class ReplyError extends Error {
  override readonly name = 'ReplyError';
  readonly code: string;
  readonly command: string;

  constructor(message: string, command: unknown) {
    super(message);
    this.code = /^[A-Z][A-Z\d_]*(?= |$)/.exec(message)?.[0] ?? 'ERR';
    this.command = String(command).toUpperCase();
  }

  /** A process may have several copies of this class, which share their databases. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    const { code, name } = Object(value);
    return name === 'ReplyError' && typeof code === 'string';
  }
}

/**
 * Rejects the promise that `resolve` belongs to. The stack of the error becomes that of the
 * functions which await the promise. Recording a stack in every call would take longer than the
 * command.
 */
export function rejectWithFrames(resolve: (value: unknown) => void, error: Error): void {
  // Other errors, such as that of a lost connection, are shared by several calls.
  resolve(error instanceof ReplyError ? thrown(error) : Promise.reject(error));
}

async function thrown(error: Error): Promise<never> {
  // V8 finds the callers through the chain of promises, which is complete only one job later.
  await undefined;
  await undefined;
  Error.captureStackTrace?.(error, thrown);
  throw error;
}
