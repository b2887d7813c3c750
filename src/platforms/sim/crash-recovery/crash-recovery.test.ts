/**
 * A server that crashes on a faulty disk must recover all data that it promised was durable. CI
 * runs a few seeds. Set `SEEDS` to run more and to print statistics.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { type CrashRecoveryResult, type PersistenceMode, runCrashRecovery } from './testing.ts';

const seeds = Number(process.env.SEEDS ?? repetitions(12));

function summaryOf(ends: readonly CrashRecoveryResult[]): string {
  const sum = (figure: (end: CrashRecoveryResult) => number): number =>
    Math.round(ends.reduce((total, end) => total + figure(end), 0));
  return (
    `${ends.length} seeds, ${sum((end) => end.virtualUs / 1e6)} virtual seconds, ` +
    `${sum((end) => end.states)} states, ${sum((end) => end.crashes)} crashes, ` +
    `${sum((end) => end.faults)} calls that failed, ${sum((end) => end.repairs)} logs cut, ` +
    `${sum((end) => end.images)} starts from an image`
  );
}

for (const mode of ['always', 'everysec', 'no', 'saves'] as const satisfies PersistenceMode[]) {
  test(`acknowledged data is recovered after any disk fault (${mode})`, (context) => {
    const ends = Array.from({ length: seeds }, (_, i) => runCrashRecovery(1 + i, mode));
    const findings = ends.flatMap(({ finding }) => finding ?? []);
    assert.deepEqual(findings.slice(0, 10), []);
    assert.ok(ends.some(({ crashes, faults }) => crashes > 0 && faults > 0));
    assert.ok(mode === 'saves' || ends.some(({ images }) => images > 0));
    context.diagnostic(summaryOf(ends));
  });
}
