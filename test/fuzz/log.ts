/**
 * Fuzzes AOFs and their manifests. The server must either refuse to start, with a reason and
 * without changing the files, or start and have the same data after a restart.
 */
import assert from 'node:assert/strict';
import { latin1, latin1Bytes } from '../../src/common/base/bytes.ts';
import {
  emptyManifest,
  formatManifest,
  parseManifest,
  withNewBase,
  withNewIncrement,
  withRewritten,
} from '../../src/database/persistence/aof/manifest.ts';
import { digestOf, putFile, SimServer, someUnit } from '../../src/platforms/sim/testing.ts';
import type { Target } from './target.ts';

const on = ['--appendonly', 'yes', '--enable-debug-command', 'yes'];
const directory = '/appendonlydir';
const manifestPath = `${directory}/appendonly.aof.manifest`;
const incrementName = 'appendonly.aof.1.incr.aof';
const unitsMax = 30;
/** The memory allowed per byte of the AOF, and the fixed allowance. */
const growthMax = 200;
const growthFree = 40_000_000;

export const logs: Target = {
  name: 'aof',
  make(random) {
    const server = new SimServer(random.below(1000));
    server.start([...on, '--aof-timestamp-enabled', random.chance(0.5) ? 'yes' : 'no']);
    assert(server.isReady());
    for (let i = random.below(unitsMax); i >= 0; i--) {
      const unit = someUnit(random);
      server.send(...unit);
      server.answers(unit.length);
    }
    server.ask('SET', 'last', '1');
    return server.content(`${directory}/${incrementName}`).slice();
  },
  read(bytes, random) {
    const server = new SimServer(1);
    server.start(on, (platform) => {
      putFile(platform, `${directory}/${incrementName}`, bytes);
      return putFile(platform, manifestPath, latin1Bytes(`file ${incrementName} seq 1 type i\n`));
    });
    if (!server.isReady()) {
      assertRefused(server);
      assert.deepEqual(server.content(`${directory}/${incrementName}`), bytes);
      return false;
    }
    const used = /used_memory:(\d+)/.exec(String(server.ask('INFO', 'memory')))?.[1];
    assert.ok(Number(used) <= growthFree + growthMax * bytes.length);
    if (random.chance(0.3)) assertStartsAgain(server);
    return true;
  },
};

export const manifests: Target = {
  name: 'manifest',
  make(random) {
    const name = random.chance(0.5) ? 'appendonly.aof' : 'an odd\x01 "name"';
    let manifest = emptyManifest;
    for (let i = random.below(4); i >= 0; i--) {
      manifest = withNewIncrement(withNewBase(manifest, name, random.chance(0.5)), name);
      if (random.chance(0.7)) manifest = withRewritten(manifest, 1);
    }
    return latin1Bytes(formatManifest(manifest));
  },
  read(bytes, random) {
    const text = latin1(bytes, 0, bytes.length);
    const manifest = parseManifest(text);
    if (random.chance(0.05)) {
      const server = new SimServer(1);
      server.start(on, (platform) => putFile(platform, manifestPath, bytes));
      if (!server.isReady()) assertRefused(server);
    }
    if ('error' in manifest) {
      assert.notEqual(manifest.error, '');
      return false;
    }
    assert.deepEqual(parseManifest(formatManifest(manifest)), manifest);
    return true;
  },
};

function assertRefused({ machine }: SimServer): void {
  assert.ok(machine.lines.some((line) => line.includes(' # ')));
}

function assertStartsAgain(server: SimServer): void {
  server.send(['SELECT', 0], ['MULTI'], ['SET', 'new', 'value'], ['EXEC']);
  server.answers(4);
  const digest = digestOf(server);
  server.machine.stop();
  server.start(on);
  assert(server.isReady());
  assert.equal(digestOf(server), digest);
}
