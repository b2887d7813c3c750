/** Runs families of the heap sweep as tests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shippedProgram } from '../../../scripts/bundle.ts';
import { extent } from '../../../src/common/base/extent.conformance.ts';
import type { Family } from '../template.ts';
import { type Outcome, type Selection, sweepHeap } from './sweep.ts';

const options = { program: await shippedProgram('starling-server'), heapMb: 80 };

/** The inputs of the command sweep take an hour together, so only a thorough run has all. */
export const sample = { period: extent(8, 1), seed: Number(process.env.STARLING_SEED ?? 0) };

export function testHeap(families: Readonly<Record<string, Family>>, selection?: Selection): void {
  for (const [name, family] of Object.entries(families)) {
    test(`no input of the family ${name} ends a server with a heap of 80 MB`, async () => {
      const outcomes: Outcome[] = [];
      for await (const outcome of sweepHeap(options, family, selection)) outcomes.push(outcome);
      assert.notEqual(outcomes.length, 0);
      const findings = outcomes.flatMap((outcome) => outcome.findings);
      assert.deepEqual(
        findings.filter(({ failure }) => failure !== undefined),
        [],
      );
    });
  }
}
