/** A short use of each feature that depends on the browser, for every way to load the library. */
import type { open as Open } from '../../src/api/browser/index.ts';

/** Its source text runs in the browser, so it must refer to nothing outside it. */
export async function smoke(open: typeof Open): Promise<unknown[]> {
  const twice = {
    access: 'read',
    args: ['bytes'],
    run: (...all: string[][]) => `${all[2]}`.repeat(2),
  };
  const db = await open({ modules: [{ name: 'test', commands: { twice } }] });
  await db.call('SET', 'text', 'é'.repeat(100));
  await db.call('FT.CREATE', 'i', 'ON', 'JSON', 'SCHEMA', '$.t', 'AS', 't', 'TEXT');
  await db.call('JSON.SET', 'doc', '$', '{"t":"running birds"}');
  await db.call('VADD', 'vectors', 'VALUES', 2, 1, 0, 'east');
  await db.call('VADD', 'vectors', 'VALUES', 2, 0, 1, 'north');
  const copy = await open({ rdb: await db.dump() });
  const results = [
    await db.call('twice', 'ü'),
    await db.call('EVAL', 'return #redis.call("GET", KEYS[1])', 1, 'text'),
    await db.call('BLPOP', 'nothing', 0.01),
    (await copy.call('GET', 'text')) === 'é'.repeat(100),
    await copy.call('FT.SEARCH', 'i', 'bird', 'NOCONTENT'),
    await copy.call('VSIM', 'vectors', 'VALUES', 2, 0.1, 1, 'COUNT', 1),
  ];
  await Promise.all([db.close(), copy.close()]);
  return results;
}

export const smokeResults = ['üü', 200, null, true, [1, 'doc'], ['north']];
