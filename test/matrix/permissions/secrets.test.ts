/** Plants a marker in every kind of secret, and searches the output of the servers for it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../src/common/base/bytes.ts';
import { directives } from '../../../src/database/engine/config/directives/table.ts';
import { answerOf } from '../../../src/platforms/sim/answer.ts';
import { putFile, SimServer } from '../../../src/platforms/sim/testing.ts';
import { crashReport } from '../../../src/server/crash-report.ts';
import { commandsOf } from '../data.ts';
import { consoleOf, deployments, restOf } from './deployments.ts';

const secret = 'zq9marker';
const userData = 'zq9private';
/** Selected by name, so that a directive which lacks its flag is noticed. */
const secretDirectives = Object.keys(directives).filter((name) =>
  /(pass|auth|tokens?|(access|secret)-key)$/.test(name),
);
const reports = commandsOf(
  'INFO everything; JOURNAL -1; SLOWLOG GET -1; COMMANDLOG GET -1 large-request; CLIENT LIST;' +
    'ACL LOG; ACL LIST; LATENCY DOCTOR; MEMORY DOCTOR; ROLE; RAFT STATUS; RAFT MEMBERS; CLUSTER NODES',
);

function assertAbsent(marker: string, output: unknown): void {
  const text = JSON.stringify(output);
  const at = text.indexOf(marker);
  assert.ok(at < 0, text.slice(Math.max(0, at - 200), at + 50));
}

for (const [kind, deploy] of Object.entries(deployments)) {
  test(`no log, report or error shows a secret: ${kind}`, () => {
    const deployment = deploy(
      ...'--loglevel debug --hide-user-data-from-log yes --slowlog-log-slower-than 0'.split(' '),
      ...['--commandlog-request-larger-than', '0', '--user', `${userData}0`, 'on', `>${secret}`],
    );
    const { front, primary, stage } = deployment;
    const monitor = front.send([['MONITOR']]);
    stage.until('MONITOR begins', () => monitor.isDone);
    const replies = front.askAll([
      ['ACL', 'SETUSER', userData, 'on', `>${secret}`, '+@all', '~*'],
      ...commandsOf(
        `AUTH ${userData} @; CLIENT SETNAME ${userData}; ACL SETUSER u on >@ +journal +info;` +
          `ACL SETROLE ${userData} +get; ACL DELUSER ${userData}0; ECHO ${userData}; AUTH u @x;` +
          'AUTH @; AUTH u @ @; HELLO 2 AUTH u @x; MULTI; ACL SETUSER u >@2 <@2; EXEC;' +
          'MIGRATE 127.0.0.1 1 none 0 1 AUTH @; MIGRATE 127.0.0.1 1 none 0 1 AUTH2 u @',
        secret,
      ),
      ...secretDirectives.map((name) => ['CONFIG', 'SET', name, secret]),
    ]);
    stage.world.advance(500);
    const http = [secret, `${secret}x`].map((token) => restOf(deployment, token)('/', ['PING']));
    // A follower's commands are in the leader's slow log.
    const ran = kind === 'follower' ? primary : front;
    const web = consoleOf({ ...deployment, front: ran }, secret);
    const restricted = [
      ran.askAll([
        ['AUTH', 'u', secret],
        ['JOURNAL', '-1'],
      ]),
      ...['events', 'session', 'topology', 'history'].map((path) => web(`/api/${path}`)),
    ];
    const full = stage.nodes.map((node) => node.askAll([['AUTH', secret], ...reports]));
    const logs = stage.nodes.map(({ machine, server }) => [machine.lines, crashReport(server, '')]);
    assertAbsent(secret, [replies, http, restricted, full, logs, monitor.replies.map(answerOf)]);
    assertAbsent(userData, [restricted, logs]);
    assert.match(String(full), new RegExp(`ms: ECHO ${userData}`));
    for (const events of restricted.slice(0, 2)) assert.match(JSON.stringify(events), /ms: ECHO/);
  });
}

test('the error for a mistyped configuration line does not show its secret', () => {
  const mistakes = (name: string): string[] => [
    ...[name.slice(1), name.slice(0, -1), `${name}s`, `--${name}`, `${name}:`].map(
      (typo) => `${typo} @`,
    ),
    ...[' @ @', ' "@', '=@', ':@', '"@"', ' = @'].map((rest) => name + rest),
  ];
  const others = [
    ...['requirepass@', 'password @', 'master-password @', 'port 1 requirepass @', 'usr u on >@'],
    ...[
      'user u on >@ ?',
      'user u on #@',
      'user u (>@)',
      'user u (>@',
      'user u on>@',
      'role r >@',
      'sentinal auth-pass m @',
    ],
  ];
  const sentinel = [
    'auth-pass m @',
    'auth-pas m @',
    'authpass m @',
    'sentinel-pas @',
    'sentinel-pass @ @',
  ];
  const files = [
    ...secretDirectives.map(mistakes),
    ...others.map((line) => [line]),
    ...sentinel.map((line) => [`sentinel ${line}`]),
  ];
  const output = files.flatMap((lines) => {
    const server = new SimServer(1);
    const text = latin1Bytes(lines.join('\n').replaceAll('@', secret));
    server.configFile = '/server.conf';
    server.start(lines[0].startsWith('sentinel ') ? ['--sentinel'] : [], (platform) =>
      putFile(platform, '/server.conf', text),
    );
    server.advance(100);
    assert.ok(!server.machine.isRunning && server.machine.lines.length > 0, lines[0]);
    return server.machine.lines.flatMap((line) => line.split('\n'));
  });
  assert.deepEqual(
    output.filter((line) => line.includes(secret)),
    [],
  );
});
