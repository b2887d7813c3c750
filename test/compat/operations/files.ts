/** The shell commands with which an operator copies and touches a server's files. */
import { execFileSync } from 'node:child_process';

export const fileNames = { rdb: 'dump.rdb', aof: 'appendonlydir' };
export type FileKind = keyof typeof fileNames;

/** Each copies the file or directory $2 from the directory $1 to the current one. */
export const copyTools = {
  cp: 'cp -r "$1/$2" .',
  'cp-a': 'rm -rf "$2" && cp -a "$1/$2" .',
  mv: 'cp -a "$1/$2" new && rm -rf "$2" && mv new "$2"',
  rsync: 'rsync -a --modify-window=-1 --delete "$1/$2" .',
  tar: 'tar -C "$1" -cf - "$2" | tar -xf -',
};

/** Each copies the contents of the directory $1 to the current one. */
export const directoryTools = {
  cp: 'cp -r "$1/." .',
  'cp-a': 'cp -a "$1/." .',
  replace: 'find . -mindepth 1 -delete && cp -a "$1/." .',
  rsync: 'rsync -a --modify-window=-1 --delete "$1/" .',
  inplace: 'rsync -a --inplace --modify-window=-1 --delete "$1/" .',
  tar: 'tar -C "$1" -cf - . | tar -xf -',
};

/** None of these changes a file's contents or modification time. */
export const touchTools = {
  chown: 'chown -R 0:0 .',
  chmod: 'chmod -R g+rw .',
  link: 'find . -type f -exec ln {} {}.link ";" -exec rm {}.link ";"',
};

/** Each replaces the files of the current directory with copies, by way of the directory $1. */
export const relocationTools = {
  'cp-r': 'cp -r . "$1" && find . -mindepth 1 -delete && cp -r "$1/." .',
  'cp-a': 'cp -a . "$1" && find . -mindepth 1 -delete && cp -a "$1/." .',
  rsync: 'rsync -a ./ "$1" && find . -mindepth 1 -delete && rsync -a "$1/" .',
  tar: 'tar -cf "$1" . && find . -mindepth 1 -delete && tar -xf "$1"',
  chown: touchTools.chown,
  // A sequence has its own UTS namespace.
  hostname: 'hostname "host-$$"',
};

/** The step of the manual that follows each restore. */
export const restoreMarks = {
  rdb: 'touch dump.rdb',
  aof: 'touch appendonlydir/*',
  directory: 'touch -c appendonlydir/* dump.rdb',
};

export function shell(cwd: string, script: string, ...args: string[]): void {
  execFileSync('sh', ['-c', script, 'sh', ...args], { cwd });
}
