/** The manual's figures for containers are those of the sizing rule. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fittingMebibytes } from '../../src/storage/memory/sizing-rule.ts';

const MB = 2 ** 20;

function page(name: string): string {
  return readFileSync(new URL(`../../docs/operations/${name}.md`, import.meta.url), 'utf8');
}

function fitting(megabytes: number, hasStream: boolean, copiesChunks = false): string {
  const load = { hasStream, copiesChunks, clients: 200, transitBytes: MB };
  return `${fittingMebibytes(megabytes * MB, load)}mb`;
}

const sizeOf = (megabytes: number): string =>
  megabytes < 1024 ? `${megabytes} MB` : `${megabytes / 1024} GB`;

test('the table of containers follows the sizing rule', () => {
  for (let megabytes = 256; megabytes <= 8192; megabytes *= 2) {
    const cells = [false, true].flatMap((copiesChunks) =>
      [false, true].map((hasStream) => `\`${fitting(megabytes, hasStream, copiesChunks)}\``),
    );
    const row = `| ${sizeOf(megabytes)} | ${cells.join(' | ')} |`;
    assert.ok(page('running').includes(row), row);
  }
});
