import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { replyLines } from '../../../common/replies/reply.ts';
import { deployments, type RunName, type ScenarioName } from '../model/catalog.ts';
import { readRecording, recordingText, stepMs } from '../model/recording.ts';
import { Session } from './session.ts';

function pass(session: Session, ms: number): void {
  for (let passed = 0; passed < ms; passed += stepMs) session.step();
}

/** What each scenario must say in the end. */
const conclusions: Readonly<Record<ScenarioName, RegExp>> = {
  resync: /copy of all \d+ keys/,
  'power-rdb': /lost 4\d acknowledged/,
  'power-aof': /lost 0 acknowledged/,
  failover: /replica of node-[23]/,
  'partition-sentinel': /lost [1-9]\d+ acknowledged.* [1-9]\d* came after the network healed/,
  'partition-raft': /lost 0 acknowledged/,
  'slot-move': /0 of the client's writes failed, and the move lost 0 /,
};

for (const [name, conclusion] of Object.entries(conclusions)) {
  slowTest(`the scenario ${name} reaches its conclusion, whenever it is begun`, async () => {
    for (const readingMs of [1370, 4810]) {
      const session = await Session.start(name as ScenarioName);
      pass(session, readingMs);
      while (session.guide?.state === 'waiting') {
        session.act(['next']);
        while (session.frame.guide?.state === 'running') pass(session, stepMs);
      }
      assert.match(session.guide?.picture.text ?? '', conclusion);
    }
  });
}

for (const name of Object.keys(deployments) as RunName[]) {
  slowTest(`${name} loses nothing to a kill and a pause, and its recording replays`, async () => {
    const session = await Session.start(name);
    const seen = new Set<number>();
    for (const fault of ['resume', 'kill', 'start', 'pause', 'resume'] as const) {
      session.act([fault, fault === 'kill' || fault === 'start' ? 'node-1' : 'node-3']);
      session.act(['command', 'node-2', 'DBSIZE']);
      for (let i = 0; i < 20; i++) {
        pass(session, 250);
        seen.add(session.frame.client.lost);
      }
    }
    const { client, nodes, recording } = session.frame;
    assert.ok(client.acknowledged > 100 && client.failed > 0);
    assert.deepEqual([...seen], [0]);

    const replay = await Session.start(name, readRecording(recordingText(recording)));
    while (replay.step());
    assert.deepEqual(
      [replay.replay, replay.frame.client, replay.frame.nodes],
      ['same', client, nodes],
    );
    const other = await Session.start(name, { ...recording, actions: [], endMs: stepMs });
    other.step();
    assert.equal(other.replay, 'different');
  });
}

for (const fault of ['kill', 'cut'] as const) {
  slowTest(`lost writes are counted after a ${fault} of all Sentinels`, async () => {
    const session = await Session.start('sentinel');
    const sentinels = session.frame.nodes.filter(({ role }) => role === 'sentinel');
    for (const { name } of sentinels) session.act([fault, name]);
    pass(session, 1050);
    const { acknowledged } = session.frame.client;
    session.act(['command', 'node-1', 'FLUSHALL']);
    pass(session, 500);
    assert.ok(acknowledged > 0);
    assert.equal(session.frame.client.lost, acknowledged);
  });
}

async function stepBack(session: Session): Promise<Session> {
  const earlier = await Session.start(session.name, session.before);
  while (earlier.replay === 'running') earlier.step();
  assert.equal(earlier.replay, 'same');
  return earlier;
}

slowTest('each step back shows exactly what an earlier explanation showed', async () => {
  let session = await Session.start('partition-raft');
  const shown = (): string => JSON.stringify({ ...session.frame, replay: '' });
  const seen: string[] = [];
  while (session.guide?.state === 'waiting') {
    seen.push(shown());
    pass(session, 300);
    session.act(['next']);
    while (session.frame.guide?.state === 'running') session.step();
  }
  assert.equal(seen.length, 3);
  for (const earlier of seen.reverse()) {
    session = await stepBack(session);
    assert.equal(shown(), earlier);
  }
  assert.equal(session.before, undefined);
});

