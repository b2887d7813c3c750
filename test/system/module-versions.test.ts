/** The typed client and a server that has another version of the module. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { Redis } from 'ioredis';
import { startServer as startInProcess, startRaft } from '../../src/api/testkit/index.ts';
import { commandsOf, type Declaration } from '../../src/common/module-api/index.ts';
import { until } from '../until.ts';
import { Application } from './embedded/application.ts';
import {
  type Change,
  expectRightWrites,
  moduleCode,
  refusal,
  trafficCode,
  warningsIn,
} from './module-releases.ts';
import { scratchDirectory, startServer } from './program.ts';

type Declared = Partial<Declaration>;

const moduleOf = (version: number, declared: Declared, name = 'm.c') => ({
  name: 'm',
  version,
  commands: { [name]: { access: 'read', ...declared, run: () => ['ran'] } },
});

function connect(t: TestContext, options: object): Redis {
  const redis = new Redis(options);
  t.after(() => redis.disconnect());
  return redis;
}

function call(
  module: ReturnType<typeof moduleOf>,
  redis: Redis,
  ...input: unknown[][]
): Promise<unknown> {
  const [method] = Object.values<(...lists: unknown[][]) => Promise<unknown>>(
    commandsOf(module, redis),
  );
  return method(...input).then(String, ({ message }) => message);
}

/** Two declarations, the call of the one that has each, and the outcome in both directions. */
const changes: readonly (readonly [Declared, Declared, number[], number[], RegExp])[] = [
  [{ args: ['integer'] }, { args: ['integer'], optional: ['string'] }, [0, 1], [0, 1], /^ran/],
  [{ args: ['integer', 'string'] }, { args: ['number', 'bytes'] }, [0, 2], [0, 2], /^ran/],
  [{ optional: ['string', 'string'] }, { rest: 'string' }, [0, 2], [0, 2], /^ran/],
  [{ keys: 1 }, { keys: ['bytes'], access: 'write' }, [1, 0], [1, 0], /^ran/],
  [{}, { compatibleSince: 2 }, [0, 0], [0, 0], /changed incompatibly in version 2/],
  [{ args: ['string'] }, { args: ['string', 'string'] }, [0, 1], [0, 2], /number of arguments/],
  [{ args: ['string', 'integer'] }, { args: ['integer', 'string'] }, [0, 2], [0, 2], /types/],
  [{ args: ['number', 'integer'] }, { args: ['integer', 'number'] }, [0, 2], [0, 2], /types/],
  [
    { args: ['string'], rest: 'string' },
    { args: ['string'], rest: 'number' },
    [0, 3],
    [0, 3],
    /types/,
  ],
  [{ keys: 2 }, { keys: 1, args: ['string'] }, [2, 0], [1, 1], /other keys/],
  [
    { keys: 1, rest: 'string' },
    { restKeys: 'string', rest: 'string' },
    [1, 1],
    [1, 0],
    /other keys/,
  ],
];

test("a call runs only if it fits the server's declaration, whichever side is newer", async (t) => {
  const warn = t.mock.method(process, 'emitWarning', () => {});
  const named = (i: number, side: 0 | 1) => moduleOf(side + 1, changes[i][side], `m.c${i}`);
  for (const [own, other] of [
    [0, 1],
    [1, 0],
  ] as const) {
    const commands = Object.assign({}, ...changes.map((_, i) => named(i, other).commands));
    const server = await startInProcess({ modules: [{ ...named(0, other), commands }] });
    t.after(() => server.close());
    const redis = connect(t, server.ioredis);
    const versions =
      `the caller has version ${own + 1} of the module 'm', ` +
      `and the server has version ${other + 1}`;
    for (const [i, change] of changes.entries()) {
      const input = change[own === 0 ? 2 : 3].map((count) => new Array(count).fill(1));
      const outcome = String(await call(named(i, own), redis, ...input));
      assert.match(outcome, change[4], `change ${i}`);
      assert.ok(outcome === 'ran' || outcome.endsWith(versions), outcome);
    }
    assert.equal(
      await call(moduleOf(own + 1, {}, 'm.new'), redis),
      `ERR unknown command 'm.new': ${versions}`,
    );
    assert.equal(server.commands.filter(([name]) => name === 'M.C0:TYPED').length, 1);
    assert.deepEqual(await redis.call('M.C4'), ['ran']);
  }
  assert.deepEqual(
    warn.mock.calls.map(({ arguments: [text] }) => text),
    [
      "This process has version 1 of the module 'm', but the server runs version 2",
      "This process has version 2 of the module 'm', but the server runs version 1",
    ],
  );
});

