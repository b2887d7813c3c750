/** A replica that the primary cannot query: a migration tool, or Redis behind a tunnel. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Connection } from '../../../common/platform/network.ts';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import type { Server } from '../../../server/server.ts';
import { BlockingClient } from '../blocking-client.ts';
import { startServer } from '../server.ts';
import { serverPort } from '../simulation.ts';
import { World } from '../world.ts';

const toolPort = 10_007;

class Migration {
  readonly world = new World(1);
  readonly machine = this.world.addMachine('primary');
  readonly server: Server;
  readonly client: BlockingClient;
  /** What the tool has received on its latest connection. */
  received = '';
  readonly #tool = this.world.addMachine('tool').boot();
  readonly #to = { host: this.machine.address, port: serverPort };
  #connection: Connection | undefined;

  readonly #capabilities: readonly string[];

  constructor(capabilities: readonly string[] = []) {
    this.#capabilities = capabilities;
    const servers: Server[] = [];
    const args = ['--repl-diskless-sync-delay', '0'];
    startServer(this.machine.boot(), (server) => servers.push(server), args);
    this.world.runUntil(() => servers.length > 0, 1_000_000);
    this.server = servers[0];
    this.client = BlockingClient.connect(this.world, this.world.addMachine('app').boot(), this.#to);
    this.sync('?', -1);
  }

  sync(id: string, offset: number): void {
    this.#connection?.destroy();
    const handler = {
      received: (bytes: Uint8Array, end: number) => {
        this.received += latin1(bytes, 0, end);
      },
      drained() {},
      closed() {},
    };
    this.#tool.network.connect(this.#to, handler, (result) => {
      assert.ok(!(result instanceof Failure));
      this.#connection = result;
    });
    this.world.advance(100);
    this.#send('REPLCONF', 'listening-port', toolPort);
    for (const one of this.#capabilities) this.#send('REPLCONF', 'capa', one);
    this.received = '';
    this.#send('PSYNC', id, offset);
    this.world.advance(1500);
  }

  resume(): void {
    const { id, offset } = this.server.replication;
    this.sync(id, offset + 1);
  }

  /** Acknowledges the whole stream, and returns the reply to WAIT. */
  confirmations(): string {
    this.#send('REPLCONF', 'ACK', this.server.replication.offset);
    return this.client.ask('WAIT', 1, 100);
  }

  /** Makes the tool's port answer like a Redis replica that denies COMMAND LIST. */
  answerAs(version: string): void {
    const hello = ['version', version, 'role', 'replica'].map(
      (word) => `$${word.length}\r\n${word}\r\n`,
    );
    const replies = latin1Bytes(`*4\r\n${hello.join('')}-NOPERM\r\n`);
    const accepted = (connection: Connection): void => {
      connection.handler = { received() {}, drained() {}, closed() {} };
      connection.write(replies, 0, replies.length);
    };
    this.#tool.network.listen({ host: '0.0.0.0', port: toolPort, backlog: 1 }, accepted, () => {});
    this.world.advance(6000);
  }

  #send(...words: (string | number)[]): void {
    const request = encodeRequest(words);
    this.#connection?.write(request, 0, request.length);
    this.world.advance(100);
  }
}

/** Returns a migration whose tool has received a write that Redis 7.0 would skip. */
function inDoubt(): Migration {
  const migration = new Migration();
  const { client } = migration;
  client.ask('HSET', 'h', 'f', 'v');
  assert.equal(migration.confirmations(), '1');
  assert.doesNotMatch(client.ask('HEXPIRE', 'h', 9000, 'FIELDS', 1, 'f'), /ERR/);
  assert.equal(migration.confirmations(), '0');
  return migration;
}

test('a migration tool gets every write, and confirms none that it may have skipped', () => {
  const migration = inDoubt();
  assert.equal(migration.client.ask('SADDEX', 's', 'MEMBERS', 1, 'a'), '1');
  assert.equal(migration.confirmations(), '0');
  assert.match(migration.received, /HPEXPIREAT.*SADDEX/s);
  assert.match(migration.machine.lines.join(), /may have skipped a write \(hpexpireat\)/);
  migration.resume();
  assert.match(migration.received, /^\+CONTINUE/);
  assert.equal(migration.confirmations(), '0');
  migration.sync('?', -1);
  assert.equal(migration.confirmations(), '1');
});

test('a replica counts again when it answers that it has the command', () => {
  const migration = inDoubt();
  migration.answerAs('7.4.0');
  assert.equal(migration.confirmations(), '1');
});

test('a replica needs a full sync when it answers that it lacks the command', () => {
  const migration = inDoubt();
  migration.answerAs('7.2.0');
  assert.equal(migration.server.replication.replicas.count, 0);
  migration.client.ask('DEL', 'h');
  migration.resume();
  assert.match(migration.received, /\+FULLRESYNC/);
});

const redis8 = ['psync2', 'rdb-channel-repl'];

test('Redis gets a full sync instead of a write that it may skip', () => {
  const redis = new Migration(redis8);
  const { id, offset } = redis.server.replication;
  assert.equal(redis.confirmations(), '1');
  assert.equal(redis.client.ask('JSON.SET', 'j', '$', 1), 'OK');
  assert.equal(redis.confirmations(), '0');
  assert.doesNotMatch(redis.received, /JSON\.SET/);
  assert.match(redis.machine.lines.join(), /Disconnecting replica .*json\.set/);
  redis.sync(id, offset + 1);
  assert.match(redis.received, /\+FULLRESYNC/);
});

test('Redis gets the commands of a module whose data it has loaded, and of no other', () => {
  const redis = new Migration(redis8);
  const { client, server } = redis;
  assert.equal(redis.confirmations(), '1');
  client.ask('JSON.SET', 'j', '$', 1);
  redis.sync('?', -1);
  // This write arrives while the replica is loading.
  client.ask('JSON.NUMINCRBY', 'j', '$', 1);
  assert.equal(redis.confirmations(), '1');
  redis.resume();
  client.ask('JSON.SET', 'j', '$', 3);
  assert.equal(redis.confirmations(), '1');
  assert.match(redis.received, /^\+CONTINUE.*JSON\.SET/s);
  client.ask('BF.ADD', 'b', 1);
  redis.world.advance(100);
  assert.equal(server.replication.replicas.count, 0);
});
