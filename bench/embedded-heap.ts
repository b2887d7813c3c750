/**
 * Measures what a database costs an application that has a large heap. Each application first idles
 * and then works, with no database, with one on a thread, with an inline one, and with the test
 * kit's server. The memory limit, which needs Linux and root, leaves 136 MB besides the heap.
 *
 *   node bench/embedded-heap.ts [MEGABYTES]...   the heaps; by default 20, 120 and 500
 *     --modes none,thread,inline,kit                  by default, the first three
 *     --node PATH                                     the application's Node.js
 *     --package DIRECTORY                             another build's dist/package
 */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { bundleIfOld } from '../scripts/bundle.ts';
import { table } from './harness/report.ts';
import { temporaryDirectory } from './harness/server.ts';
import { limited } from './peak-memory/cache.ts';

const cwd = join(import.meta.dirname, '..');
const ownPackage = join(import.meta.dirname, '../dist/package');
const { positionals, values: options } = parseArgs({
  allowPositionals: true,
  options: {
    modes: { type: 'string', default: 'none,thread,inline' },
    node: { type: 'string', default: process.execPath },
    package: { type: 'string', default: ownPackage },
  },
});
const MB = 1024 * 1024;

/** It idles for longer than a server waits before it collects garbage. */
const application = `
  import { readFileSync } from 'node:fs';
  import { monitorEventLoopDelay } from 'node:perf_hooks';
  import { setTimeout as sleep } from 'node:timers/promises';
  import { getHeapStatistics } from 'node:v8';
  const [root, directory, mode, heapBytes] = process.argv.slice(1);
  const status = (name) =>
    1024 * readFileSync('/proc/self/status', 'latin1').match(name + ':\\\\s+(\\\\d+)')[1];

  globalThis.objects = [];
  const { used_heap_size: emptyBytes } = getHeapStatistics();
  while (getHeapStatistics().used_heap_size < emptyBytes + Number(heapBytes)) {
    objects.push(Array.from({ length: 1000 }, (_, id) => ({ id, tags: [id], owner: { id } })));
  }
  const startBytes = status('VmHWM') - status('RssFile');

  let db;
  if (mode === 'kit') {
    const { port } = await (await import(root + '/index.js')).startServer();
    db = new (await import('ioredis')).Redis(port, '127.0.0.1');
  } else if (mode !== 'none') {
    db = await (await import(root + '/embedded.js')).open(directory, { inline: mode === 'inline' });
  }
  const call = (...words) => db?.call(...words);
  const script = "return #redis.call('GET', KEYS[1])";
  await call('EVAL', 'return 1', '0');

  const delays = monitorEventLoopDelay({ resolution: 1 });
  delays.enable();
  await sleep(6000);
  const value = 'x'.repeat(16_000);
  const recent = [];
  let waitMs = 0;
  for (let i = 0; i < 1500; i++) {
    recent[i % 500] = Buffer.alloc(32_000, i);
    const startMs = performance.now();
    await call('SET', 'key:' + (i % 500), value);
    await call('EVAL', script, '1', 'key:' + (i % 500));
    waitMs = Math.max(waitMs, performance.now() - startMs);
    await sleep(1);
  }
  const addedBytes = status('VmHWM') - status('RssFile') - startBytes;
  console.log(JSON.stringify([delays.max / 1e6, waitMs, addedBytes / 2 ** 20]));
  process.exit();`;

function measure(heapBytes: number, limitBytes: number | undefined, mode: string): string[] {
  const directory = temporaryDirectory();
  // Node.js would otherwise give the heap only half of the limit.
  const heapFlag = `--max-old-space-size=${Math.max(256, (1.5 * heapBytes) / MB)}`;
  const node = [options.node, heapFlag, '--input-type=module', '-e', application];
  const words = [...node, options.package, directory, mode, `${heapBytes}`];
  const [program, ...args] = limitBytes === undefined ? words : limited(words, limitBytes);
  const numbers: number[] = JSON.parse(execFileSync(program, args, { cwd, encoding: 'utf8' }));
  rmSync(directory, { recursive: true });
  return numbers.map((number) => number.toFixed(0));
}

if (options.package === ownPackage) await bundleIfOld();
const rows: string[][] = [];
for (const heap of positionals.length === 0 ? [20, 120, 500] : positionals.map(Number)) {
  for (const limit of [undefined, heap + 136]) {
    for (const mode of options.modes.split(',')) {
      const results = measure(heap * MB, limit && limit * MB, mode);
      rows.push([`${heap}`, `${limit ?? 'none'}`, mode, ...results]);
    }
  }
}
const measured = ['Longest event-loop delay (ms)', 'Longest wait (ms)', 'Peak growth (MB)'];
console.log(table(['Heap (MB)', 'Limit (MB)', 'Database', ...measured], rows));
