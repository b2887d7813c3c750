import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sentinelTimeline } from '../../server/services/journal/sentinel-timeline.ts';
import { timeline } from './timeline.ts';

const [a, b] = ['a'.repeat(40), 'b'.repeat(40)];
const addresses = new Map([
  [a, 'one'],
  [b, 'two'],
]);

type EventText = readonly (readonly [witness: string, event: string, detail: string])[];

function timelineOf(events: EventText, stepMs = 1): string[] {
  const noted = events.map(([by, event, detail], i) => ({ by, atMs: i * stepMs, event, detail }));
  const entries = [a, b].flatMap((id) => {
    const own = noted.filter(({ by }) => by === id);
    return sentinelTimeline(own, id);
  });
  const names = new Map([...entries.map(({ node }) => [node, node] as const), ...addresses]);
  return timeline(entries, names).map((line) => line.slice('1970-01-01 00:00:00.000  '.length));
}

test('Sentinel events become the timeline of a failover', () => {
  const events: EventText = [
    [a, '+sdown', 'master shop 10.0.0.1 6379'],
    [b, '+sdown', 'master shop 10.0.0.1 6379'],
    [a, '+odown', 'master shop 10.0.0.1 6379 #quorum 2/2'],
    [a, '+try-failover', 'master shop 10.0.0.1 6379'],
    [a, '+vote-for-leader', `${a} 1`],
    [b, '+vote-for-leader', `${a} 1`],
    [a, '+failover-state-select-slave', 'master shop 10.0.0.1 6379'],
    [a, '+selected-slave', 'slave 10.0.0.2:6379 10.0.0.2 6379 @ shop 10.0.0.1 6379'],
    [a, '+switch-master', 'shop 10.0.0.1 6379 10.0.0.2 6379'],
    [b, '-failover-abort-no-good-slave', 'master shop 10.0.0.1 6379'],
  ];
  assert.deepEqual(timelineOf(events), [
    'shop (10.0.0.1:6379) is unreachable from one, two',
    'shop (10.0.0.1:6379) IS MARKED AS FAILED (2 agree, the quorum is 2)',
    'one requests votes',
    'one gets the votes of one, two',
    'one selects 10.0.0.2:6379 for promotion',
    'shop MOVES 10.0.0.1:6379 -> 10.0.0.2:6379',
    'two aborts the failover of shop (10.0.0.1:6379) (no good slave)',
  ]);
});

test('a planned failover shows who requested it, why there was no handover, and the loss', () => {
  const events: EventText = [
    [a, '+failover-requested', 'master shop 10.0.0.1 6379 by 10.0.0.9:5000'],
    [a, '+failover-without-handover', 'master shop 10.0.0.1 6379 it is marked as down'],
    [a, '+switch-master', 'shop 10.0.0.1 6379 10.0.0.2 6379'],
    [b, '+unsaved-writes', 'slave 10.0.0.1:6379 10.0.0.1 6379 @ shop 10.0.0.2 6379 commands 40'],
    [b, '+lost-writes', 'slave 10.0.0.1:6379 10.0.0.1 6379 @ shop 10.0.0.2 6379 commands 40'],
  ];
  assert.deepEqual(timelineOf(events), [
    '10.0.0.9:5000 asks one for a failover of shop (10.0.0.1:6379)',
    'shop (10.0.0.1:6379) DID NOT HAND OVER: it is marked as down; forcing the failover',
    'shop MOVES 10.0.0.1:6379 -> 10.0.0.2:6379',
    '10.0.0.1:6379 CANNOT SAVE writes that no other node has; replication is suspended (40 commands)',
    '10.0.0.1:6379 HAS WRITES that the new primary lacks; they may have been acknowledged to clients (40 commands)',
  ]);
});

test('a primary that continues as a replica has not failed', () => {
  const events: EventText = [
    [a, '+sdown', 'master shop 10.0.0.1 6379 #role slave'],
    [a, '+odown', 'master shop 10.0.0.1 6379 #quorum 2/2 #role slave'],
  ];
  assert.deepEqual(timelineOf(events), [
    'shop (10.0.0.1:6379) reports the replica role to one',
    'shop (10.0.0.1:6379) IS A REPLICA and must be replaced (2 agree, the quorum is 2)',
  ]);
});

