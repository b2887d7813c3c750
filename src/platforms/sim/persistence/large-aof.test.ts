/** Loads an AOF whose commands cross the borders of the chunks in which it is read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { failure } from '../../../common/platform/failure.ts';
import { FaultyDisk } from '../platform/faulty-disk.ts';
import { putFile, SimServer } from '../testing.ts';

const path = '/appendonlydir/appendonly.aof.1.incr.aof';
/** Some values end within a chunk of 512 KiB, some in the next, and one spans several. */
const values = [300_000, 7, 400_000, 1_700_000, 524_288, 90, 600_000, 450_000, 300_000].map(
  (length, i) => Array.from({ length: length / 7 }, (_, j) => 1e6 + i + j).join(''),
);
const commands = values
  .map((value, i) => `*3\r\n$3\r\nSET\r\n$1\r\n${i}\r\n$${value.length}\r\n${value}\r\n`)
  .join('');

function started(text: string, failingRead = -1): SimServer {
  const server = new SimServer(1);
  let reads = 0;
  server.start(['--appendonly', 'yes'], (platform) => {
    platform.disk.mkdirNow('/appendonlydir');
    const manifest = 'file appendonly.aof.1.incr.aof seq 1 type i\n';
    putFile(platform, '/appendonlydir/appendonly.aof.manifest', latin1Bytes(manifest));
    putFile(platform, path, latin1Bytes(text));
    const disk = new FaultyDisk(platform.disk, (call, name) => {
      const fails = call === 'read' && name.endsWith('.incr.aof') && reads++ === failingRead;
      return fails ? { failure: failure('EIO'), doneBytes: 0 } : undefined;
    });
    return { ...platform, disk };
  });
  return server;
}

for (const [name, tail] of Object.entries({
  nothing: '',
  'half a command': `*2\r\n$3\r\nDEL\r\n$900000\r\n${'x'.repeat(600_000)}`,
  zeros: `*2\r\n$3\r\nDEL${'\0'.repeat(1_200_000)}`,
})) {
  test(`every value is loaded from a large file that ends with ${name}`, () => {
    const server = started(commands + tail);
    assert(server.isReady());
    assert.equal(server.content(path).length, commands.length);
    for (const [i, value] of values.entries()) assert(server.ask('GET', i) === value, `key ${i}`);
  });
}

test('a failed read in the middle of a large file stops the start, and changes nothing', () => {
  const server = started(commands, 4);
  assert(!server.isReady());
  assert(server.machine.lines.some((line) => line.includes('Unrecoverable error reading')));
  assert.equal(server.content(path).length, commands.length);
});
