/** The rule's verdict for each kind of evidence, with reports as they arrive in INFO. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noId } from '../history.ts';
import { LineageReader } from '../lineage.ts';
import { judgeRestart, type RollbackCase } from './rollback.ts';

type Fields = Readonly<Record<string, string | number>>;

const [ours, successor, fresh] = ['a', 'b', 'c'].map((digit) => digit.repeat(40));
const data = {
  lineage: { id: ours, offset: 900, secondId: noId, secondOffset: -1 },
  ancestors: [],
  lastWrite: { offset: 500, isExact: true },
  isEmpty: false,
};

function verdictOn(fields: Fields, facts: Partial<RollbackCase>): string {
  const lines = Object.entries(fields).map((field) => field.join(':'));
  lines.push(`master_replid:${fresh}`, 'master_repl_offset:0');
  lines.push(`master_replid2:${noId}`, 'second_repl_offset:-1');
  const reader = new LineageReader();
  for (const line of [`$${lines.join('\r\n').length}`, ...lines]) reader.take(line);
  assert.ok(reader.report !== undefined);
  const { finding, response } = judgeRestart({
    policy: 'auto',
    primary: reader.report,
    data,
    claim: 'live',
    failover: 'possible',
    isSemiSync: false,
    linkDownSeconds: 2,
    askedSeconds: Number.POSITIVE_INFINITY,
    earlier: undefined,
    ...facts,
  });
  return `${finding} ${response}`;
}

const empty = { startup_data_seconds: 1, startup_data_source: 'none', startup_data_changed: 'no' };
const unplaced = { ...empty, startup_data_source: 'own' };
const from = (id: string, offset: number): Fields => ({
  ...unplaced,
  startup_data_position: `${id}:${offset}:${offset}`,
  former_replids: `${ours}:${id === ours ? offset : 400}`,
});
const restored = { ...from(ours, 400), startup_data_source: 'other' };
const copied = { ...restored, startup_data_copy: 'partial' };
const copiedWhole = { ...restored, startup_data_copy: 'complete' };
const waiting = { earlier: { seconds: 70, awaitsFailover: false, isRefused: true } };
const written = { ...empty, startup_data_changed: 'yes' };
const redis = { uptime_in_seconds: 1, aof_enabled: 0, rdb_last_load_keys_loaded: 0 };
const semiSync = { isSemiSync: true };
const inexact = { ...semiSync, data: { ...data, lastWrite: { offset: 500, isExact: false } } };
const crashed = { claim: 'unplaced', policy: 'refuse' } as const;
const promoted = {
  ...crashed,
  data: { ...data, lineage: { ...data.lineage, id: successor }, ancestors: [[ours, 400]] },
} as const;
const found = { ...semiSync, earlier: { seconds: 70, awaitsFailover: false } };
const justRefused = { ...semiSync, earlier: { seconds: 1, awaitsFailover: false } };
const justAsked = { earlier: { seconds: 1, awaitsFailover: true } };
const stillAsking = { askedSeconds: 1, earlier: { seconds: 70, awaitsFailover: true } };
const old = { startup_data_seconds: 70 };

const cases: readonly (readonly [string, Fields, Partial<RollbackCase>, string])[] = [
  ['loaded nothing', empty, {}, 'rollback failover'],
  ['loaded a prefix', from(ours, 499), {}, 'rollback failover'],
  ['loaded every write', from(ours, 500), semiSync, 'none follow'],
  ['loaded another branch', from(successor, 450), semiSync, 'doubt follow'],
  ['is in doubt under refuse', from(successor, 450), { policy: 'refuse' }, 'doubt refused'],
  ['may have lost only PINGs', from(ours, 400), inexact, 'doubt follow'],
  ['saved before it had replicas', unplaced, {}, 'rollback failover'],
  ['saved at an unknown time', unplaced, { linkDownSeconds: 100 }, 'doubt follow'],
  ['was restored', restored, {}, 'rollback follow'],
  ['was restored without confirmed writes', restored, semiSync, 'rollback refused'],
  ['was copied after a crash', copied, {}, 'rollback refused'],
  ['was copied a while ago', { ...copied, ...old }, waiting, 'rollback refused'],
  ['was copied with every write', { ...copied, ...from(ours, 500) }, {}, 'none follow'],
  [
    'was copied where no failover can follow',
    copied,
    { failover: 'impossible' },
    'rollback follow',
  ],
  ['was copied while the replica is barred', copied, { isBarred: true }, 'rollback follow'],
  ['was copied after an earlier shutdown', copiedWhole, {}, 'rollback follow'],
  ['was copied and meets its successor', copiedWhole, { claim: 'persisted' }, 'rollback refused'],
  ['has just taken a write', written, {}, 'rollback failover'],
  ['has served for a while', { ...written, startup_data_seconds: 10 }, {}, 'rollback follow'],
  ['wrote before the replica started', written, { claim: 'persisted' }, 'rollback follow'],
  ['meets a leftover file', empty, { claim: 'leftover' }, 'rollback follow'],
  ['is empty and meets a crashed primary', empty, crashed, 'rollback failover'],
  ['has written and meets a crashed primary', written, crashed, 'none follow'],
  ['has a prefix and meets a crashed primary', from(ours, 499), crashed, 'rollback failover'],
  ['has succeeded a crashed primary', from(successor, 450), crashed, 'none follow'],
  ['wrote on after a crashed successor took over', from(ours, 499), promoted, 'doubt refused'],
  ['is not replaced in time', { ...from(ours, 499), ...old }, promoted, 'none follow'],
  ['was chosen by an operator', empty, { claim: 'none', policy: 'refuse' }, 'none follow'],
  ['has saved and restarted again', from(successor, 450), found, 'rollback refused'],
  ['has saved a restore and restarted', from(successor, 450), justRefused, 'rollback refused'],
  ['restarts while it is being replaced', from(successor, 450), justAsked, 'rollback failover'],
  ['has refused writes for long', { ...empty, ...old }, stillAsking, 'rollback failover'],
  ['has gone on writing for long', { ...written, ...old }, stillAsking, 'rollback follow'],
  ['is an empty Redis', redis, {}, 'rollback failover'],
  ['is a Redis with an AOF', { ...redis, aof_enabled: 1, db0: 'keys=1' }, semiSync, 'doubt follow'],
];

for (const [what, fields, facts, verdict] of cases) {
  test(`a primary that ${what}: ${verdict}`, () => assert.equal(verdictOn(fields, facts), verdict));
}
