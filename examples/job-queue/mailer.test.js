/** Tests that every email is sent, even if the primary is killed while emails are being sent. */
import assert from 'node:assert/strict';
import { startSentinel } from 'starling';
import { server } from 'starling/vitest';
import { test } from 'vitest';
import { Mailer } from './mailer.js';

test('no mail is lost when a replica takes over', async (t) => {
  const group = await startSentinel();
  const sent = new Set();
  let isAllSent;
  const allSent = new Promise((resolve) => {
    isAllSent = resolve;
  });
  const mailer = new Mailer(group.ioredis, async ({ id }) => {
    sent.add(id);
    if (sent.size === 40) isAllSent();
  });
  t.onTestFinished(async () => {
    await mailer.close();
    await group.close();
  });
  for (let id = 0; id < 20; id++) await mailer.order({ id });
  await group.waitForReplicas();
  await group.primary.kill();
  await group.waitForPrimary();
  for (let id = 20; id < 40; id++) await mailer.order({ id });
  await allSent;
  assert.equal(sent.size, 40);
});

test('a reminder is sent after seven days', async (t) => {
  const weekMs = 7 * 24 * 3600 * 1000;
  const orderedMs = Date.now();
  let send;
  const sent = new Promise((resolve) => {
    send = () => resolve(Date.now());
  });
  const mailer = new Mailer(server.ioredis, send);
  t.onTestFinished(() => mailer.close());
  await mailer.order({ id: 1 }, weekMs);
  await server.clock.travel('7 days');
  assert.ok((await sent) >= orderedMs + weekMs);
});
