/** Checks what the guide says against what the page draws, while a visitor ignores its buttons. */
import assert from 'node:assert/strict';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { counted } from '../../../common/replies/units.ts';
import { type ScenarioName, scenarios } from '../model/catalog.ts';
import { stepMs } from '../model/recording.ts';
import { isPing } from '../model/signals.ts';
import { Session } from './session.ts';

type Shown = Session['frame'];
type Claim = readonly [RegExp, (shown: Shown, ...groups: string[]) => unknown];

const nodeOf = ({ nodes }: Shown, name: string) => nodes.find((node) => node.name === name);
const leads = (shown: Shown, name: string): boolean =>
  nodeOf(shown, name)?.state === 'running' && /primary|leader/.test(`${nodeOf(shown, name)?.role}`);
const writesTo = ({ client: { targets } }: Shown, name: string): boolean =>
  targets[0].name === name;
const hasEvent = ({ events }: Shown, pattern: RegExp): boolean =>
  events.some(({ meaning }) => pattern.test(meaning));
const offsetOf = (shown: Shown, name: string): number =>
  Number(nodeOf(shown, name)?.facts[1].replace(/\D/g, ''));
const lagOf = (shown: Shown): number => offsetOf(shown, 'node-1') - offsetOf(shown, 'node-2');

