/**
 * A trial is the test fixture that a conformance suite needs from a platform implementation: a
 * fresh platform, and a way to wait for a condition. The real platform waits in real time. The
 * simulator runs its events until the condition holds.
 */
import assert from 'node:assert/strict';
import { type Done, Failure } from './failure.ts';
import type { Platform } from './platform.ts';

export interface Trial {
  readonly platform: Platform;
  /** An empty directory on the platform's disk. */
  readonly directory: string;
  /**
   * True on Windows, where some results differ. Windows reports `ENOENT` for a path that uses a
   * file as a directory, and can open a directory like a file.
   */
  readonly isWindows?: boolean;
  /** Resolves once the condition holds; rejects when nothing more can make it true. */
  until(condition: () => boolean): Promise<void>;
  /** Releases the trial's real resources. */
  close(): void;
}

export type MakeTrial = () => Trial | Promise<Trial>;

/** Runs the test body on a fresh platform. */
export function on(make: MakeTrial, body: (trial: Trial) => Promise<void>): () => Promise<void> {
  return async () => {
    const trial = await make();
    try {
      await body(trial);
    } finally {
      trial.close();
    }
  };
}

/**
 * Starts an operation that completes by callback, checks that the callback does not run
 * synchronously, and waits for the result.
 */
export async function outcome<Result>(
  trial: Trial,
  start: (done: Done<Result>) => void,
): Promise<Result | Failure> {
  const results: (Result | Failure)[] = [];
  start((result) => results.push(result));
  assert.equal(results.length, 0, 'a callback never runs inside the call');
  await trial.until(() => results.length > 0);
  return results[0];
}

/** Like `outcome`, but asserts that the operation succeeds. */
export async function success<Result>(
  trial: Trial,
  start: (done: Done<Result>) => void,
): Promise<Result> {
  const result = await outcome(trial, start);
  if (result instanceof Failure) assert.fail(`${result.code} ${result.message}`);
  return result;
}

export async function failureCode<Result>(
  trial: Trial,
  start: (done: Done<Result>) => void,
): Promise<string> {
  const result = await outcome(trial, start);
  return result instanceof Failure ? result.code : 'no failure';
}

/** Asserts that a synchronous call succeeded, and returns its result. */
export function succeeded<Result>(result: Result | Failure): Result {
  if (result instanceof Failure) assert.fail(`${result.code} ${result.message}`);
  return result;
}

export function codeOf(result: unknown): string {
  return result instanceof Failure ? result.code : 'no failure';
}
