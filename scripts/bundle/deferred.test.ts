import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { build } from 'esbuild';
import { deferredImports } from './deferred.ts';

test('a deferred module runs once, when it is first used', async (t) => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'starling-deferred-')));
  t.after(() => rmSync(root, { recursive: true }));
  const directory = join(root, 'src');
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'shared.ts'), "steps.push('shared'); export const base = 3;\n");
  writeFileSync(join(directory, 'own.ts'), "steps.push('own'); export const more = 4;\n");
  const part = `import { more } from "./own.ts";
import { base } from "./shared.ts";
export const value = base + more;
export class Box { value = value; }
`;
  writeFileSync(join(directory, 'part.ts'), part);
  const main = `import "./shared.ts";
import * as deferredPart from "./part.ts";
steps.push('main');
steps.push(deferredPart.value + new deferredPart.Box().value);
`;
  writeFileSync(join(directory, 'main.ts'), main);
  const { outputFiles } = await build({
    entryPoints: [join(directory, 'main.ts')],
    bundle: true,
    write: false,
    plugins: [deferredImports([join(directory, 'main.ts')])],
  });
  const steps: unknown[] = [];
  runInNewContext(outputFiles[0].text, { steps });
  assert.deepEqual(steps, ['shared', 'main', 'own', 14]);
});