const claims: Readonly<Record<ScenarioName, readonly Claim[]>> = {
  resync: [
    [
      /is (?:now )?([\d.]+) KB behind/,
      (it, kb) => Math.abs(lagOf(it) / 1024 / Number(kb) - 1) < 0.01,
    ],
    [
      /now holds ([\d.]+) KB. What node-2 has missed is still in it/,
      (it, kb) => nodeOf(it, 'node-2')?.isCut && lagOf(it) / 1024 <= 1.01 * Number(kb),
    ],
    [/has overflowed/, (it) => nodeOf(it, 'node-2')?.isCut && lagOf(it) > 16_384],
    [/This is a full sync/, (it) => hasEvent(it, /in a full sync/)],
  ],
  'power-rdb': [
    [
      /In the ([\d.]+) seconds since then, the client has had (\d+)/,
      ({ events, recording }, seconds, writes) =>
        Math.abs(recording.endMs - events[0].atMs - 1000 * Number(seconds)) <= 50 &&
        Math.abs(10 * Number(seconds) - Number(writes)) <= 2,
    ],
    [/The server is off/, (it) => it.nodes[0].state === 'no power' && it.client.problem],
    [/It has lost (\d+)/, (it, lost) => it.client.lost === Number(lost)],
  ],
  'power-aof': [[/has replayed its log/, (it) => leads(it, 'node-1')]],
  failover: [
    [
      /client writes to (node-\d), the primary/,
      (it, name) => leads(it, name) && writesTo(it, name),
    ],
    [
      /pings of (sentinel-\d) .* subjectively/,
      (it, name) =>
        nodeOf(it, name)?.warning === 'SDOWN' &&
        it.client.problem &&
        it.nodes.every(({ warning = '' }) => !(Number(/for (\S+) s/.exec(warning)?.[1]) > 2)),
    ],
    [/Next, the Sentinels vote/, (it) => hasEvent(it, /ODOWN/) && !hasEvent(it, /is elected/)],
    [
      /^(sentinel-\d) has a majority .* will promote/,
      (it, name) =>
        it.decisions.some(({ kind, to }) => kind === 'yes' && to === name) &&
        !hasEvent(it, /becomes a primary/),
    ],
    [
      /^(node-\d) is the new primary.* outage of ([\d.]+) seconds. The failover lost (\d+)/,
      (it, name, seconds, lost) =>
        leads(it, name) &&
        writesTo(it, name) &&
        Math.abs(10 * Number(seconds) - it.client.failed) <= 1 &&
        it.client.lost === Number(lost),
    ],
    [/made it a replica of (node-\d)/, (it, name) => nodeOf(it, 'node-1')?.source?.name === name],
  ],
  'partition-sentinel': [
    [
      /promoted (node-\d). Now there are two primaries. The client still reaches node-1/,
      (it, name) =>
        leads(it, name) &&
        leads(it, 'node-1') &&
        writesTo(it, 'node-1') &&
        it.signals.every(({ kind }) => isPing(kind)),
    ],
    [/The partition lost (\d+)/, (it, lost) => it.client.lost === Number(lost)],
  ],
  'partition-raft': [
    [/Redis does not have.* now (node-\d)/, (it, name) => leads(it, name) && writesTo(it, name)],
    [
      /(node-\d) has won their vote/,
      (it, name) =>
        leads(it, name) &&
        it.signals.some(({ kind }) => kind === 'yes') &&
        nodeOf(it, name)?.facts[0] === counted(it.client.acknowledged, 'key'),
    ],
    [
      /tries (node-\d), which (has no majority|is beyond).* (\d+) writes failed/,
      (it, name, why, failed) =>
        writesTo(it, name) &&
        nodeOf(it, name)?.isCut === (why === 'has no majority') &&
        it.client.failed === Number(failed),
    ],
    [/^(node-\d) has rejoined/, (it, name) => nodeOf(it, name)?.role === 'follower'],
  ],
  'slot-move': [
    [/half moved. (node-\d)/, (it, name) => nodeOf(it, name)?.warning?.startsWith('migrating')],
    [/(\d+) of the client's writes failed/, (it, failed) => it.client.failed === Number(failed)],
  ],
};

for (const name of Object.keys(scenarios) as ScenarioName[]) {
  slowTest(`the guide of ${name} describes the present, however the clock is run`, async () => {
    const checked = new Set<Claim>();
    for (const waitsMs of [[0], [7000], [0, 10, 1200, 2500]]) {
      const random = new Prng(1);
      const session = await Session.start(name);
      const check = (): void => {
        const shown = session.frame;
        for (const claim of claims[name]) {
          const [text, ...groups] = claim[0].exec(shown.guide?.text ?? '') ?? [];
          if (text === undefined) continue;
          assert.ok(
            claim[1](shown, ...groups),
            `at ${shown.recording.endMs}: ${shown.guide?.text}`,
          );
          checked.add(claim);
        }
      };
      const runClock = (ms: number): void => {
        for (let passed = 0; passed < ms; passed += stepMs) {
          if (!session.step() || passed % 100 === 0) check();
        }
      };
      while (session.guide?.state === 'waiting') {
        check();
        // Neither a read nor the state of the visitor's connection may disturb the script.
        session.act(['command', 'node-2', 'MULTI']);
        runClock(waitsMs[random.below(waitsMs.length)]);
        session.act(['next']);
        while (session.frame.guide?.state === 'running') runClock(stepMs);
      }
      if (name === 'partition-raft') {
        assert.equal(new Set(session.frame.nodes.map(({ facts }) => facts[0])).size, 1);
      }
      runClock(1000);
      assert.equal(session.guide?.state, 'finished');
    }
    assert.equal(checked.size, claims[name].length);
  });
}

slowTest('a fault or a change ends the guide, and a step back returns to it', async () => {
  const actions = [
    [['command', 'node-1', 'get a'], 'waiting'],
    [['command', 'node-1', 'config get save'], 'waiting'],
    [['command', 'node-1', 'flushall'], 'abandoned'],
    [['command', 'node-1', 'config set appendfsync no'], 'abandoned'],
    [['kill', 'node-1'], 'abandoned'],
  ] as const;
  let session = await Session.start('power-aof');
  for (const [action, state] of actions) {
    session.act(action);
    assert.equal(session.guide?.state, state, action.join());
    if (state === 'abandoned') {
      for (const fault of ['power', 'start'] as const) {
        session.act([fault, 'node-1']);
        for (let ms = 0; ms < 1000; ms += stepMs) session.step();
      }
    }
    session = await Session.start('power-aof', session.before);
    assert.deepEqual([session.replay, session.guide?.state], ['same', 'waiting']);
    assert.ok(session.frame.client.targets.every(({ isUp }) => isUp));
  }
});
