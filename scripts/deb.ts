/**
 * Builds a Debian package from each Linux executable in `dist/executables`, and from `packaging/`:
 *
 *   npm run executables linux-x64 && npm run deb
 *
 * (1) The package has no path in common with the packages of Redis or Valkey.
 * (2) It contains nothing below /etc/starling or /var, so dpkg never replaces or deletes a server's
 *     files.
 */
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { programNames } from '../src/apps/programs/joint-program.ts';
import { starlingVersion } from '../src/database/engine/version.ts';

const root = join(import.meta.dirname, '..');
const architectures = { 'linux-x64': 'amd64', 'linux-arm64': 'arm64' } as const;
type Platform = keyof typeof architectures;
/** dpkg sorts a pre-release before its release only if it has a tilde. */
const version = starlingVersion.replace('-', '~');

/** A directory of the package, the mode of its files, and their sources in `packaging/`. */
const contents: readonly (readonly [string, number, ...string[]])[] = [
  ['DEBIAN', 0o755, 'debian/postinst', 'debian/prerm', 'debian/postrm'],
  ['DEBIAN', 0o644, 'debian/conffiles'],
  ['usr/lib/starling', 0o755, 'systemd/check-limits'],
  ['usr/lib/systemd/system', 0o644, 'systemd/starling@.service'],
  ['usr/share/starling', 0o644, 'debian/server.conf', 'debian/sentinel.conf'],
  ['usr/share/starling/systemd', 0o644, 'systemd/redis-server.conf', 'systemd/redis-sentinel.conf'],
];

/** Packs the executable and its license in `directory`. Returns the path of the package there. */
export function makeDeb(directory: string, platform: Platform): string {
  const tree = mkdtempSync(join(tmpdir(), 'starling-deb-'));
  const add = (source: string, path: string, mode: number): void => {
    mkdirSync(dirname(join(tree, path)), { recursive: true });
    copyFileSync(source, join(tree, path));
    chmodSync(join(tree, path), mode);
  };
  const umask = process.umask(0o022);
  try {
    chmodSync(tree, 0o755);
    const executable = join(directory, `starling-${platform}`);
    add(executable, 'usr/bin/starling', 0o755);
    add(join(directory, `LICENSE-${platform}.txt`), 'usr/share/doc/starling/copyright', 0o644);
    const changelog = gzipSync(readFileSync(join(root, 'CHANGELOG.md')), { level: 9 });
    writeFileSync(join(tree, 'usr/share/doc/starling/changelog.gz'), changelog);
    const debian = join(root, 'packaging/debian');
    add(join(debian, 'needrestart.conf'), 'etc/needrestart/conf.d/starling.conf', 0o644);
    add(join(debian, 'lintian-overrides'), 'usr/share/lintian/overrides/starling', 0o644);
    for (const [to, mode, ...files] of contents) {
      for (const file of files) add(join(root, 'packaging', file), join(to, basename(file)), mode);
    }
    for (const name of programNames) symlinkSync('starling', `${tree}/usr/bin/starling-${name}`);
    for (const name of ['redis-server', 'redis-sentinel']) {
      symlinkSync('../../bin/starling', `${tree}/usr/lib/starling/${name}`);
    }
    writeFileSync(join(tree, 'DEBIAN/control'), control(platform, statSync(executable).size));
    const output = join(directory, `starling_${version}_${architectures[platform]}.deb`);
    execFileSync('dpkg-deb', ['--root-owner-group', '-Zgzip', '-z6', '--build', tree, output]);
    return output;
  } finally {
    process.umask(umask);
    rmSync(tree, { recursive: true, force: true });
  }
}

function control(platform: Platform, sizeBytes: number): string {
  return `Package: starling
Version: ${version}
Architecture: ${architectures[platform]}
Maintainer: Starling authors
Installed-Size: ${Math.ceil(sizeBytes / 1024)}
Depends: libc6 (>= 2.28), libstdc++6, libatomic1, passwd
Section: database
Priority: optional
Description: Redis-compatible database
 The server, Sentinel and command-line tools, with systemd units.
`;
}

function main(): void {
  const directory = join(root, 'dist', 'executables');
  const built = (Object.keys(architectures) as Platform[]).filter((platform) =>
    existsSync(join(directory, `starling-${platform}`)),
  );
  if (built.length === 0) throw new Error('run `npm run executables linux-x64` first');
  for (const platform of built) console.log(makeDeb(directory, platform));
}

if (import.meta.main) main();
