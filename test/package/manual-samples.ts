/**
 * The code samples of docs/testing. The first line of a sample names its file, except for shell
 * commands.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';

export interface Sample {
  readonly language: string;
  /** Empty for shell commands. */
  readonly name: string;
  readonly text: string;
}

export function manualSamples(): Sample[] {
  const directory = new URL('../../docs/testing/', import.meta.url);
  return readdirSync(directory).flatMap((page) => {
    const blocks = readFileSync(new URL(page, directory), 'utf8').matchAll(
      /^```(\w*)\n(.*?)^```$/gms,
    );
    return [...blocks].flatMap(([, language, text]) => {
      // test/compat/manual runs the shell sessions.
      if (language === 'console' || (language === 'text' && !/^\$ /m.test(text))) return [];
      const name = /^(?:\/\/|#) ([\w.-]+)\n/.exec(text)?.[1] ?? '';
      const isRun =
        language === 'sh' || (['js', 'python', 'yaml'].includes(language) && name !== '');
      assert.ok(isRun, `no test runs this sample of ${page}:\n${text}`);
      return [{ language, name, text }];
    });
  });
}
