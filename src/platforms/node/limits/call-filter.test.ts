import assert from 'node:assert/strict';
import { test } from 'node:test';
import { filterMayKill } from './call-filter.ts';

test("any system call filter may kill, except a container runtime's", () => {
  const mayKill = (mode: number, marker = '', environment = {}): boolean => {
    const files = { '/proc/self/status': `Seccomp:\t${mode}\n`, [marker]: '' };
    return filterMayKill((path) => files[path], environment);
  };
  assert.equal(mayKill(0, '', { INVOCATION_ID: '1' }), false);
  assert.equal(mayKill(2), true);
  assert.equal(mayKill(2, '', { INVOCATION_ID: '1', STARLING_OPTIONAL_CALLS: 'yes' }), false);
  assert.equal(mayKill(2, '/.dockerenv'), false);
  assert.equal(mayKill(2, '', { KUBERNETES_SERVICE_HOST: 'api' }), false);
  assert.equal(mayKill(2, '/.dockerenv', { INVOCATION_ID: '1' }), true);
  assert.equal(
    filterMayKill(() => undefined, {}),
    true,
  );
});
