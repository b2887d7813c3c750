/** File paths on POSIX systems and on Windows. */

/** Returns true for a Windows directory, which starts with a drive or share: `C:\data`, `\\x\y`. */
export function isWindowsPath(directory: string): boolean {
  return directory !== '' && !directory.startsWith('/');
}

/**
 * Resolves `path` against a directory. Each leading `../` removes the last segment of the
 * directory, until the root is reached.
 */
export function absolutePath(directory: string, path: string): string {
  if (path === '' || path.startsWith('/')) return path;
  if (!isWindowsPath(directory)) return below(directory, path);
  // A path such as `C:data` is relative to that drive's current directory, which only the system
  // knows.
  if (path.startsWith('\\') || /^[a-z]:/i.test(path)) return path;
  return below(directory.replaceAll('\\', '/').replace(/\/$/, ''), path.replaceAll('\\', '/'));
}

function below(directory: string, path: string): string {
  let base = directory;
  let rest = path;
  while (rest.startsWith('../')) {
    rest = rest.slice('../'.length);
    base = base.slice(0, Math.max(0, base.lastIndexOf('/')));
  }
  return `${base === '/' ? '' : base}/${rest}`;
}
