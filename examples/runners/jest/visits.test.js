/* global afterAll, expect, test */
const { server } = require('starling/jest');
const { redis, visit } = require('./visits.js');

redis.on('error', () => {});
afterAll(() => redis.disconnect());

test('a page counts its visits', async () => {
  expect(await visit('home')).toBe(1);
  expect(await visit('home')).toBe(2);
});

// The tests below leave faults behind, such as injected errors or a killed server. The
// `starling/jest` preset removes these faults after each test.

test('an error reaches the caller', async () => {
  await server.failNext('INCR', 'ERR out of order', 5);
  await expect(visit('home')).rejects.toThrow('out of order');
});

test('the count survives a restart', async () => {
  expect(await visit('home')).toBe(1);
  await server.restart();
  expect(await visit('home')).toBe(2);
  await server.kill();
});

test('the count is still there after a year', async () => {
  const year = new Date().getUTCFullYear();
  expect(await visit('home')).toBe(1);
  await server.clock.travel('366 days');
  expect(new Date().getUTCFullYear()).toBeGreaterThan(year);
  expect(await visit('home')).toBe(2);
});