test('versions on the same side of a change are compatible, also through a Raft follower', async (t) => {
  t.mock.method(process, 'emitWarning', () => {});
  const marked = { access: 'write', compatibleSince: 2 } as const;
  const group = await startRaft({ modules: [moduleOf(3, marked)] });
  t.after(() => group.close());
  const redis = connect(t, group.followers[0].ioredis);
  for (const version of [2, 3, 4])
    assert.equal(await call(moduleOf(version, marked), redis), 'ran');
  assert.match(String(await call(moduleOf(1, {}), redis)), /^WRONGVERSION/);
  assert.match(String(await call(moduleOf(4, { compatibleSince: 4 }), redis)), /in version 4/);
  for (const suffix of [
    ':',
    ':typed',
    ':typed:',
    ':typed:m:1:1:0:x1',
    `:typed:m:3:2:0:${'s1'.repeat(3000)}`,
  ]) {
    await assert.rejects(redis.call(`m.c${suffix}`), /unknown command/);
  }
  await assert.rejects(redis.call('m.c:typed:m:3:2:0:s9999999999'), /number of arguments/);
  await assert.rejects(
    startInProcess({ modules: [moduleOf(1, marked)] }),
    /compatibleSince must be/,
  );
});

async function serverWith(t: TestContext, change: Change, ...args: string[]) {
  const path = join(scratchDirectory(t), 'limit.cjs');
  writeFileSync(path, `module.exports = ${moduleCode[change]};`);
  return startServer(t, [
    '--save',
    '',
    '--repl-diskless-sync-delay',
    '0',
    '--loadmodule',
    path,
    ...args,
  ]);
}

for (const change of ['compatible', 'incompatible'] as const) {
  test(`a rolling deployment with a failover makes no wrong write: ${change} change`, async (t) => {
    const old = await serverWith(t, 'first');
    const next = await serverWith(t, change, '--replicaof', '127.0.0.1', String(old.port));
    // As with Sentinel, the library reconnects and sends the refused command again.
    const connectCode = `const client = new Redis({ host: '127.0.0.1', port: ${old.port},
        reconnectOnError({ message }) {
          if (!message.startsWith('READONLY')) return false;
          client.options.port = ${next.port};
          return 2;
        } });
      const close = () => client.quit();`;
    const [before, after] = (['first', change] as const).map(
      (one) => new Application(t, '', trafficCode(one, connectCode)),
    );
    const isBroken = change === 'incompatible';
    assert.equal(await before.line(), 'OK');
    assert.equal(await after.line(), isBroken ? refusal(2, 1) : 'OK');
    const [primary, replica] = [old, next].map(({ port }) =>
      connect(t, { host: '127.0.0.1', port }),
    );
    await until('the replica is online', async () => /state=online/.test(await primary.info()));
    await primary.call('FAILOVER');
    if (isBroken) {
      assert.equal(await before.line(), refusal(1, 2));
      assert.equal(await after.line(), 'OK');
    } else await until('the old release has met the new server', () => before.errors !== '');
    for (const application of [before, after]) {
      application.child.stdin?.end();
      assert.deepEqual(await application.end(), ['0']);
      assert.equal(warningsIn(application.errors).length, isBroken ? 0 : 1, application.errors);
    }
    await expectRightWrites((...words) => replica.call(...words), change);
  });
}
