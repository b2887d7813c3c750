/** Tests a server in the replication roles of Raft mode. The test stands in for their owner. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../common/base/bytes.ts';
import type { TurnEnd } from '../database/engine/clients/commit-barrier.ts';
import { fakeSession } from '../database/persistence/aof/fake-session.ts';
import { bytesFrom } from '../topologies/replication/backlog.ts';
import { PrimaryStream } from '../topologies/replication/replica/stream.ts';
import { requestOf, type TestClient, TestServer } from './testing.ts';

const id = 'a'.repeat(40);
const firstOffset = 100;

class Member extends TestServer {
  readonly replication = this.server.replication;
  readonly client = this.connect();

  constructor(directives: Readonly<Record<string, string>> = {}) {
    super(directives);
    this.replication.becomeFollower();
    this.replication.adopt(id, firstOffset, 0);
  }

  apply(text: string): void {
    const { batch, engine, replication } = this.server;
    const session = fakeSession(engine.keyspace.nowMs);
    session.isPrimary = true;
    const stream = new PrimaryStream(engine, session, batch, {
      applied(bytes, start, end) {
        replication.database = session.database;
        replication.applied(bytes, start, end);
      },
      reportError: (line) => assert.fail(line),
    });
    this.run(() => assert.ok(replication.applyStream(stream, latin1Bytes(text), 0, text.length)));
  }

  run(work: () => void): void {
    this.inOneTurn(() => this.server.event(work));
  }

  attachReplica(): TestClient {
    const replica = this.connect();
    const reply = replica.ask('PSYNC', id, String(this.replication.offset + 1));
    assert.equal(reply, '+CONTINUE\r\n');
    return replica;
  }

  get streamText(): string {
    const { backlog } = this.replication.history;
    assert.ok(backlog !== undefined);
    const bytes = bytesFrom(backlog, firstOffset);
    return latin1(bytes, 0, bytes.length);
  }
}

test('a follower passes the stream on unchanged, and never adds to it', () => {
  const member = new Member({ 'repl-backlog-ttl': '1', 'repl-ping-replica-period': '1' });
  const { client, replication } = member;
  member.advance(3000);
  const replica = member.attachReplica();
  const text = requestOf('SET', 'k', 'v', 'PXAT', '1') + requestOf('SELECT', '2');
  member.apply(text);
  member.run(() => replication.askForAcks());
  assert.equal(replication.annotate(['note']), false);
  member.advance(3000);
  assert.equal(replica.heard(), text);
  assert.equal(replication.database, 2);
  assert.equal(client.ask('GET', 'k'), '$-1\r\n');
  assert.equal(client.ask('DBSIZE'), ':1\r\n');
  assert.match(client.ask('SET', 'k', 'w'), /^-READONLY/);
  assert.match(client.ask('ROLE'), /^\*3\r\n\$6\r\nmaster/);
  assert.match(client.ask('REPLICAOF', 'localhost', '1'), /^-ERR REPLICAOF not allowed in Raft/);
  assert.match(client.ask('FAILOVER'), /^-ERR FAILOVER not allowed in Raft/);
  assert.equal(member.streamText, text);
  member.run(() => replication.adopt(id, 5000, 0));
  assert.equal(replication.replicas.count, 0);
});

test('a change of leader keeps the ID, replicas and blocked clients, and repeats SELECT', () => {
  const member = new Member();
  const { client, replication } = member;
  const replica = member.attachReplica();
  const blocked = member.connect();
  const write = requestOf('SELECT', '0') + requestOf('SET', 'k', 'v');
  for (let term = 1; term <= 2; term++) {
    member.run(() => replication.becomeLeader());
    if (term === 1) blocked.say('BLPOP', 'list', '0');
    assert.equal(client.ask('SET', 'k', 'v'), '+OK\r\n');
    member.run(() => replication.becomeFollower());
    assert.equal(replica.heard(), write);
  }
  assert.equal(replication.id, id);
  assert.equal(blocked.heard(), '');
  assert.ok(blocked.link.isOpen);
});

test('a leader sends only committed bytes, and keeps the backlog from `retainedFrom`', () => {
  const member = new Member({ 'repl-backlog-size': '16384' });
  const { client, replication } = member;
  const { history, replicas } = replication;
  const replica = member.attachReplica();
  member.run(() => replication.becomeLeader());
  history.committedOffset = firstOffset;
  history.retainedFrom = firstOffset;
  for (let i = 0; i < 100; i++) client.ask('SET', 'k', 'v'.repeat(1000));
  assert.equal(replica.heard(), '');
  let received = '';
  for (const offset of [firstOffset + 23, firstOffset + 40_000, history.offset]) {
    history.committedOffset = offset;
    member.run(() => replicas.sendStream({} as TurnEnd));
    received += replica.heard();
    replication.trimBacklog();
    assert.equal(received, member.streamText.slice(0, offset - firstOffset));
  }
  history.retainedFrom = history.offset;
  replication.trimBacklog();
  assert.ok((history.backlog?.start ?? 0) > firstOffset);
});

test('a request that is injected in a transaction does not split the transaction', () => {
  const member = new Member();
  const { replication } = member;
  member.run(() => replication.becomeLeader());
  const { engine } = member.server;
  member.run(() => {
    engine.feed?.command(0, ['SET', 'a', '1']);
    replication.annotate(['note']);
    replication.recordAncestors();
    assert.equal(member.streamText, '');
    engine.feed?.command(0, ['SET', 'b', '2']);
    engine.feed?.unitEnds(true);
  });
  const requests = ['MULTI', 'SELECT 0', 'SET a 1', 'PING note', 'SET b 2', 'EXEC'];
  assert.equal(member.streamText, requests.map((line) => requestOf(...line.split(' '))).join(''));
});
