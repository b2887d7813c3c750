/** Revokes a user in each way, in each state of a session, on each surface. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PipelinedClient } from '../../../src/platforms/sim/pipelined-client.ts';
import { commandsOf } from '../data.ts';
import { consoleOf, type Deployment, deployments, restOf } from './deployments.ts';

const create = 'ACL SETUSER u reset on >pw ~* &* +@all';
const kill = 'CLIENT KILL USER u';
const revocations = [
  kill,
  'ACL DELUSER u',
  `ACL SETUSER u off; ${kill}`,
  `ACL SETUSER u resetpass >new; ${kill}`,
];
const requestStates = [
  'PING',
  'GET k',
  'MULTI',
  'MULTI; GET k; EXEC',
  'WATCH k',
  'SELECT 1',
  'READONLY',
  'CLIENT NO-TOUCH ON',
];
const connectionStates = [
  ...requestStates,
  'BLPOP list 0',
  'SUBSCRIBE news',
  'MONITOR',
  'CLIENT TRACKING ON',
  'CLIENT REPLY OFF',
];

/** Returns functions that act on the deployment, and wait for the effects. */
function operate({ front, primary, stage }: Deployment) {
  const platform = stage.world.addMachine('user').boot();
  const { wire } = stage.world;
  const settle = () => stage.world.advance(150);
  return {
    settle,
    order(lines: string): void {
      for (const line of lines.split('; ')) primary.order(line);
      settle();
    },
    connect(state: string): PipelinedClient {
      const client = PipelinedClient.open(platform, front.machine.address);
      stage.until('the user connects', () => client.connection !== undefined, 1);
      client.send(...commandsOf(`HELLO 3 AUTH u pw; ${state}`));
      settle();
      assert.ok(!client.isLost && client.replies.length > 0, state);
      return client;
    },
    /** Runs `work` while the leader has none of the follower's sessions. */
    partitioned(work: () => void): void {
      for (const { machine } of stage.nodes.filter((node) => node !== front)) {
        wire.cut(machine, front.machine);
        wire.cut(front.machine, machine);
      }
      stage.until(
        'the follower is detached',
        () =>
          !front.server.raft!.router.isAttached && !primary.ask('CLIENT LIST').includes('user=u'),
        500,
      );
      work();
      wire.healAll();
      front.await('SET healed 1', /OK/);
      settle();
    },
  };
}

for (const kind of ['standalone', 'follower'] as const) {
  test(`every session is listed, and writes nothing after a revocation: ${kind}`, () => {
    const deployment = deployments[kind]();
    const { primary } = deployment;
    const { connect, order, settle } = operate(deployment);
    const write = commandsOf('SELECT 0; INCR written; EXEC');
    const faults: string[] = [];
    /** Each puts a session in a state, and returns a function that tries to write. */
    const sessions = [
      ...connectionStates.map(
        (state) =>
          [
            `connection after ${state}`,
            () => {
              const client = connect(state);
              return () => client.send(...write);
            },
          ] as const,
      ),
      ...requestStates.map(
        (state) =>
          [
            `console after ${state}`,
            () => {
              const post = consoleOf(deployment);
              post('/api/commands', { commands: commandsOf(state) });
              settle();
              return () => post('/api/commands', { commands: write });
            },
          ] as const,
      ),
    ];
    for (const revocation of [...revocations, 'ACL SETUSER u resetkeys']) {
      order(`ACL DELUSER u; DEL written list; ${create}`);
      const writers = sessions.map(([name, open]) => ({ name, tryWrite: open() }));
      const listed = primary.ask('CLIENT LIST').match(/user=u /g)?.length;
      if (listed !== sessions.length) faults.push(`${listed} of ${sessions.length} are listed`);
      order(`${revocation}; RPUSH list kept`);
      for (const { name, tryWrite } of writers) {
        tryWrite();
        settle();
        if (primary.ask('DEL written') !== '0') faults.push(`${name} wrote after ${revocation}`);
      }
      if (primary.ask('LLEN list') !== '1') faults.push(`BLPOP was served after ${revocation}`);
    }
    const rest = restOf(deployment);
    for (const revocation of ['ACL DELUSER u', 'ACL SETUSER u off', 'ACL SETUSER u resetkeys']) {
      order(`DEL written; ${create}`);
      assert.deepEqual(rest('/multi-exec', [['INCR', 'written']]), [{ result: 1 }]);
      primary.order(revocation);
      rest('/', ['INCR', 'written']);
      if (primary.ask('GET written') !== '1') faults.push(`REST wrote after ${revocation}`);
    }
    assert.deepEqual(faults, []);
  });

  test(`a subscription ends with the rights of the user who made it: ${kind}`, () => {
    const { connect, order } = operate(deployments[kind]());
    for (const command of ['SUBSCRIBE', 'PSUBSCRIBE', 'SSUBSCRIBE']) {
      for (const revocation of ['DELUSER u', 'SETUSER u resetroles', 'SETROLE r resetchannels']) {
        order('ACL SETROLE r &news +@all; ACL SETUSER u on >pw role=r; ACL SETUSER v on >pw +@all');
        const client = connect(`${command} news; AUTH v pw`);
        const former = connect(`${command} news; AUTH v pw; ${command.replace('SUB', 'UNSUB')}`);
        order('ACL SETUSER u ~more; ACL SETUSER v ~more');
        assert.ok(!client.isLost, command);
        order(`ACL ${revocation}`);
        assert.deepEqual([client.isLost, former.isLost], [true, false], `${command} ${revocation}`);
      }
    }
  });
}

test('a revocation reaches the sessions of a follower that was partitioned', () => {
  const { connect, order, partitioned } = operate(deployments.follower());
  for (const change of [...revocations, 'ACL SETUSER u >second', `${kill} TYPE pubsub`]) {
    order(create);
    const clients = requestStates.map(connect);
    partitioned(() => order(change));
    assert.deepEqual(
      clients.map(({ isLost }) => isLost),
      clients.map(() => revocations.includes(change)),
      change,
    );
  }
});

test('CLIENT KILL USER reaches a partitioned follower after the other members have restarted', () => {
  const deployment = deployments.follower();
  const { front, primary, stage } = deployment;
  const { connect, order, partitioned, settle } = operate(deployment);
  order(create);
  const client = connect('GET k');
  partitioned(() => {
    order(kill);
    client.send(['INCR', 'written']);
    for (const node of stage.nodes.filter((one) => one !== front)) {
      node.machine.stop();
      node.boot();
    }
    primary.await('SET restarted 1', /OK/);
  });
  settle();
  assert.deepEqual([client.isLost, primary.ask('EXISTS written')], [true, '0']);
});

test('the caller of CLIENT KILL USER and later logins survive a failover', () => {
  const deployment = deployments.follower();
  const { connect, order, settle } = operate(deployment);
  order(create);
  const clients = ['GET k', kill, 'GET k'].map(connect);
  deployment.primary.machine.stop();
  deployment.front.await('SET k 1', /OK/);
  for (const client of clients) client.send(['INCR', 'written']);
  settle();
  assert.deepEqual(
    clients.map(({ isLost }) => isLost),
    [true, false, false],
  );
  assert.equal(deployment.front.ask('GET written'), '2');
});

test('a client that logged in without a leader is listed when there is one', () => {
  const deployment = deployments.follower();
  const { connect, order, partitioned } = operate(deployment);
  order(create);
  partitioned(() => connect('PING'));
  assert.equal(deployment.primary.ask(kill), '1');
});
