import assert from 'node:assert/strict';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { Session } from '../deployment/session.ts';
import type { Frame, Notice } from '../model/messages.ts';
import { Player } from './player.ts';

slowTest('a step back shows at once, and a command waits for its end', async () => {
  const session = await Session.start('replicas');
  for (let i = 0; i < 20; i++) session.step();
  session.act(['kill', 'node-2']);
  const kept = { recording: session.frame.recording, isPlaying: false, speed: 1 };
  const notices: Notice[] = [];
  const player = new Player((notice) => notices.push(notice));
  await player.serve({ is: 'restore', name: 'replicas', kept });
  await player.serve({ is: 'back' });
  assert.ok(notices.some((it) => it.is === 'frame' && it.frame.replay === 'restoring'));
  await player.serve({ is: 'act', action: ['command', 'node-2', 'ECHO back'] });
  assert.equal(notices.findLast((it) => it.is === 'exchanges')?.exchanges[0].reply, 'back');
});

slowTest("a step back during a link's replay keeps the rest of the link", async () => {
  const session = await Session.start('replicas');
  for (const fault of ['kill', 'start'] as const) {
    session.act([fault, 'node-2']);
    for (let i = 0; i < 20; i++) session.step();
  }
  const { recording } = session.frame;
  const ended = Promise.withResolvers<Frame>();
  const paused = Promise.withResolvers<Frame>();
  const player = new Player((notice) => {
    if (notice.is !== 'frame' || notice.frame.isPlaying) return;
    const { frame } = notice;
    if (frame.replay === 'running') paused.resolve(frame);
    else if (frame.replay !== 'restoring') ended.resolve(frame);
  });
  await player.serve({ is: 'start', name: 'replicas', replay: recording });
  await player.serve({ is: 'back' });
  assert.deepEqual((await Promise.race([paused.promise, ended.promise])).recording.actions, []);
  await player.serve({ is: 'skip' });
  const end = await ended.promise;
  assert.deepEqual([end.replay, end.recording], ['same', recording]);
});
