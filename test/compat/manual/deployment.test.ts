/**
 * Validates the blocks of the manual that need Docker or Windows. Each must agree with the file or
 * the code that `test/runtimes` and `test/windows` exercise.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import { platformNames } from '../../../scripts/executables.ts';
import { directives } from '../../../src/database/engine/config/directives/table.ts';
import { parseServiceCommand } from '../../../src/server/services/windows-service/service-command.ts';
import { accountId } from '../../../src/server/services/windows-service/task.ts';
import { blocksFor, docs } from './blocks.ts';

const blocksOf = (page: string): string[] =>
  blocksFor('test/compat/manual/deployment.test.ts', page);
const read = (path: string): string => readFileSync(new URL(`../${path}`, docs), 'utf8');
const manifest = JSON.parse(read('package.json'));
const isCompose = (block: string): boolean => block.startsWith('services:');

/** A pattern for one kind of command, and a check of what its groups captured. */
type Rule = readonly [RegExp, (...groups: string[]) => void];

function checkCommands(blocks: readonly string[], rules: readonly Rule[]): void {
  const lines = blocks.flatMap((block) => block.replace(/ +#.*/g, '').trim().split('\n'));
  for (const line of lines) {
    const [pattern, check] =
      rules.find(([pattern]) => pattern.test(line)) ?? assert.fail(`no rule checks: ${line}`);
    check(...pattern.exec(line)!.slice(1));
  }
}

const wordsOf = (text: string): string[] => text.match(/\S+/g) ?? [];

test('the Compose file for one server is the example that CI runs', () => {
  const shown = blocksOf('operations/containers.md').filter(isCompose);
  assert.deepEqual(
    shown.map((block) => parse(block)),
    [parse(read('examples/compose/server.yaml'))],
  );
});

test('the Compose file for a cluster is an excerpt of the example that CI runs', () => {
  const shown = parse(blocksOf('operations/cluster.md')[0]);
  const { networks, services } = parse(read('examples/compose/cluster.yaml'), { merge: true });
  const { healthcheck: _check, restart: _restart, ...node1 } = services.node1;
  assert.deepEqual(shown, { services: { node1 }, networks });
});

test('the build and Docker commands agree with the scripts and the Dockerfile', () => {
  const dockerfile = read('Dockerfile').split('\n');
  const { image } = parse(read('examples/compose/server.yaml')).services.redis;
  const blocks = blocksOf('operations/containers.md').filter((block) => !isCompose(block));
  checkCommands(blocks, [
    [
      /^(?:npm ci && )?npm run (executables)(.*)$/,
      (script, platforms) => {
        assert.ok(script in manifest.scripts);
        for (const name of wordsOf(platforms)) assert.ok(platformNames.includes(name), name);
      },
    ],
    [/^docker build -t (\S+) \.$/, (tag) => assert.equal(tag, image)],
    [
      /^docker run -p 127\.0\.0\.1:\d+:(\d+) -v \w+:(\S+) (\S+)$/,
      (port, volume, tag) => {
        assert.ok(dockerfile.includes(`EXPOSE ${port}`), port);
        assert.ok(dockerfile.includes(`VOLUME ${volume}`), volume);
        assert.equal(tag, image);
      },
    ],
  ]);
});

function checkServerArguments(text: string): void {
  const service = parseServiceCommand(wordsOf(text));
  if (typeof service === 'string') assert.fail(service);
  for (const word of service?.args ?? wordsOf(text)) {
    if (word.startsWith('--')) assert.ok(word.slice(2) in directives, `unknown option ${word}`);
  }
}

test('the Windows commands name the current package, valid options and the service account', () => {
  const tarball = `${manifest.name}-${manifest.version}.tgz`;
  checkCommands(blocksOf('operations/windows.md'), [
    [/^npm install .*\\(\S+)$/, (file) => assert.equal(file, tarball)],
    [/^(?:npx |".*\\)?starling-server"? (.*)$/, checkServerArguments],
    [/^npx (\S+) /, (program) => assert.ok(program in manifest.bin, program)],
    [/^cd \/d (.*)$/, (path) => assert.match(path, /^(?:[A-Z]:\\\S+|"[A-Z]:\\.+")$/)],
    [/^icacls \S+ \/grant \*([^:]+):/, (account) => assert.equal(account, accountId)],
  ]);
});
