/** Tests the `port` option of `open`, also where another process owns the database. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { type TestContext, test } from 'node:test';
import { scratchDirectory } from '../program.ts';
import { Application, open, testModes } from './application.ts';

async function ask(port: number | undefined, line: string): Promise<string> {
  const socket = connect(Number(port), '127.0.0.1').end(`${line}\r\n`);
  return (await socket.toArray()).join('').trim();
}

/** Its first line is its port. */
function application(t: TestContext, directory: string, options: object): Application {
  const all = JSON.stringify({ inline: true, ...options });
  return new Application(
    t,
    directory,
    `console.log((await open(directory, ${all})).port); stay();`,
  );
}

testModes('port 0 listens on a free port, and prefers the previous one', async (t, inline) => {
  const directory = scratchDirectory(t);
  const first = await open(directory, { inline, port: 0 });
  t.after(() => first.close());
  assert.equal(await ask(first.port, 'INCR n'), ':1');
  await first.close();
  await using second = await open(directory, { inline, port: 0 });
  assert.equal(await ask(second.port, 'INCR n'), ':2');
  assert.equal(second.port, first.port);
});

test('an owner without a port opens one for all who ask, and the next owner keeps it', async (t) => {
  const directory = scratchDirectory(t);
  const script = application(t, directory, {});
  assert.equal(await script.line(), 'undefined');
  const guarded = open(directory, { port: 0, directives: { user: ['default', 'off'] } });
  await assert.rejects(guarded, /has no port, and may differ in user/);
  await assert.rejects(open(directory, { port: 0, directives: { requirepass: 'a' } }), /AUTH/);
  const other = application(t, directory, { port: 0 });
  await using db = await open(directory, { inline: true, port: 0 });
  assert.equal(await other.line(), String(db.port));
  assert.equal(await ask(db.port, 'INCR n'), ':1');
  const mistaken = application(t, directory, { port: 1 });
  assert.deepEqual(await mistaken.end(), ['1']);
  assert.match(mistaken.errors, new RegExp(`which listens on port ${db.port}\\b`));
  const owned = once(db as never, 'owner');
  await other.kill();
  await script.kill();
  await owned;
  assert.equal(await ask(db.port, 'INCR n'), ':2');
});