slowTest("a cluster's pings and votes are seen, and a step back undoes its election", async () => {
  let session = await Session.start('cluster');
  session.act(['cut', 'node-1']);
  const lost = new Set<string>();
  const winner = () => session.frame.events.find(({ meaning }) => meaning.startsWith('wins'))?.node;
  while (winner() === undefined && session.deployment.nowMs < 30_000) {
    session.step();
    for (const { from, isLost, kind, to } of session.frame.signals) {
      assert.equal(isLost, from === 'node-1' || to === 'node-1');
      if (isLost) lost.add(kind);
    }
  }
  const votes = session.frame.decisions.filter(({ kind, to }) => kind === 'yes' && to === winner());
  assert.deepEqual(votes.map(({ from }) => from).sort(), ['node-2', 'node-3']);
  assert.ok(lost.has('ping'));
  session = await stepBack(session);
  assert.equal(winner(), undefined);
  assert.ok(session.deployment.nowMs > 0);
});

slowTest('SUBSCRIBE and MONITOR show their messages, until RESET', async () => {
  const session = await Session.start('replicas');
  const send = (node: string, line: string): string => {
    const count = session.deployment.operator.exchanges.at(-1)?.number ?? 0;
    session.act(['command', node, line]);
    pass(session, 200);
    const added = session.deployment.operator.exchanges.filter(({ number }) => number > count);
    return added.map(({ prompt, reply }) => `${prompt} ${replyLines(reply ?? null)}`).join('\n');
  };
  assert.match(send('node-1', 'SUBSCRIBE a b'), /^node-1 .*"subscribe".*"a".*\n.*"b"/);
  send('node-2', 'PSUBSCRIBE *');
  const published = send('node-1', 'PUBLISH b hello');
  assert.match(published, /^node-1 \(integer\) 1\n/);
  assert.match(published, /node-1 .*"message".*"hello"/);
  assert.match(published, /node-2 .*"pmessage".*"hello"/);
  assert.match(send('node-1', 'MONITOR'), /^node-1 OK\nnode-1 .*"SET" "write:\d+"/);
  send('node-1', 'RESET');
  assert.equal(send('node-1', 'PUBLISH nobody x').match(/node-1/g)?.length, 1);
  assert.match(send('node-2', 'SHUTDOWN NOSAVE'), /connection for subscriptions was closed/);
});

slowTest('the first command to a restarted node runs, however the node stopped', async () => {
  for (const fault of ['power', 'kill'] as const) {
    const session = await Session.start('replicas');
    const send = (line: string): string => {
      session.act(['command', 'node-1', line]);
      pass(session, 200);
      const { exchanges } = session.deployment.operator;
      return String(replyLines(exchanges.findLast((it) => it.line === line)?.reply ?? null));
    };
    for (const downMs of [0, 0, 500]) {
      session.act([fault, 'node-1']);
      pass(session, downMs);
      session.act(['start', 'node-1']);
      assert.match(send('ROLE'), /"master"/);
      assert.match(send('SUBSCRIBE news'), /"subscribe"/);
    }
  }
});

test('a link is refused unless the page could have made it', () => {
  assert.deepEqual(readRecording('[20,"h",[10,"kill","node-1"]]')?.actions, [
    [10, 'kill', 'node-1'],
  ]);
  const wrong = [
    ...['', '{}', '[]', '[15,"h"]', '[-10,"h"]', '[1e9,"h"]', '["10","h"]', '[10,"h",null]'],
    ...['[10,"h",[20,"next"]]', '[10,"h",[0,"melt","node-1"]]', '[10,"h",[0,"command","a",1]]'],
  ];
  assert.deepEqual(wrong.filter(readRecording), []);
});
