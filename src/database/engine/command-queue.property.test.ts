import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../common/base/fast-check.conformance.ts';
import { joinRequest } from './args.ts';
import type { Command } from './command.ts';
import { CommandQueue } from './command-queue.ts';

const length = fc.oneof(
  { weight: 30, arbitrary: fc.nat(300) },
  { weight: 1, arbitrary: fc.nat(1_200_000) },
);

test('a queue returns each command as it was pushed, across blocks of every size', async () => {
  const property = fc.property(fc.array(fc.array(length, { minLength: 1 })), (commands) => {
    const [queue, neighbor] = [new CommandQueue(), new CommandQueue()];
    const model = commands.map((lengths, id) => {
      const words = lengths.map((size, i) => new Uint8Array(size).fill(id * 16 + i));
      const request = joinRequest(words);
      assert.equal(queue.push({ id } as Command, request), request.bytes.length);
      request.bytes.fill(255);
      neighbor.push({ id } as Command, request);
      return words;
    });
    assert.equal(queue.length, model.length);
    for (const [id, words] of model.entries()) {
      const { bounds, bytes, command, count } = queue.at(id);
      const found = words.map((_, i) => bytes.subarray(bounds[2 * i], bounds[2 * i + 1]));
      assert.deepEqual([command.id, count, found], [id, words.length, words]);
    }
  });
  await fc.assert(property, { numRuns: 100 });
});

test('queues that are filled and released in any order keep their commands', async () => {
  const step = fc.tuple(fc.nat(2), fc.option(fc.oneof(fc.nat(200), fc.nat(9000)), { freq: 4 }));
  const property = fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
    const open = new Map<number, { queue: CommandQueue; words: Uint8Array[] }>();
    const room = new Int32Array(2);
    for (const [id, [client, size]] of steps.entries()) {
      const { queue, words } = open.get(client) ?? { queue: new CommandQueue(), words: [] };
      open.set(client, { queue, words });
      if (size !== null) {
        words.push(new Uint8Array(size).fill(id));
        queue.push({ id } as Command, joinRequest(words.slice(-1)));
        continue;
      }
      for (const [i, word] of words.entries()) {
        const { bounds, bytes } = queue.at(i, room);
        assert.deepEqual(bytes.subarray(bounds[0], bounds[1]), word);
      }
      queue.release();
      open.delete(client);
    }
  });
  await fc.assert(property, { numRuns: 200 });
});

test('transactions that run one after another use the same memory', () => {
  const request = joinRequest([new Uint8Array(3000)]);
  const blocks = Array.from({ length: 50 }, () => {
    const queue = new CommandQueue();
    queue.push({} as Command, request);
    const { bytes } = queue.at(0);
    queue.release();
    return bytes;
  });
  assert.equal(new Set(blocks.slice(2)).size, 1);
});
