/** Applies a system's rules to the synchronous, callback and promise forms of `node:fs` calls. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

type Call = (...args: unknown[]) => unknown;

/** Makes a call fail with `code` whenever `applies` returns true for its arguments. */
export function refuse<Args extends unknown[]>(
  name: string,
  code: string,
  applies: (...args: Args) => boolean,
): void {
  const wrap = (owner: object, key: string, fail: (error: Error, done: Call) => unknown): void => {
    const real: Call | undefined = Reflect.get(owner, key);
    if (real === undefined) return;
    Reflect.set(owner, key, (...args: Args) =>
      applies(...args) ? fail(errorOf(code, name), args.at(-1) as Call) : real(...args),
    );
  };
  wrap(fs, name, (error, done) => void setImmediate(done, error));
  wrap(fs.promises, name, (error) => Promise.reject(error));
  wrap(fs, `${name}Sync`, (error) => {
    throw error;
  });
  syncBuiltinESMExports();
}

/** Refuses to create a file or directory whose path matches. */
export function refuseNames(code: string, matches: (path: fs.PathLike) => boolean): void {
  for (const name of ['open', 'mkdir', 'writeFile']) refuse(name, code, matches);
  refuse('rename', code, (_from: fs.PathLike, to: fs.PathLike) => matches(to));
}

export function errorOf(code: string, syscall: string): Error {
  return Object.assign(new Error(`${code}: emulated, ${syscall}`), { code, syscall });
}
