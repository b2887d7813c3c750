/**
 * Packs the bundle as a publishable npm tarball under a given name. The repository's package.json
 * stays private and keeps the name `starling`; only a staged copy is changed.
 */
import { execFileSync } from 'node:child_process';
import {
  copyFileSync,
  cpSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { isBuiltin } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { noticesFile } from '../bundle/notices.ts';

export function checkPackageName(name: string): void {
  if (!/^(?:@[a-z0-9][a-z0-9._-]*\/)?[a-z0-9][a-z0-9._-]*$/.test(name) || name.length > 214) {
    throw new Error(`"${name}" is not a valid npm package name`);
  }
  if (isBuiltin(name)) throw new Error(`"${name}" is the name of a built-in Node.js module`);
}

export function npm(directory: string, ...args: readonly string[]): void {
  const shell = process.platform === 'win32';
  execFileSync('npm', args, { cwd: directory, shell, stdio: ['ignore', 'ignore', 'inherit'] });
}

/** Writes the tarball and the license notices to `output`, and returns the tarball's path. */
export function packAs(root: string, name: string, output: string): string {
  checkPackageName(name);
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'starling-pack-'));
  const staged = scratch.path;
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  // A code cache fits only the exact Node.js version and platform of this machine.
  const filter = (path: string): boolean => !/\.(?:vitepress|cache)$/.test(path);
  for (const path of [...manifest.files, 'README.md', 'LICENSE']) {
    if (!path.startsWith('!'))
      cpSync(join(root, path), join(staged, path), { recursive: true, filter });
  }
  renameInDocuments(staged, name);
  copyFileSync(join(staged, 'dist', 'package', noticesFile), join(output, noticesFile));

  for (const key of ['private', 'scripts', 'devDependencies']) delete manifest[key];
  manifest.name = name;
  // `npx NAME` runs the program that has the package's name.
  if (!name.startsWith('@')) manifest.bin[name] ??= manifest.bin.starling;
  writeFileSync(join(staged, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);

  npm(staged, 'pack', '--loglevel=error');
  const tarball = readdirSync(staged).find((file) => file.endsWith('.tgz'))!;
  copyFileSync(join(staged, tarball), join(output, tarball));
  return join(output, tarball);
}

function renameInDocuments(directory: string, name: string): void {
  for (const file of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    if (!/\.(?:md|d\.c?ts)$/.test(file)) continue;
    const path = join(directory, file);
    writeFileSync(path, renameImports(readFileSync(path, 'utf8'), name));
  }
}

/** Makes the code samples in a document import the published name. */
export function renameImports(text: string, name: string): string {
  return text
    .replace(/(?<=(?:from |import |import\(|require\()['"])starling(?=['"])/g, name)
    .replace(
      /(?<=['"` ])starling(?=\/(?:lab|vitest|jest|ioredis|iovalkey|redis|intercept|embedded|register)\b)/g,
      name,
    );
}
