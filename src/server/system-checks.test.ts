import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Host } from '../common/platform/host.ts';
import { SimServer } from '../platforms/sim/testing.ts';
import { checkReport, warnOfSystem } from './system-checks.ts';

test('a harmful kernel setting causes a warning, and fails the check', () => {
  const hostWith = (clock: string): Host =>
    ({ kernelSetting: (name) => (name === 'clocksource' ? clock : undefined) }) as Host;
  const warnings: string[] = [];
  for (const clock of ['tsc', 'xen']) warnOfSystem(hostWith(clock), (text) => warnings.push(text));
  assert.equal(warnings.length, 1);
  assert.match(warnings[0], /^WARNING The system clock source is 'xen'/);
  assert.equal(checkReport(hostWith('tsc')).isGood, true);
  assert.equal(checkReport(hostWith('xen')).isGood, false);
});

test('in a small container, the warning follows the sizing rule and says what fits', () => {
  const adviceFor = (...args: string[]): string | undefined => {
    const server = new SimServer(1);
    server.start(args, (platform) => {
      Object.assign(platform.host, { memoryLimitBytes: () => 2 ** 28, discardPages: () => false });
      return platform;
    });
    assert(server.isReady());
    return /WARNING: maxmemory .* container's .* below (\w+)/.exec(
      server.machine.lines.join(),
    )?.[1];
  };
  assert.equal(adviceFor('--maxmemory', '60%'), '80mb');
  assert.equal(adviceFor('--maxmemory', '80mb'), undefined);
  assert.equal(adviceFor('--maxmemory', '80mb', '--appendonly', 'yes'), '48mb');
  assert.equal(adviceFor('--maxmemory', '20mb', '--appendonly', 'yes'), undefined);
});

test('a maxmemory that leaves no room for the runtime causes a warning', () => {
  const logOf = (maxmemory: string): string => {
    const server = new SimServer(1);
    server.start(['--maxmemory', maxmemory]);
    assert(server.isReady());
    return server.machine.lines.join('\n');
  };
  assert.doesNotMatch(logOf('60%'), /WARNING: maxmemory/);
  assert.match(logOf('99%'), /WARNING: maxmemory \(4055mb\) .* machine's memory \(4096mb\)/);
});
