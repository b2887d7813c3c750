/**
 * The reporter that `test-process.ts` gives to `node --test`. It prints one of Node's formats, and
 * appends one JSON line per test to a file. The query of its URL has the `format` and the `path`.
 *
 * Two separate reporters would be simpler, but Node 20.0 then loses the end of a long report.
 */
import { appendFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { spec, type TestEvent, tap } from 'node:test/reporters';

export interface ReportedTest {
  readonly name: string;
  /** 0 for a test at the top level of its file. */
  readonly nesting: number;
  /** The module that declared the test. The first releases of Node 20 do not report it. */
  readonly file: string | undefined;
  readonly result: 'passed' | 'failed' | 'skipped';
  readonly durationMs: number;
}

const query = new URL(import.meta.url).searchParams;

// biome-ignore lint/style/noDefaultExport: Node requires it of a reporter
export default async function* report(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  const all = recorded(events, query.get('path') ?? '');
  yield* query.get('format') === 'tap' ? tap(all) : Readable.from(all).pipe(new spec());
}

async function* recorded(
  events: AsyncIterable<TestEvent>,
  path: string,
): AsyncGenerator<TestEvent, void> {
  for await (const event of events) {
    yield event;
    if (event.type !== 'test:pass' && event.type !== 'test:fail') continue;
    const { details, file, name, nesting, skip } = event.data;
    const outcome = event.type === 'test:pass' ? 'passed' : 'failed';
    const result = skip === undefined || skip === false ? outcome : 'skipped';
    const test: ReportedTest = { name, nesting, file, result, durationMs: details.duration_ms };
    appendFileSync(path, `${JSON.stringify(test)}\n`);
  }
}
