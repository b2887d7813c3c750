/** Commands that an operator can paste into a shell. */
import { isWindowsPath } from './paths.ts';

/** Quotes a word for a POSIX shell, if necessary. */
export function shellWord(word: string): string {
  return /^[\w:.@%+,/-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

/**
 * Returns the command that marks a file as restored, or with `wildcard`, the files of a
 * subdirectory. Windows has no `touch`.
 */
export function touchCommand(directory: string, name: string, wildcard: '' | '/*' = ''): string {
  if (!isWindowsPath(directory)) {
    return `touch ${shellWord(name.replace(/^-/, './-'))}${wildcard} in ${directory}`;
  }
  const path = `-LiteralPath '${name.replaceAll("'", "''")}'`;
  const items = `${wildcard === '' ? 'Get-Item' : 'Get-ChildItem'} ${path}`;
  const command = `${items} | ForEach-Object { $_.LastWriteTime = Get-Date }`;
  return `the PowerShell command "${command}" in ${directory}`;
}
