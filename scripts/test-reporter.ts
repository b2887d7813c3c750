/** A reporter for `node:test` that writes one line of JSON per test, for `test-process.ts`. */
import type { TestEvent } from 'node:test/reporters';

export interface ReportedTest {
  readonly name: string;
  /** 0 for a test at the top level of its file. */
  readonly nesting: number;
  /** The module that declared the test. */
  readonly file: string | undefined;
  readonly result: 'passed' | 'failed' | 'skipped';
  readonly durationMs: number;
}

// biome-ignore lint/style/noDefaultExport: Node requires it of a reporter
export default async function* report(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  for await (const event of events) {
    if (event.type !== 'test:pass' && event.type !== 'test:fail') continue;
    const { details, file, name, nesting, skip } = event.data;
    const outcome = event.type === 'test:pass' ? 'passed' : 'failed';
    const result = skip === undefined || skip === false ? outcome : 'skipped';
    const test: ReportedTest = { name, nesting, file, result, durationMs: details.duration_ms };
    yield `${JSON.stringify(test)}\n`;
  }
}
