/** Tests the replica's handshake requests and its handling of the replies. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { registeredTypes } from '../../../database/types/registry.ts';
import { Handshake, type HandshakePlan, type HandshakeStep } from './handshake.ts';

const id = 'd'.repeat(40);
const plan: HandshakePlan = {
  user: '',
  password: '',
  port: 7,
  address: '',
  known: undefined,
  handsOver: false,
  asksLineage: false,
  makesBackups: false,
  isPipelined: false,
};

function output(handshake: Handshake, ...lines: string[]): HandshakeStep {
  let step = handshake.begin();
  for (const line of lines) step = handshake.line(line);
  return step;
}

const ofTypes = new Set(registeredTypes.map(({ support }) => support.capability));
const capabilities = ['eof', 'psync2', 'rdb11', 'rdb12', 'rdb17', ...ofTypes].flatMap((name) => [
  'capa',
  name,
]);

test('without a history the replica requests a full sync', () => {
  const handshake = new Handshake(plan);
  assert.deepEqual(handshake.begin().sends, [['PING']]);
  assert.deepEqual(handshake.line('+PONG').sends, [
    ['REPLCONF', 'listening-port', '7'],
    ['REPLCONF', ...capabilities],
    ['REPLCONF', 'version', '9.1.0'],
  ]);
  assert.deepEqual(handshake.line('+OK').sends, []);
  assert.deepEqual(handshake.line('+OK').sends, []);
  assert.deepEqual(handshake.line('-ERR what').sends, [['PSYNC', '?', '-1']]);
  assert.equal(handshake.line('').outcome, undefined);
  assert.deepEqual(handshake.line(`+FULLRESYNC ${id} 120`).outcome, {
    is: 'full',
    id,
    offset: 120,
  });
});

test('with a history it authenticates, announces its address and requests the next byte', () => {
  const known = { id, offset: 99 };
  const full = { ...plan, user: 'me', password: 'pw', address: 'h', known, asksLineage: true };
  const handshake = new Handshake(full);
  const { sends } = output(handshake, '-NOAUTH Authentication required.');
  assert.deepEqual(sends[0], ['AUTH', 'me', 'pw']);
  assert.deepEqual(sends[2], ['REPLCONF', 'ip-address', 'h']);
  assert.deepEqual(sends[5], ['INFO']);
  for (let i = 0; i < 5; i++) assert.deepEqual(handshake.line('+OK').sends, []);
  const denied = handshake.line("-NOPERM can't run INFO");
  assert.deepEqual(denied.sends, [['REPLCONF', 'info', 'replication']]);
  assert.deepEqual(handshake.line('-ERR Unrecognized option').sends, [['PSYNC', id, '100']]);
  assert.deepEqual(handshake.line('+CONTINUE').outcome, { is: 'continue', id: '' });
});

test('+CONTINUE can carry a new replication ID', () => {
  const { outcome } = output(new Handshake(plan), '+PONG', '+OK', '+OK', '+OK', `+CONTINUE ${id}`);
  assert.deepEqual(outcome, { is: 'continue', id });
});

test('a wrong password, an unexpected PING reply or an unready primary ends the attempt', () => {
  assert.deepEqual(output(new Handshake(plan), '-LOADING x').outcome, { is: 'failed' });
  const secret = { ...plan, password: 'pw' };
  const step = output(new Handshake(secret), '+PONG', '-WRONGPASS no');
  assert.deepEqual(step.outcome, { is: 'failed' });
  assert.match(step.logs[0][1], /^Unable to AUTH to MASTER: -WRONGPASS no$/);
  for (const error of ["-NOMASTERLINK Can't SYNC", '-LOADING x', '-MASTERDOWN x']) {
    const late = output(new Handshake(plan), '+PONG', '+OK', '+OK', '+OK', error);
    assert.deepEqual([late.outcome, late.sends], [{ is: 'failed' }, []]);
  }
});

test('the replica falls back to SYNC if the primary lacks PSYNC', () => {
  const step = output(new Handshake(plan), '+PONG', '+OK', '+OK', '+OK', '-ERR unknown command');
  assert.deepEqual(step.sends, [['SYNC']]);
  assert.deepEqual(step.outcome, { is: 'full', id: '', offset: -1 });
});

test('a full resync with an invalid ID or offset cannot be resumed later', () => {
  for (const text of ['+FULLRESYNC', '+FULLRESYNC x 1', `+FULLRESYNC ${id} -1`]) {
    const { outcome } = output(new Handshake(plan), '+PONG', '+OK', '+OK', '+OK', text);
    assert.deepEqual(outcome, { is: 'full', id: '', offset: -1 });
  }
});

test('a primary that hands over announces it, and is accepted or refused', () => {
  const known = { id, offset: 99 };
  const handsOver = { ...plan, known, handsOver: true };
  const asked = output(new Handshake(handsOver), '+PONG', '+OK', '+OK', '+OK');
  assert.deepEqual(asked.sends, [['PSYNC', id, '100', 'FAILOVER']]);
  for (const [answer, is] of [
    [`+CONTINUE ${id}`, 'continue'],
    ['-ERR PSYNC FAILOVER replid must match my replid.', 'refused'],
    ["-NOMASTERLINK Can't SYNC", 'refused'],
  ]) {
    const step = output(new Handshake(handsOver), '+PONG', '+OK', '+OK', '+OK', answer);
    assert.equal(step.outcome?.is, is);
    assert.deepEqual(step.sends, []);
  }
});

test('a reconnecting replica pipelines the whole handshake', () => {
  const known = { id, offset: 99 };
  const handshake = new Handshake({ ...plan, password: 'pw', known, isPipelined: true });
  assert.deepEqual(handshake.begin().sends, [
    ['PING'],
    ['AUTH', 'pw'],
    ['REPLCONF', 'listening-port', '7'],
    ['REPLCONF', ...capabilities],
    ['REPLCONF', 'version', '9.1.0'],
    ['PSYNC', id, '100'],
  ]);
  for (const line of ['+PONG', '+OK', '+OK', '+OK', '+OK']) {
    assert.deepEqual(handshake.line(line).sends, []);
  }
  assert.deepEqual(handshake.line('+CONTINUE').outcome, { is: 'continue', id: '' });
  assert.equal(handshake.refusedPipelining, false);
});

test('PSYNC is sent again if the primary refuses it in a pipeline', () => {
  const known = { id, offset: 99 };
  const handshake = new Handshake({ ...plan, known, isPipelined: true });
  const early = '-ERR SYNC and PSYNC are invalid with pending output';
  const step = output(handshake, '+PONG', '+OK', '+OK', '+OK', early);
  assert.deepEqual(step, { sends: [['PSYNC', id, '100']], logs: [] });
  assert.equal(handshake.refusedPipelining, true);
  assert.equal(handshake.line(`+FULLRESYNC ${id} 120`).outcome?.is, 'full');
});
