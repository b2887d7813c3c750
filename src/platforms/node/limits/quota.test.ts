import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quota, spareTasks } from './quota.ts';

test("a container's quota is read from cgroup v1 and v2", () => {
  const files = (of: Readonly<Record<string, string>>) => (path: string) =>
    of[path.replace('/sys/fs/cgroup/', '')];
  assert.equal(quota(files({ 'cpu.max': '250000 100000\n' })), 3);
  assert.equal(quota(files({ 'cpu.max': 'max 100000\n' })), Number.POSITIVE_INFINITY);
  const old = {
    '/proc/self/cgroup': '3:cpuset:/\n2:cpu,cpuacct:/docker/x\n',
    'cpu/cpu.cfs_quota_us': '50000\n',
    'cpu/cpu.cfs_period_us': '100000\n',
  };
  assert.equal(quota(files(old)), 1);
  assert.equal(quota(files({ ...old, 'cpu/cpu.cfs_quota_us': '-1\n' })), Number.POSITIVE_INFINITY);
  assert.equal(quota(files({})), Number.POSITIVE_INFINITY);
});

test('the limits of a systemd unit and of its slice are read', () => {
  const files: Readonly<Record<string, string>> = {
    '/proc/self/cgroup': '0::/system.slice/a.service\n',
    'system.slice/cpu.max': '400000 100000\n',
    'system.slice/pids.max': '100\n',
    'system.slice/pids.current': '98\n',
    'system.slice/a.service/cpu.max': '150000 100000\n',
    'system.slice/a.service/pids.max': '10\n',
    'system.slice/a.service/pids.current': '7\n',
  };
  const textOf = (path: string): string => files[path.replace('/sys/fs/cgroup/', '')];
  assert.deepEqual([quota(textOf), spareTasks(textOf)], [2, 2]);
});