test('replacing a dead primary does not show it as back, or as down again', () => {
  const old = 'slave 10.0.0.1:6379 10.0.0.1 6379 @ shop 10.0.0.2 6379';
  const events: EventText = [
    [a, '+sdown', 'master shop 10.0.0.1 6379'],
    [a, '-odown', 'master shop 10.0.0.1 6379'],
    [a, '+switch-master', 'shop 10.0.0.1 6379 10.0.0.2 6379'],
    [a, '+sdown', old],
    [a, '-sdown', old],
    [a, '+convert-to-slave', old],
    [a, '+sdown', old],
  ];
  assert.deepEqual(timelineOf(events, 1000), [
    'shop (10.0.0.1:6379) is unreachable from one',
    'shop MOVES 10.0.0.1:6379 -> 10.0.0.2:6379',
    '10.0.0.1:6379 is reachable from one again',
    '10.0.0.1:6379 is converted from a primary to a replica',
    '10.0.0.1:6379 is unreachable from one',
  ]);
});

test('two requests that end in one switch are reported, but an aborted one is not', () => {
  const requests: EventText = [
    [a, '+failover-requested', 'master shop 10.0.0.1 6379 by 10.0.0.8:5000'],
    [b, '+failover-requested', 'master shop 10.0.0.1 6379 by 10.0.0.9:5000'],
  ];
  const givenUp = [b, '-failover-abort-other-failover', 'master shop 10.0.0.1 6379'] as const;
  const move = [a, '+switch-master', 'shop 10.0.0.1 6379 10.0.0.2 6379'] as const;
  const moved = 'shop MOVES 10.0.0.1:6379 -> 10.0.0.2:6379';
  assert.deepEqual(timelineOf([...requests, move]).slice(-2), [
    moved,
    '2 failover requests for shop resulted in one failover',
  ]);
  assert.equal(timelineOf([...requests, givenUp, move]).at(-1), moved);
});

test('a handover soon after another is reported, even with the same successor', () => {
  const successor = (from: string): string =>
    `slave 10.0.0.3:6379 10.0.0.3 6379 @ shop ${from} 6379`;
  const events: EventText = [
    [a, '+selected-slave', successor('10.0.0.1')],
    [a, '+failover-state-send-failover', successor('10.0.0.1')],
    [a, '+switch-master', 'shop 10.0.0.1 6379 10.0.0.2 6379'],
    [b, '+selected-slave', successor('10.0.0.2')],
    [b, '+failover-state-send-failover', successor('10.0.0.2')],
  ];
  assert.deepEqual(timelineOf(events, 500), [
    'one selects 10.0.0.3:6379 for promotion',
    'one requests a coordinated failover to 10.0.0.3:6379',
    'shop MOVES 10.0.0.1:6379 -> 10.0.0.2:6379',
    'two selects 10.0.0.3:6379 for promotion',
    'two requests a coordinated failover to 10.0.0.3:6379',
  ]);
});

test('a primary that hung in a planned failover is no new fault when it is marked down', () => {
  const old = 'slave 10.0.0.1:6379 10.0.0.1 6379 @ shop 10.0.0.2 6379';
  const missed: EventText = [
    [a, '+failover-without-handover', 'master shop 10.0.0.1 6379 it is marked as down'],
    [a, '+switch-master', 'shop 10.0.0.1 6379 10.0.0.2 6379'],
  ];
  assert.equal(
    timelineOf([...missed, [a, '+sdown', old], [b, '+sdown', old]]).at(-1),
    '10.0.0.1:6379, which did not hand over, is still unreachable from one, two',
  );
  const repeated = '10.0.0.1:6379 is unreachable from one';
  assert.equal(
    timelineOf([...missed, [a, '+convert-to-slave', old], [a, '+sdown', old]]).at(-1),
    repeated,
  );
  assert.equal(timelineOf([...missed, [a, '+sdown', old]], 60_000).at(-1), repeated);
});
