import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../base/fast-check.conformance.ts';
import { joinRequest } from './args.ts';
import type { Command } from './command.ts';
import { CommandQueue } from './command-queue.ts';

const length = fc.oneof(
  { weight: 30, arbitrary: fc.nat(300) },
  { weight: 1, arbitrary: fc.nat(1_200_000) },
);

test('a queue returns each command as it was pushed, across blocks of every size', () => {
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
  fc.assert(property, { numRuns: 100 });
});
