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
