/** Checks that package.json agrees with the sources. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { starlingVersion } from '../src/database/engine/version.ts';

const root = new URL('../', import.meta.url);
const manifest = JSON.parse(readFileSync(new URL('package.json', root), 'utf8')) as {
  readonly version: string;
  readonly bin: Readonly<Record<string, string>>;
};

test('every program in src/apps/bin has its line under `bin` in package.json', () => {
  const programs = readdirSync(fileURLToPath(new URL('src/apps/bin', root))).map((name) =>
    name.replace(/\.ts$/, ''),
  );
  assert.deepEqual(Object.keys(manifest.bin).sort(), programs.sort());
  for (const [name, path] of Object.entries(manifest.bin)) {
    assert.match(path, new RegExp(`^dist/package/bin/${name}\\.c?js$`));
  }
});

test('the programs state the version of the package', () => {
  assert.equal(starlingVersion, manifest.version);
});

test('the changelog, the README and the Helm chart state the version of the package', () => {
  const versionsIn = (path: string, pattern: RegExp): string[] => [
    ...new Set(readFileSync(new URL(path, root), 'utf8').match(pattern)),
  ];
  const wanted = [manifest.version];
  assert.deepEqual(versionsIn('CHANGELOG.md', /(?<=^## )[\d.]+/m), wanted);
  assert.deepEqual(versionsIn('README.md', /(?<=starling-)[\d.]+(?=\.tgz)/g), wanted);
  assert.deepEqual(versionsIn('examples/helm/starling/Chart.yaml', /(?<=ersion: )\d.*/g), wanted);
});
