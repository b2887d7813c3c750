/** What operators see of a Raft group: readiness, metrics and the journal. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { infoSections } from '../../../server/info/sections.ts';
import type { Server } from '../../../server/server.ts';
import { Exposition } from '../../../server/services/http/exposition.ts';
import { addMetrics } from '../../../server/services/http/metrics-text.ts';
import { stopRisk } from '../../../topologies/raft/admin/status.ts';
import type { Raft } from '../../../topologies/raft/raft.ts';
import type { Answer } from '../answer.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';

const value = 'x'.repeat(20_000);

function metricsOf(member: RaftMember): string {
  const server = member.server as Server;
  const out = new Exposition(false);
  addMetrics(out, server.engine, infoSections(server), []);
  return out.text;
}

function assertLines(text: string, ...lines: readonly string[]): void {
  for (const line of lines) assert.ok(text.split('\n').includes(line), `${line}\n${text}`);
}

/** Returns the reply to JOURNAL as lines of `text (reason)`, oldest first. */
function journalOf(group: Group, member: RaftMember): string {
  return (group.ask(member, 'JOURNAL', -1) as Answer[][])
    .map((entry) => ['text', 'reason'].map((name) => entry[entry.indexOf(name) + 1]))
    .map(([text, reason]) => (reason === '' ? text : `${text} (${reason})`))
    .reverse()
    .join('\n');
}

const absences: Readonly<Record<string, (group: Group, member: RaftMember) => () => void>> = {
  restart(_, member) {
    member.machine.stop();
    return () => member.boot();
  },
  partition(group, member) {
    group.isolate(member);
    return () => group.world.wire.healAll();
  },
};

for (const [name, begin] of Object.entries(absences)) {
  test(`after a ${name}, a member is not ready or counted on until it has caught up`, () => {
    const group = new Group(1);
    const { leader } = group;
    const [late, other] = group.followers;
    group.advance(500);
    const end = begin(group, late);
    for (let i = 0; i < 10; i++) group.ask(leader, 'SET', 'k', value);
    const index = Number(group.info(leader).raft_commit_index);
    group.advance(3000);
    late.machine.lateMs = 50;
    end();
    let wasAttachedEarly = false;
    group.until('it is ready', () => {
      const { raft } = late;
      if (raft === undefined) return false;
      if (raft.log.durableIndex >= index) return raft.whyUnready === undefined;
      wasAttachedEarly ||= raft.router.isAttached;
      assert.notEqual(raft.whyUnready, undefined);
      for (const one of [leader, other])
        assert.ok(stopRisk(one.raft as Raft, one.raft?.state.id ?? ''));
      return false;
    });
    assert.ok(wasAttachedEarly);
    assert.ok((late.raft?.applier.appliedIndex ?? 0) >= index);
    group.advance(500);
    assert.equal(group.ask(other, 'RAFT', 'CANSTOP'), 'OK');
    assert.match(
      journalOf(group, leader),
      new RegExp(`${late.address} is not in sync.*\n.* is in sync`),
    );
  });
}

test('members stay ready under a steady load, although followers always lag a little', () => {
  const group = new Group(2);
  const client = group.connect(group.leader);
  group.followers[0].machine.lateMs = 100;
  group.advance(500);
  for (let i = 0; i < 150; i++) {
    group.ask(client, 'INCR', 'n');
    group.advance(20);
    for (const { raft } of group.members) assert.equal(raft?.whyUnready, undefined);
    assert.equal(group.info(group.leader).raft_safe_to_stop, '1');
  }
});

test('a member whose disk fails is not ready', () => {
  const group = new Group(3);
  const [member] = group.followers;
  member.isSyncFailing = true;
  group.ask(group.leader, 'SET', 'k', 1);
  group.advance(500);
  assert.match(member.raft?.whyUnready ?? '', /^the Raft log cannot be written/);
  assertLines(metricsOf(member), 'starling_raft_disk_status 0');
  member.isSyncFailing = false;
  group.settle();
});

test('elections are counted by reason, and the journal gives each reason', () => {
  const group = new Group(4);
  const [witness] = group.followers;
  const faults: readonly (readonly [string, string, (old: RaftMember) => unknown])[] = [
    [
      'handover',
      'the leader handed over',
      (old) => {
        const next = group.followers.find((one) => one !== witness);
        return group.ask(old, 'RAFT', 'TRANSFER', next?.address ?? '');
      },
    ],
    ['disconnect', 'the connection from the leader closed', (old) => old.machine.stop()],
    ['timeout', 'no heartbeat for 600 ms', (old) => old.machine.pause()],
  ];
  for (const [label, reason, fault] of faults) {
    const old = group.leader;
    fault(old);
    group.advance(2000);
    const { leader } = group;
    const observer = label === 'handover' ? witness : leader;
    assertLines(metricsOf(observer), `starling_raft_elections_total{reason="${label}"} 1`);
    assertLines(
      journalOf(group, observer),
      `${old.address} is no longer the leader for ${observer.address} (${reason})`,
      `${leader.address} IS THE LEADER in term ${group.info(leader).raft_term}`,
    );
    if (!old.machine.isRunning) old.boot();
    if (old.machine.isPaused) old.machine.resume();
    group.settle();
  }
});

test('metrics and the journal show members that are down, and the loss of the majority', () => {
  const group = new Group(5);
  const { leader } = group;
  const [one, other] = group.followers;
  const labels = `{member="${one.address}",id="${group.info(one).raft_id}"}`;
  group.advance(3000);
  assert.doesNotMatch(journalOf(group, leader), /unreachable|MAJORITY/);
  one.machine.stop();
  group.ask(leader, 'SET', 'k', value);
  group.advance(500);
  let text = metricsOf(leader);
  assertLines(text, 'starling_raft_is_leader 1', 'starling_raft_serving 1');
  assertLines(text, `starling_raft_member_up${labels} 0`, 'starling_raft_safe_to_stop 0');
  assert.ok(Number(text.split(`lag_bytes${labels} `)[1].split('\n')[0]) > value.length);
  other.machine.stop();
  group.advance(3000);
  text = metricsOf(leader);
  assertLines(text, 'starling_raft_has_majority 0', 'starling_raft_serving 0');
  one.boot();
  group.settle();
  group.advance(200);
  const down = [one, other].map(({ address }) => `${address} is down`).join(', ');
  assertLines(
    journalOf(group, leader),
    `${one.address} is unreachable from ${leader.address}`,
    `${leader.address} CANNOT REACH A MAJORITY (${down})`,
    `${one.address} is reachable from ${leader.address} again`,
    `${leader.address} reaches a majority again`,
  );
});

test('the journal records the replacement of a member', () => {
  const group = new Group(6);
  const [member] = group.followers;
  const oldId = group.info(member).raft_id;
  group.advance(500);
  member.machine.stop();
  member.restore(new Map());
  member.boot();
  group.settle();
  group.advance(3000);
  assertLines(
    journalOf(group, group.leader),
    `${member.address} is removed from the group (ID ${oldId})`,
    `${member.address} joins the group (ID ${group.info(member).raft_id})`,
    `${member.address} is now a voter`,
  );
});
