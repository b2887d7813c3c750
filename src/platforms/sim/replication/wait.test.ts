/** A write that WAITAOF has confirmed survives a power failure on every disk that it counted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import { Digester } from '../../../database/engine/digest.ts';
import { digestOf, SimServer, someUnit, startOnMachine } from '../testing.ts';

const logged = ['--appendonly', 'yes', '--enable-debug-command', 'yes'];

test('writes that WAITAOF confirms survive a power failure, locally and on the replica', () => {
  const policies = ['everysec', 'always'];
  for (let seed = 1; seed <= repetitions(12); seed++) {
    const random = new Prng(seed);
    const primary = new SimServer(seed);
    const machine = primary.world.addMachine('replica');
    const own = [...logged, '--appendfsync', policies[seed % 2]];
    const others = [...logged, '--appendfsync', policies[random.below(2)]];
    primary.start([...own, '--repl-diskless-sync-delay', '0']);
    assert.ok(primary.isReady());
    startOnMachine(primary, machine, [...others, '--replicaof', primary.machine.address, '6379']);
    for (let units = 1 + random.below(30); units > 0; units--) {
      const unit = someUnit(random);
      primary.send(...unit);
      primary.answers(unit.length);
      primary.advance(random.below(150));
    }
    primary.ask('INCR', 'last');
    assert.deepEqual(primary.ask('WAITAOF', 1, 1, 0), [1, 1], `seed ${seed}`);
    const digest = digestOf(primary);
    primary.machine.crash();
    machine.crash();
    const replica = startOnMachine(primary, machine, others);
    assert.equal(new Digester(replica.engine.keyspace).dataSet(), digest, `seed ${seed}: replica`);
    primary.start(own);
    assert.ok(primary.isReady());
    assert.equal(digestOf(primary), digest, `seed ${seed}: primary`);
  }
});

test('WAITAOF never confirms unsynced data, and fails if the AOF is disabled', () => {
  const server = new SimServer(3);
  server.start([...logged, '--appendfsync', 'no']);
  assert.ok(server.isReady());
  assert.deepEqual(server.ask('WAITAOF', 1, 0, 0), [1, 0]);
  server.ask('SET', 'k', 'v');
  assert.deepEqual(server.ask('WAITAOF', 1, 0, 50), [0, 0]);
  assert.match(String(server.ask('WAITAOF', 2, 0, 50)), /value must between 0 and 1$/);
  server.ask('CONFIG', 'SET', 'appendonly', 'no');
  const error = /^-ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled/;
  assert.match(String(server.ask('WAITAOF', 1, 0, 50)), error);
});
