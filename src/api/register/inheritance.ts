/**
 * Passes the flag on to child processes and threads. They inherit the address, which works only
 * with the flag. They get it as a path, because Node looks for a package from the working
 * directory, and a child may have another.
 */

/** Matches a package's subpath. The package may be installed under any name. */
const specifier = '[@\\w][\\w@./-]*/register';

/** `file` is the path of `starling/register`. */
export function passToChildren(file: string): void {
  const isOwn = (name: string): boolean => {
    try {
      const { createRequire } = process.getBuiltinModule('node:module');
      return createRequire(`${process.cwd()}/`).resolve(name) === file;
    } catch {
      return false;
    }
  };
  const option = `--require ${JSON.stringify(file)}`;
  const preloads = new RegExp(
    `(?<=^| )(?:--import|--require|-r)(?:=| +)"?(${specifier})"?(?= |$)`,
    'g',
  );
  const given = process.env.NODE_OPTIONS ?? '';
  const options = given.replace(preloads, (whole, name) => (isOwn(name) ? option : whole));
  process.env.NODE_OPTIONS = options.includes(option) ? options : `${options} ${option}`.trim();
  // `fork` passes these on.
  const { execArgv } = process;
  for (const [i, word] of execArgv.entries()) {
    const [, flag, name] = new RegExp(`^(--import=|--require=)?(${specifier})$`).exec(word) ?? [];
    if (name === undefined || !isOwn(name)) continue;
    if (flag === undefined) execArgv.splice(i - 1, 2, '--require', file);
    else execArgv[i] = `--require=${file}`;
  }
}
