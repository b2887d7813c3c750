/** The shell sessions and code samples of the operator's manual work as they are printed. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { directives } from '../../../src/database/engine/config/directives/table.ts';
import { type Command, docs, outputPattern, type Step, sessionsOf, stepsOf } from './blocks.ts';
import { Terminal } from './terminal.ts';
import { upgradeSteps } from './upgrade-steps.ts';

/** Lines of a configuration file that are not in the table of directives. */
const otherDirectives = ['user'];

async function runSteps(terminal: Terminal, steps: readonly Step[]): Promise<void> {
  for (const step of steps) {
    if (step.kind === 'command') await terminal.run(step);
    if (step.kind === 'file') {
      const isUsed = steps.some((it) => it.kind === 'command' && it.text.includes(step.name));
      assert.ok(isUsed, `no command uses ${step.name}`);
      terminal.write(step.name, step.text);
    }
    for (const name of step.kind === 'directives' ? step.names : []) {
      assert.ok(name in directives || otherDirectives.includes(name), `unknown directive ${name}`);
    }
  }
}

/** Returns the text of each page with samples, by its path in `root`. */
function pagesIn(root: URL): Map<string, string> {
  const guides = ['operations', 'data-types', 'testing'].flatMap((directory) =>
    readdirSync(new URL(directory, root)).map((name) => `${directory}/${name}`),
  );
  const pages = ['getting-started.md', ...guides.filter((it) => it.endsWith('.md'))];
  return new Map(pages.map((page) => [page, readFileSync(new URL(page, root), 'utf8')]));
}

function stepsIn(page: string, text: string): readonly Step[] {
  return page.startsWith('testing/') ? sessionsOf(text) : stepsOf(text);
}

async function runPages(t: TestContext, pages: Map<string, string>, root: URL): Promise<void> {
  const runs = [...pages].flatMap(([page, text]) => {
    if (page.startsWith('testing/') && sessionsOf(text).length === 0) return [];
    return t.test(page, async (t) => {
      const steps = stepsIn(page, text);
      for (const step of steps) {
        if (step.kind === 'not run') t.diagnostic(`not run: ${step.reason}`);
        if (step.kind !== 'tested in') continue;
        const source = readFileSync(new URL(`../${step.path}`, root), 'utf8');
        assert.ok(source.includes(`'${page}'`), `${step.path} does not read this page`);
      }
      const terminal = await Terminal.open();
      await runSteps(terminal, steps).finally(() => terminal.close());
    });
  });
  await Promise.all(runs);
}

// Most of the time is spent waiting for syncs, gossip and uploads, so pages run concurrently.
const concurrency = 4;
const released = process.env.STARLING_RELEASED;

test('the samples of the manual run as they are printed', { concurrency }, (t) =>
  runPages(t, pagesIn(docs), docs),
);

test("the samples of the previous release's manual run after the upgrade steps", {
  concurrency,
  skip: !released && 'STARLING_RELEASED is not set',
}, (t) => {
  const root = new URL('../../../docs/', pathToFileURL(released ?? ''));
  const pages = pagesIn(root);
  for (const { after, before, page } of upgradeSteps) {
    const text = pages.get(page) ?? '';
    assert.ok(text.includes(before), `${page} does not contain ${before}`);
    pages.set(page, text.split(before).join(after));
  }
  // The test above has run the pages whose samples have not changed.
  for (const [page, text] of pagesIn(docs)) {
    const earlier = pages.get(page);
    if (earlier !== undefined && isDeepStrictEqual(stepsIn(page, earlier), stepsIn(page, text)))
      pages.delete(page);
  }
  return runPages(t, pages, root);
});

test("Starling's own commands reply as the command reference shows", async () => {
  const text = readFileSync(new URL('../scripts/reference/command-replies.md', docs), 'utf8');
  // The indentation and the width of a column depend on the ports and on the number of entries.
  const withAnyPadding = (line: string): string =>
    line.replace(/^ *(?=\d+\))/, '...').replace(/ {2,}/g, ' ...');
  const steps = stepsOf(text).map((step) =>
    step.kind === 'command'
      ? { ...step, shown: step.shown.map(withAnyPadding), retry: true, varies: true }
      : step,
  );
  const terminal = await Terminal.open();
  await runSteps(terminal, steps).finally(() => terminal.close());
});

test('a block that is neither run nor marked is an error', () => {
  for (const block of ['sh\nls', '\nls', 'js\nf();', 'text\n$ ls', 'text\nstarling-cli PING']) {
    const page = `\`\`\`${block}\n\`\`\`\n`;
    assert.throws(() => stepsOf(page), /neither run nor marked/);
    assert.deepEqual(stepsOf(`<!-- not run: why -->\n${page}`), [
      { kind: 'not run', reason: 'why' },
    ]);
  }
});

test('output must match exactly, except for ellipses and example values', () => {
  const matches = (shown: string, output: string, marker = ''): boolean => {
    const [command] = stepsOf(`${marker}\`\`\`console\n$ x\n${shown}\`\`\`\n`) as Command[];
    return outputPattern(command, (text) => text).test(output);
  };
  assert.ok(matches('(integer) 1\n', '(integer) 1\n'));
  assert.ok(!matches('(integer) 1\n', '(integer) 10\n'));
  assert.ok(!matches('', 'ERR\n'));
  assert.ok(matches('...\nb...\n', 'a\na\nbc\n'));
  assert.ok(!matches('...\nb...\n', 'a\nb\nc\n'));
  assert.ok(matches('7 keys, 1.5 MB\n', '12 keys, 80 B\n', '<!-- test: varies -->\n'));
  assert.ok(!matches('7 keys\n', '7 errors\n', '<!-- test: varies -->\n'));
});
