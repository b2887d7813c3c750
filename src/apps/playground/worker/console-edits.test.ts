/** Applies the console's edits to the playground's server, with and without scripts. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { bytesOf, errorOf, numberOf } from '../../../common/replies/reply.ts';
import { applyChange, type EditedKey } from '../../console/model/apply-change.ts';
import { type Container, containers } from '../../console/model/containers.ts';
import { readShownKey } from '../../console/model/shown-key.ts';
import { Database } from './database.ts';

async function start(t: TestContext) {
  const database = new Database(() => {});
  t.after(() => database.close());
  await database.open(undefined);
  const run: EditedKey['run'] = (commands, stringBytes) =>
    database.run('browser', commands as string[][], stringBytes);
  const ask = async (lines: string) => {
    const replies = await run(lines.split('; ').map((line) => line.split(' ')));
    assert.deepEqual(replies.map(errorOf).filter(Boolean), []);
    return replies.at(-1);
  };
  const firstPage = async (container: Container) => {
    const { details, start } = container;
    const [reply] = await run([container.readPage('k', start, 20)]);
    const { elements } = container.page(reply, start, 20);
    const more = details ? await run(details.read('k', elements)) : [];
    return elements.map((it, i) => ({
      ...it,
      parts: [...it.parts, ...(details?.parts(more, i) ?? [])],
    }));
  };
  return { ask, firstPage, run };
}

/** A key, and what another client makes of it. Most changes keep the type and the size. */
const rivals = [
  ['SET k mine', 'SET k your'],
  ['SET k 1 PXAT 9000000000000', 'SET k 1 PXAT 9000000000001'],
  ['SETRANGE k 50000 a', 'SETRANGE k 50000 b'],
  ['HSET k owner a', 'HSET k owner b'],
  ['HSET k a 1', 'HSET k b 1'],
  ['RPUSH k a b', 'LMOVE k k LEFT RIGHT'],
  ['SADD k a', 'SADD k b; SREM k a'],
  ['ZADD k 1.5 a', 'ZADD k 2.5 a'],
  ['XADD k 1-1 f v', 'XADD k MAXLEN 1 2-1 f v'],
  ['ARSET k 5 a', 'ARSET k 5 b'],
  ['VADD k VALUES 1 1 a', 'VSETATTR k a {"n":1}'],
  ['JSON.SET k $ {"a":1}', 'JSON.SET k $.a 2'],
  ['TS.ADD k 1 1', 'TS.ADD k 2 1'],
  ['BF.ADD k a', 'BF.ADD k b'],
  ['CF.ADD k a', 'CF.ADD k b'],
  ['CMS.INITBYDIM k 10 2', 'CMS.INCRBY k a 1'],
  ['TDIGEST.CREATE k', 'TDIGEST.ADD k 1'],
];

slowTest('a key of any type is deleted only as it was shown', async (t) => {
  const { ask, firstPage, run } = await start(t);
  for (const mayScript of [true, false]) {
    for (const [setUp, rival] of rivals) {
      const type = bytesOf(await ask(`${setUp}; TYPE k`));
      const size = type === 'string' ? numberOf(await ask('STRLEN k')) : 0;
      const key = { firstPage, mayScript, name: 'k', run, size, type };
      const show = async () => {
        const { expiry, value } = await readShownKey(key);
        return { bases: [...value, ...expiry], commands: [['UNLINK', 'k']] };
      };
      const stale = await show();
      await ask(rival);
      await assert.rejects(applyChange(key, stale), /Nothing was written/, rival);
      assert.equal(await applyChange(key, await show()), 1, rival);
    }
  }
});

test('a list element is removed at maxmemory, whichever occurrence it is', async (t) => {
  const { ask, firstPage, run } = await start(t);
  const cases = [
    [false, 0, 'b,a,c,a'],
    [false, 4, 'a,b,a,c'],
    [true, 1, 'a,a,c,a'],
    [true, 2, 'a,b,c,a'],
  ] as const;
  for (const [mayScript, index, expected] of cases) {
    await ask('CONFIG SET maxmemory 0; DEL k; RPUSH k a b a c a; CONFIG SET maxmemory 1');
    const removal = containers.list.remove('k', (await firstPage(containers.list))[index]);
    await applyChange({ mayScript, name: 'k', run, type: 'list' }, removal);
    assert.equal(String(await ask('LRANGE k 0 -1')), expected);
  }
});
