/** Conformance tests for locks. Numbers in parentheses refer to the invariants in `locks.ts`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Failure } from './failure.ts';
import { type Lock, lockedCode } from './locks.ts';
import {
  codeOf,
  failureCode,
  type MakeTrial,
  on,
  outcome,
  succeeded,
  success,
} from './trial.conformance.ts';

export function locksConformance(name: string, make: MakeTrial): void {
  test(
    `${name}: a held lock is refused with the name of its holder, until it is released (1)`,
    on(make, async (trial) => {
      const { host, locks } = trial.platform;
      const path = `${trial.directory}/a.lock`;
      const first = await success<Lock>(trial, (done) => locks.take(path, 'port 1', done));
      const refusal = new Failure(lockedCode, `process ${host.pid} on ${host.hostname} (port 1)`);
      assert.deepEqual(await outcome(trial, (done) => locks.take(path, 'port 2', done)), refusal);
      assert.deepEqual(locks.takeNow(`${trial.directory}/./a.lock`, 'port 2'), refusal);
      succeeded(locks.takeNow(`${trial.directory}/b.lock`, 'another path')).release();
      assert(first.isHeld());
      first.release();
      const second = succeeded(locks.takeNow(path, 'port 2'));
      assert.deepEqual([first.isHeld(), second.isHeld()], [false, true]);
      first.release();
      assert.equal(await failureCode(trial, (done) => locks.take(path, '', done)), lockedCode);
      second.release();
      assert.deepEqual(trial.platform.disk.readDirectoryNow(trial.directory), []);
    }),
  );

  test(
    `${name}: a lock can have a long path, but its directory must exist (3)`,
    on(make, async ({ directory, platform: { disk, locks } }) => {
      const deep = `${directory}/${'d'.repeat(200)}`;
      assert.equal(codeOf(locks.takeNow(`${deep}/a.lock`, '')), 'ENOENT');
      assert.equal(disk.mkdirNow(deep), undefined);
      const lock = succeeded(locks.takeNow(`${deep}/a.lock`, ''));
      assert.equal(codeOf(locks.takeNow(`${deep}/a.lock`, '')), lockedCode);
      lock.release();
    }),
  );
}
