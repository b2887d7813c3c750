/**
 * Tests a server whose data set has used up all memory that the allocator (the arena) can address
 * with its 32-bit references.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Arena } from '../../../storage/memory/arena.ts';
import { SimServer } from '../testing.ts';

/** A value of this size gets a memory chunk of its own. */
const bigBytes = 33 * 2 ** 20;
const chunksMax = 6;
const refusal = /^-OOM command not allowed: the data set has reached the limit/;

function started(): SimServer {
  const server = new SimServer(1);
  server.start(['--enable-debug-command', 'yes']);
  assert.ok(server.isReady());
  arenaOf(server).chunksMax = chunksMax;
  return server;
}

function arenaOf({ server }: SimServer): Arena {
  assert.ok(server !== undefined);
  return server.engine.keyspace.arena;
}

test('commands that allocate are refused before the arena is full, and others still run', () => {
  const server = started();
  const answers: unknown[] = [];
  for (let i = 0; i < 2 * chunksMax; i++) {
    answers.push(server.ask('SETRANGE', `big:${i}`, bigBytes, 'x'));
  }
  const taken = answers.findIndex((answer) => typeof answer !== 'number');
  assert.ok(taken > 2 && taken < chunksMax);
  for (const answer of answers.slice(taken)) assert.match(String(answer), refusal);
  assert.equal(server.ask('STRLEN', 'big:0'), bigBytes + 1);
  assert.match(String(server.ask('SET', 'small', 'x')), refusal);
  assert.equal(server.ask('DEL', 'big:0', 'big:1'), 2);
  assert.equal(server.ask('SET', 'small', 'x'), 'OK');
});

test('commands of a transaction that would no longer fit are refused', () => {
  const server = started();
  server.ask('SETRANGE', 'big', bigBytes, 'x');
  const copies = Array.from({ length: 2 * chunksMax }, (_, i) => ['COPY', 'big', `copy:${i}`]);
  server.send(['MULTI'], ...copies, ['EXEC']);
  const answers = server.answers(copies.length + 2).at(-1);
  assert.ok(Array.isArray(answers));
  assert.equal(answers[0], 1);
  assert.match(String(answers.at(-1)), refusal);
  assert.equal(server.ask('PING'), 'PONG');
});
