/** A data set that is written as commands has no command with many large elements. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../common/base/bytes.ts';
import { BaseCommands } from '../database/persistence/aof/base-commands.ts';
import { rootsOf } from '../database/persistence/snapshot-jobs.ts';
import { PageCopies } from '../storage/memory/pages.ts';
import { SnapshotView } from '../storage/memory/snapshot-view.ts';
import { TestServer } from './testing.ts';

const largeBytes = 300_000;
const sizes = [...Array(70).fill(1), ...Array(8).fill(largeBytes), 1, 40_000, 40_000, 65_520, 1];

const adders: Record<string, (i: string, element: string) => string[]> = {
  list: (_, element) => ['RPUSH', 'k', element],
  hash: (i, element) => ['HSET', 'k', i, element],
  'hash with large fields': (_, element) => ['HSET', 'k', element, element.slice(0, 70_000)],
  'hash with TTLs': (i, element) => ['HSETEX', 'k', 'EX', '999', 'FIELDS', '1', i, element],
  set: (_, element) => ['SADD', 'k', element],
  'sorted set': (i, element) => ['ZADD', 'k', i, element],
  array: (i, element) => ['ARSET', 'k', i, element],
};

for (const [type, add] of Object.entries(adders)) {
  test(`the commands and the steps are limited in size: ${type}`, () => {
    const [source, target] = [new TestServer(), new TestServer()];
    for (const { server } of [source, target]) server.config.decide('enable-debug-command', 'yes');
    const [writer, loader] = [source.connect(), target.connect()];
    for (const [i, size] of sizes.entries()) writer.ask(...add(`${i}`, `${i}`.padEnd(size, 'x')));
    const { keyspace } = source.server.engine;
    const view = new SnapshotView(new PageCopies(keyspace.arena).begin());
    const steps: string[] = [];
    const write = (bytes: Uint8Array, start: number, end: number): void => {
      steps[0] += latin1(bytes, start, end);
    };
    const commands = new BaseCommands(view, { write }, { stampSeconds: 0 });
    commands.begin(rootsOf(keyspace));
    do steps.unshift('');
    while (!commands.step(1000));
    assert.ok(Math.max(...steps.map(({ length }) => length)) < 2 * largeBytes);
    loader.send(steps.reverse().join(''));
    assert.doesNotMatch(loader.heard(), /^-/m);
    assert.equal(loader.ask('DEBUG', 'DIGEST'), writer.ask('DEBUG', 'DIGEST'));
    assert.match(writer.ask('DEBUG', 'DIGEST'), /^\+0*[1-9a-f]/);
  });
}
