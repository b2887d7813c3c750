/** A client of a follower sees what a client of a standalone server sees. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import type { PipelinedClient } from '../pipelined-client.ts';
import { Group } from './group.ts';
import { Outsider } from './outsider.ts';

const args = ['--timeout', '2', '--notify-keyspace-events', 'KA', '--protected-mode', 'no'];
const stepsPerSeed = 200;
const stepsPerConnection = 15;
/** Long enough for a follower to learn of the latest commit. */
const settleMs = 90;

/** Pipelines of the client under test. */
const own = [
  ...['READONLY', 'READONLY', 'READONLY', 'READWRITE', 'HELLO 3', 'HELLO 3', 'HELLO 2', 'RESET'],
  ...['GET a', 'GET b', 'MGET a b', 'GET a; GET b', 'EXISTS a', 'LLEN l', 'SCAN 0 MATCH a'],
  ...['INCR a', 'SET b 1', 'DEL a', 'BLPOP l 0.02', 'SELECT 0', 'SELECT 1', 'SELECT 0; GET a'],
  ...['MULTI; INCR a; EXEC', 'MULTI', 'EXEC', 'DISCARD', 'WATCH a', 'WATCH a; GET a', 'UNWATCH'],
  ...[
    'CLIENT TRACKING ON',
    'CLIENT TRACKING ON',
    'CLIENT TRACKING OFF',
    'CLIENT TRACKING ON BCAST',
  ],
  ...['CLIENT TRACKING ON OPTIN', 'CLIENT TRACKING ON OPTOUT', 'CLIENT TRACKING ON NOLOOP'],
  ...['CLIENT CACHING YES', 'CLIENT CACHING NO', 'CLIENT CACHING NO; CONFIG GET hz; GET a'],
  ...['CLIENT CACHING YES; CONFIG GET hz; GET a', 'CLIENT GETREDIR', 'CONFIG GET hz', 'PING'],
  ...['SUBSCRIBE c', 'PSUBSCRIBE __keyspace*', 'UNSUBSCRIBE; PUNSUBSCRIBE', 'PUBLISH c own'],
  ...['CLIENT SETNAME one', 'CLIENT SETNAME two', 'CLIENT GETNAME', 'CLIENT NO-TOUCH ON', 'ECHO e'],
  ...['CLIENT REPLY SKIP', 'CLIENT REPLY OFF; GET a; CLIENT REPLY ON', 'NOSUCH', 'GET'],
  ...['AUTH app secret', 'AUTH app guess', 'AUTH default any', 'ACL WHOAMI'],
];
/** Most connections begin with some of these, because the modes matter in combination. */
const openings = ['READONLY', 'HELLO 3', 'CLIENT TRACKING ON', 'GET a'];
/** Commands of another client. */
const others = ['INCR a', 'INCR a', 'INCR b', 'DEL a', 'RPUSH l x', 'PUBLISH c other', 'FLUSHALL'];

for (let seed = 1; seed <= repetitions(3); seed++) {
  test(`a follower and a standalone server answer a random session alike (seed ${seed})`, () => {
    const random = new Prng(seed);
    const user = ['--user', 'app', 'on', '>secret', '~a', '&*', '+@all'];
    const group = new Group(seed, { args: [...args, ...user, '--raft-stale-reads', 'yes'] });
    const standalone = new Outsider(group, 'standalone', [...args, ...user]);
    const [follower, other] = group.followers;
    const history: string[] = [];
    let pair: PipelinedClient[] = [];
    const send = (line: string): void => {
      history.push(line);
      for (const client of pair) client.send(...line.split('; ').map((one) => one.split(' ')));
    };
    const compare = (ms: number): void => {
      group.advance(ms);
      const [actual, expected] = pair.map((client) => {
        return JSON.stringify([client.isLost, ...client.take()]).replace(/"id",\d+/g, '"id"');
      });
      assert.ok(
        actual === expected,
        `${actual}\nis not\n${expected}\nafter\n${history.join('\n')}`,
      );
    };
    for (let step = 0; step < stepsPerSeed; step++) {
      if (step % stepsPerConnection === 0 || pair[0].isLost) {
        for (const client of pair) client.close();
        pair = [group.connect(follower), standalone.connect()];
        history.length = 0;
        // A standalone server knows READONLY only after this.
        send(['CLIENT CAPA redirect', ...openings.filter(() => random.chance(0.7))].join('; '));
      }
      send(random.pick(own));
      compare(random.chance(0.1) ? 900 : settleMs);
      if (random.chance(0.4)) {
        const words = random.pick(others).split(' ');
        history.push(`another client: ${words.join(' ')}`);
        assert.deepEqual(group.ask(other, ...words), standalone.askAlone(...words));
        compare(settleMs);
      }
      for (let i = random.chance(0.02) ? 4 : 0; i > 0; i--) {
        send('GET b');
        compare(900);
      }
      if (!random.chance(0.02)) continue;
      history.push('a long silence');
      compare(3000);
    }
  });
}
