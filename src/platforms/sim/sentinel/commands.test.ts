/** Sentinel commands, sent over the network. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../../../common/base/bytes.ts';
import { Link } from '../../../common/link/link.ts';
import { type Answer, answerOf } from '../answer.ts';
import { serverPort } from '../simulation.ts';
import { configFile, Group } from './group.ts';

class Console {
  readonly group = new Group(11);
  #link: Link;

  constructor() {
    this.group.settle();
    this.#link = this.#connect();
  }

  #connect(): Link {
    const { address } = this.group.sentinels[0].machine;
    const platform = this.group.world.addMachine('console').boot();
    const link = new Link({ platform, to: { host: address, port: 26_379 }, listener: {} });
    link.open();
    return link;
  }

  /** Kills the Sentinel and restarts it from its configuration file. */
  restart(): void {
    const [sentinel] = this.group.sentinels;
    sentinel.machine.stop();
    sentinel.boot();
    this.group.until(() => sentinel.node !== undefined);
    this.#link = this.#connect();
  }

  ask(...words: string[]): Answer {
    let answer: Answer | undefined;
    this.#link.send(words, (reply) => {
      answer = reply === undefined ? null : answerOf(reply);
    });
    this.group.until(() => answer !== undefined);
    return answer ?? null;
  }

  /** Sends a command and returns its reply of names and values as a map. */
  fields(...words: string[]): Map<string, Answer> {
    const all = this.ask(...words) as readonly Answer[];
    return new Map(all.flatMap((name, i) => (i % 2 === 0 ? [[String(name), all[i + 1]]] : [])));
  }

  get file(): string {
    const bytes = this.group.sentinels[0].machine.disk.contentOf(configFile) ?? new Uint8Array();
    return latin1(bytes, 0, bytes.length);
  }
}

const asked = new Console();

test('a primary is listed, found by name, and not reported as down', () => {
  const fields = asked.fields('SENTINEL', 'MASTER', 'mymaster');
  const names = ['name', 'ip', 'port', 'flags', 'num-slaves', 'num-other-sentinels', 'quorum'];
  const expected = ['mymaster', '10.0.0.1', '6379', 'master', '2', '2', '2'];
  assert.deepEqual(
    names.map((name) => fields.get(name)),
    expected,
  );
  const place = asked.ask('SENTINEL', 'get-master-addr-by-name', 'mymaster');
  assert.deepEqual(place, ['10.0.0.1', '6379']);
  assert.equal(asked.ask('SENTINEL', 'get-master-addr-by-name', 'none'), null);
  const down = ['SENTINEL', 'is-master-down-by-addr', '10.0.0.1', '6379', '0', '*'];
  assert.deepEqual(asked.ask(...down), [0, '*', 0]);
  assert.deepEqual(asked.ask('ROLE'), ['sentinel', ['mymaster']]);
  assert.equal((asked.ask('SENTINEL', 'REPLICAS', 'mymaster') as Answer[]).length, 2);
  assert.equal((asked.ask('SENTINEL', 'SENTINELS', 'mymaster') as Answer[]).length, 2);
});

test("a Valkey client finds a primary with Valkey's command names", () => {
  const place = asked.ask('SENTINEL', 'GET-PRIMARY-ADDR-BY-NAME', 'mymaster');
  assert.deepEqual(place, ['10.0.0.1', '6379']);
  assert.equal(asked.fields('SENTINEL', 'PRIMARY', 'mymaster').get('ip'), '10.0.0.1');
  assert.equal((asked.ask('SENTINEL', 'PRIMARIES') as Answer[]).length, 1);
  const down = ['SENTINEL', 'is-primary-down-by-addr', '10.0.0.1', '6379', '0', '*'];
  assert.deepEqual(asked.ask(...down), [0, '*', 0]);
});

test('a Sentinel votes once per epoch, and saves the vote before replying', () => {
  const vote = ['SENTINEL', 'is-master-down-by-addr', '10.0.0.1', '6379'];
  assert.deepEqual(asked.ask(...vote, '5', 'me'), [0, 'me', 5]);
  assert.match(asked.file, /^sentinel leader-epoch mymaster 5$/m);
  assert.deepEqual(asked.ask(...vote, '5', 'you'), [0, 'me', 5]);
  assert.deepEqual(asked.ask(...vote, '4', 'you'), [0, 'me', 5]);
  assert.deepEqual(asked.ask(...vote, '6', 'you'), [0, 'you', 6]);
});

test('a change that cannot be saved fails, and a vote that cannot be saved is not given', () => {
  const [sentinel] = asked.group.sentinels;
  const vote = ['SENTINEL', 'is-master-down-by-addr', '10.0.0.1', '6379', '7'];
  sentinel.isDiskFull = true;
  const error = '-ERR Failed to save config file. Check server logs.';
  assert.equal(asked.ask('SENTINEL', 'FLUSHCONFIG'), error);
  assert.equal(asked.ask('SENTINEL', 'SET', 'mymaster', 'quorum', '2'), error);
  assert.deepEqual(asked.ask(...vote, 'me'), [0, '*', 0]);
  sentinel.isDiskFull = false;
  assert.equal(asked.ask('SENTINEL', 'FLUSHCONFIG'), 'OK');
  assert.deepEqual(asked.ask(...vote, 'you'), [0, 'me', 7]);
});

