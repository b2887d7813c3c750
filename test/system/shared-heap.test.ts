/**
 * All consumers of the JavaScript heap share one limit. Only a real process shows that it holds.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import { Client, Server } from '../sweep/server.ts';
import { encode } from '../sweep/template.ts';
import { until } from '../until.ts';

const program = await shippedProgram('starling-server');
const closed = '-closed';

type Ask = (template: string, size?: number) => Promise<string>;

/** Returns a function that opens a connection. */
async function start(t: TestContext): Promise<() => Ask> {
  const server = await Server.start({ program, heapMb: 56 }, ['--search-timeout', '0']);
  t.after(() => server.stop());
  return () => {
    const client = new Client(server);
    t.after(() => client.close());
    return (template, size = 0) =>
      client.exchange(encode(template, size)).then(String, () => closed);
  };
}

async function firstError(grow: (round: number) => Promise<string>): Promise<string> {
  for (let round = 1; round < 500; round++) {
    const error = /^-.*/m.exec(await grow(round));
    if (error !== null) return error[0];
  }
  return assert.fail('nothing was refused');
}

test('all consumers fill the heap together, and the server keeps serving', async (t) => {
  const connect = await start(t);
  const ask = connect();
  await ask(`each TS.CREATE s# CHUNK_SIZE 48 LABELS n # long #${'x'.repeat(1000)}`, 4000);
  await ask(`FT.CREATE i SCHEMA n NUMERIC & each HSET k# n # t #${'x'.repeat(4000)}`, 100);
  await ask(
    'FUNCTION LOAD #!lua~name=l\nlocal~t={}~' +
      "redis.register_function('f',function()~table.insert(t,('x'):rep(5e5))~end)",
  );
  const subscriber = connect();
  const consumers: [RegExp, (round: number) => Promise<string>][] = [
    [/not enough memory/, () => ask('FCALL f 0')],
    [/closed/, (i) => subscriber(`SUBSCRIBE ( ${i}:#${'x'.repeat(1000)} )`, 300)],
    [/heap/, () => ask('FT.AGGREGATE i * LOAD 1 @t SORTBY 1 @t MAX 100 WITHCURSOR COUNT 1')],
    [/heap/, (i) => ask(`FT.DICTADD d${i} ( ${i}:# )`, 6000)],
    [/heap/, (i) => ask(`ACL SETUSER u${i} ( &${i}:#${'x'.repeat(100)} )`, 1000)],
  ];
  const found = '*1\r\n$2\r\ns7\r\n';
  assert.equal(await ask('TS.QUERYINDEX n=7'), found);
  for (const [, grow] of consumers) assert.doesNotMatch(await grow(0), /^-/m);
  for (const [refusal, grow] of consumers) assert.match(await firstError(grow), refusal);
  assert.equal(await ask('TS.QUERYINDEX n=7'), found);
  assert.match(await connect()('WATCH k & MULTI & INCR k & EXEC'), /:1\r\n$/);
  await ask('FUNCTION FLUSH');
  // After the refusals, the server waits a moment before it collects garbage again.
  await until(async () => (await ask("EVAL return~('x'):rep(4e6):len() 0")) === ':4000000\r\n');
});

test('a query with very many terms runs or is refused', async (t) => {
  const ask = (await start(t))();
  await ask('FT.CREATE i SCHEMA t TEXT & HSET doc t <k#~>', 20_000);
  assert.equal(await ask('FT.SEARCH i <k#~> NOCONTENT', 10_000), '*2\r\n:1\r\n$3\r\ndoc\r\n');
  assert.equal(await ask('FT.SEARCH i <m#~>', 50_000), '*1\r\n:0\r\n');
  for (const query of ['<k#~>', '<k1~>', '<M#ing~>']) {
    assert.match(await ask(`FT.SEARCH i ${query} NOCONTENT`, 90_000), /^\*|^-SEARCH_LIMIT_OVER/);
  }
});
