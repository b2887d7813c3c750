/** Runs `starling doctor` and `starling compare` as a user does. */
import { execFile } from 'node:child_process';
import { shippedProgram } from '../../../scripts/bundle.ts';
import type { KeyReport } from '../../../src/tools/compare/comparison.ts';

const program = await shippedProgram('starling');

export const urlOf = ({ port }: { port: number }, login = ''): string =>
  `redis://${login}127.0.0.1:${port}`;

export const runStarling = (...args: string[]) => runWith({}, ...args);

export function runWith(
  environment: Readonly<Record<string, string>>,
  ...args: string[]
): Promise<{ code: unknown; out: string; errors: string }> {
  return new Promise((done) => {
    execFile(
      process.execPath,
      [program, ...args],
      { env: { ...process.env, ...environment } },
      (error, out, errors) => {
        done({ code: error?.code ?? 0, out, errors });
      },
    );
  });
}

/** Returns the exit code, and each reported key with its reason. */
export async function compare(...args: string[]) {
  const { code, out } = await runStarling('compare', '--json', '--settle', '0', ...args);
  const { differences, error, undecided } = JSON.parse(out);
  if (error !== undefined) throw new Error(error);
  const named = (list: KeyReport[]) => list.map(({ key, reason }) => `${key} ${reason}`).sort();
  return { code, different: named(differences), undecided: named(undecided) };
}

export const equal = { code: 0, different: [], undecided: [] };
