import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Host } from '../common/platform/host.ts';
import { SimServer } from '../platforms/sim/testing.ts';
import { checkReport, warnOfSystem } from './system-checks.ts';

function hostWith(runtimeVersion: string): Host {
  return { runtimeVersion, kernelSetting: () => undefined } as unknown as Host;
}

test('a Node version that is open to hash flooding causes a warning', () => {
  for (const version of ['v20.20.1', 'v20.9.5', 'v21.7.3', 'v22.22.1', 'v23.11.1', 'v24.14.0']) {
    const warnings: string[] = [];
    warnOfSystem(hostWith(version), (text) => warnings.push(text));
    assert.match(warnings.join(), /^WARNING This version of Node\.js is vulnerable/, version);
  }
  for (const version of ['v20.20.2', 'v20.21.0', 'v22.22.2', 'v24.14.1', 'v25.8.2', 'v26.0.0']) {
    assert.equal(checkReport(hostWith(version)).isGood, true, version);
  }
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
