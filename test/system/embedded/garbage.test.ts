/** Tests how a database collects garbage inside an application. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scratchDirectory } from '../program.ts';
import { Application } from './application.ts';

const purge = `
  await db.call('SETRANGE', 'key', '40000000', 'x');
  await db.call('FLUSHALL', 'SYNC');
  await db.call('MEMORY', 'PURGE');`;

test("a collection takes no memory in proportion to the application's heap", async (t) => {
  const code = `
    globalThis.objects = Array.from({ length: 3e6 }, (_, id) => ({ id }));
    const db = await open(directory, { inline: true });
    const before = process.resourceUsage().maxRSS;
    ${purge}
    console.log((process.resourceUsage().maxRSS - before) / 1024);
    await db.close();`;
  const [status, megabytes] = await new Application(t, scratchDirectory(t), code).end();
  assert.equal(status, '0');
  assert.ok(Number(megabytes) < 100, `${megabytes} MB`);
});

test("a collection leaves the application's --expose-gc as it was", async (t) => {
  for (const inline of [false, true]) {
    for (const [flag, type] of [
      ['--no-expose-gc', 'undefined'],
      ['--expose-gc', 'function'],
    ]) {
      const code = `
        (await import('node:v8')).setFlagsFromString('${flag}');
        const db = await open(directory, { inline: ${inline} });
        ${purge}
        console.log((await import('node:vm')).runInNewContext('typeof gc'));
        await db.close();`;
      assert.deepEqual(await new Application(t, scratchDirectory(t), code).end(), ['0', type]);
    }
  }
});

test('small scripts run in a heap that the application has nearly filled', async (t) => {
  const code = `
    const db = await open(directory, { inline: true });
    const { getHeapStatistics, setFlagsFromString } = await import('node:v8');
    setFlagsFromString('--expose-gc');
    const collect = (await import('node:vm')).runInNewContext('gc');
    globalThis.objects = [];
    for (let missing = 1; missing > 0; ) {
      collect();
      missing = 0.86 * 128 * 2 ** 20 - getHeapStatistics().used_heap_size;
      for (let i = 0; i < missing / 80_000; i++) objects.push(Array(10_000).fill(i));
    }
    const run = (script) => db.call('EVAL', script, '0').catch(({ message }) => message);
    const replies = new Set();
    for (let i = 0; i < 2000; i++) replies.add(await run("return #('x'):rep(9000) --" + (i % 300)));
    console.log([...replies].join());
    console.log(await run("local t = {} for i = 1, 1e8 do t[i] = 'x' .. i end"));
    console.log(await run('return 1'));
    await db.close();`;
  const flags = ['--max-old-space-size=128'];
  const lines = await new Application(t, scratchDirectory(t), code, flags).end();
  assert.match(lines.join('\n'), /^0\n9000\nERR not enough memory.*\n1$/);
});
