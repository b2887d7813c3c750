/**
 * Passes the flag on to child processes and threads. They inherit the address, which works only
 * with the flag. They get it as a path, because Node looks for a package from the working
 * directory, and a child may have another.
 *
 * (1) Next.js 15 rewrites NODE_OPTIONS for its children, and joins the values of a repeated option
 *     into one path. The flag therefore stays the option that it was, and is never added twice.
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
  const url = process.getBuiltinModule('node:url').pathToFileURL(file).href;
  const quoted = JSON.stringify(file);
  const optionFor = (flag: string, path = quoted): string =>
    flag.startsWith('--import') ? `--import=${url}` : `--require=${path}`;
  let usedFlag = '--require';
  // `fork` passes these on.
  const { execArgv } = process;
  for (let i = execArgv.length - 1; i >= 0; i--) {
    const [, flag, name] =
      new RegExp(`^(--import=|--require=)?(${specifier})$`).exec(execArgv[i]) ?? [];
    if (name === undefined || !isOwn(name)) continue;
    usedFlag = flag ?? execArgv[--i];
    execArgv.splice(i, flag === undefined ? 2 : 1, optionFor(usedFlag, file));
  }
  const preloads = new RegExp(
    `(?<=^| )(--import|--require|-r)(?:=| +)"?(${specifier})"?(?= |$)`,
    'g',
  );
  const options = (process.env.NODE_OPTIONS ?? '').replace(preloads, (whole, flag, name) =>
    isOwn(name) ? optionFor(flag) : whole,
  );
  const hasFlag = [url, file, quoted].some((form) => options.includes(form));
  process.env.NODE_OPTIONS = hasFlag ? options : `${options} ${optionFor(usedFlag)}`.trim();
}