test("settings are changed and saved, or refused with Redis's messages", () => {
  const set = ['SENTINEL', 'SET', 'mymaster'];
  assert.equal(asked.ask(...set, 'down-after-milliseconds', '1500', 'quorum', '3'), 'OK');
  assert.match(asked.file, /^sentinel monitor mymaster 10.0.0.1 6379 3$/m);
  assert.match(asked.file, /^sentinel down-after-milliseconds mymaster 1500$/m);
  assert.equal(
    asked.ask(...set, 'quorum', 'x'),
    "-ERR Invalid argument 'x' for SENTINEL SET 'quorum'",
  );
  assert.equal(
    asked.ask(...set, 'parallel-syncs', '0'),
    "-ERR Invalid argument '0' for SENTINEL SET 'parallel-syncs'",
  );
  assert.equal(
    asked.ask(...set, 'nothing', '1'),
    "-ERR Unknown option or number of arguments for SENTINEL SET 'nothing'",
  );
  assert.match(
    String(asked.ask(...set, 'notification-script', '/bin/true')),
    /^-ERR Reconfiguration of scripts path is denied for security reasons/,
  );
  assert.equal(asked.ask(...set, 'auth-pass', 'a\nsentinel monitor evil 1.1.1.1 1 1'), 'OK');
  assert.doesNotMatch(asked.file, /^sentinel monitor evil/m);
  assert.equal(asked.ask(...set, 'auth-pass', '', 'quorum', '2'), 'OK');
});

test('a server that refuses its messages is disconnected until it allows them', () => {
  const { group } = asked;
  const flags = (): string => String(asked.fields('SENTINEL', 'MASTER', 'mymaster').get('flags'));
  const allow = (rule: string): void => {
    group.order(group.primary.machine, serverPort, ['ACL', 'SETUSER', 'default', rule]);
    group.advance(2500);
  };
  allow('resetchannels');
  assert.match(flags(), /disconnected/);
  allow('allchannels');
  assert.equal(flags(), 'master');
});

test('SENTINEL CONFIG configures the Sentinel itself', () => {
  const config = ['SENTINEL', 'CONFIG'];
  assert.equal(asked.ask(...config, 'SET', 'announce-port', '7777'), 'OK');
  assert.deepEqual(asked.ask(...config, 'GET', 'announce-p*'), ['announce-port', '7777']);
  assert.equal(
    asked.ask(...config, 'SET', 'announce-port', '1', 'loglevel', 'loud'),
    "-ERR Invalid value 'loud' to SENTINEL CONFIG SET 'loglevel'",
  );
  assert.deepEqual(asked.ask(...config, 'GET', 'announce-port'), ['announce-port', '7777']);
  assert.equal(asked.ask(...config, 'SET', 'announce-port', '0'), 'OK');
  assert.equal(asked.ask('SENTINEL', 'DEBUG', 'info-period', '5000'), 'OK');
  assert.equal(asked.fields('SENTINEL', 'DEBUG').get('INFO-PERIOD'), '5000');
});

test('primaries can be added and removed, and data commands are unknown', () => {
  assert.equal(asked.ask('SENTINEL', 'MONITOR', 'two', '10.0.0.9', '1', '1'), 'OK');
  assert.equal(
    asked.ask('SENTINEL', 'MONITOR', 'two', '10.0.0.9', '1', '1'),
    '-ERR Duplicate master name.',
  );
  assert.equal(
    asked.ask('SENTINEL', 'MONITOR', 'three', 'a-name', '1', '1'),
    '-ERR Invalid IP address or hostname specified',
  );
  assert.equal(asked.ask('SENTINEL', 'RESET', 't*'), 1);
  assert.equal(asked.ask('SENTINEL', 'REMOVE', 'two'), 'OK');
  assert.equal(asked.ask('SENTINEL', 'REMOVE', 'two'), '-ERR No such master with that name');
  const [latest] = asked.ask('SENTINEL', 'JOURNAL', '1') as readonly (readonly Answer[])[];
  assert.ok(latest.includes('-monitor') && latest.includes('two'), String(latest));
  assert.match(String(asked.ask('GET', 'key')), /^-ERR unknown command 'GET'/);
  const noTouch = String(asked.ask('CLIENT', 'NO-TOUCH', 'on'));
  assert.match(noTouch, /^-ERR unknown subcommand 'NO-TOUCH'/);
  assert.equal(
    asked.ask('PUBLISH', 'news', 'x'),
    '-ERR Only HELLO messages are accepted by Sentinel instances.',
  );
  const info = String(asked.ask('INFO'));
  assert.match(info, /redis_mode:sentinel\r\n/);
  assert.match(info, /master0:name=mymaster,status=ok,address=10.0.0.1:6379,slaves=2,sentinels=3/);
});

test('a vote survives a restart', () => {
  const console = new Console();
  const [one, other] = ['a'.repeat(40), 'b'.repeat(40)];
  const vote = (id: string): Answer =>
    console.ask('SENTINEL', 'IS-MASTER-DOWN-BY-ADDR', '10.0.0.1', '6379', '7', id);
  assert.deepEqual(vote(one), [0, one, 7]);
  assert.deepEqual(vote(other), [0, one, 7]);
  console.restart();
  assert.deepEqual(vote(other), [0, '*', 7]);
});
