/**
 * How real members find and authenticate each other: TLS, passwords, strangers and new addresses.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defaultTlsOptions } from '../../../src/tools/client/tls-options.ts';
import { until } from '../../until.ts';
import { testApart } from './apart.ts';
import {
  addressOf,
  ask,
  Daemon,
  type Endpoint,
  infoOf,
  settled,
  starling,
  startGroup,
  startMember,
} from './group.ts';
import { loopback } from './network.ts';

const certificates = join(import.meta.dirname, '../../certificates/');

/** A busy machine must not cause elections, or errors while a command waits for one. */
const longTimeouts = ['--raft-election-timeout', '2000', '--raft-wait-timeout', '60000'];

function logged(daemon: Daemon, line: RegExp): Promise<unknown> {
  return until(`${daemon.address} to log ${line}`, () => line.test(daemon.output));
}

testApart('a group with TLS and a password fails over, and refuses strangers', {}, async (site) => {
  const tls = {
    ...defaultTlsOptions(),
    isOn: true,
    caFile: `${certificates}authority.crt`,
    certificate: `${certificates}client.crt`,
    key: `${certificates}client.key`,
  };
  const start = (port: number, { identity = 'server', password = 'secret' } = {}): Daemon => {
    const listed = [...new Set([7001, 7002, 7003, port])].map((one) => `127.0.0.1:${one}`);
    const daemon = new Daemon({ host: loopback, port, access: { password, tls } }, [
      ...[...starling, '--port', '0', '--tls-port', `${port}`, '--requirepass', password],
      ...[...longTimeouts, '--enable-debug-command', 'yes'],
      ...['--tls-cert-file', `${certificates}${identity}.crt`, '--tls-ca-cert-file', tls.caFile],
      ...['--tls-key-file', `${certificates}${identity}.key`, '--raft-members', ...listed],
    ]);
    site.daemons.push(daemon);
    return daemon;
  };
  const members = [7001, 7002, 7003].map((port) => start(port));
  const leader = await settled(members);
  const [follower, other] = members.filter((member) => member !== leader);
  assert.match(String(await ask({ ...follower, access: { tls } }, 'GET', 'n')), /^-NOAUTH/);
  assert.equal(await ask(follower, 'INCR', 'n'), 1);
  assert.equal(statSync(join(follower.directory, 'raft')).mode & 0o077, 0, 'the key is private');

  const guesser = start(7004, { password: 'guess' });
  const untrusted = start(7005, { identity: 'stranger' });
  await logged(leader, /Refused a Raft connection from 127.0.0.1: the password or the group key/);
  await logged(untrusted, new RegExp(`No Raft connection to ${leader.address}`));
  // Even an operator's invitation does not admit them.
  for (const { address } of [guesser, untrusted]) void ask(leader, 'RAFT', 'ADD', address);
  await logged(leader, /No Raft connection to 127.0.0.1:7004: the password or the group key/);
  await logged(leader, /No Raft connection to 127.0.0.1:7005: .*certificate/);
  assert.equal((await infoOf(guesser)).raft_group_id, '');
  assert.doesNotMatch(untrusted.output, /Joining/);
  assert.equal((await infoOf(leader)).raft_members, '3');

  // The beacon uses TLS too. It vouches for a leader that computes, but not for one that sleeps.
  const { raft_term: term } = await infoOf(follower);
  const spin = 'local stop = os.clock() + 4 while os.clock() < stop do end';
  assert.equal(await ask(leader, 'EVAL', spin, '0'), null);
  assert.equal((await infoOf(follower)).raft_term, term);
  void ask(leader, 'DEBUG', 'SLEEP', '55');
  await until('an election', async () => (await infoOf(follower)).raft_term !== term);

  await leader.stop();
  assert.equal(await ask(other, 'INCR', 'n'), 2);
  leader.start();
  await settled(members);
  assert.equal(await ask(leader, 'GET', 'n'), '2');
});

testApart('the members of different groups refuse each other', {}, async ({ daemons }) => {
  const at = (port: number): Endpoint => ({ host: loopback, port });
  const members = startGroup([7001, 7002, 7003].map(at), longTimeouts);
  const [foreigner] = startGroup([at(7004)]);
  daemons.push(...members, foreigner);
  await settled([foreigner]);
  const leader = await settled(members);
  assert.equal(await ask(leader, 'SET', 'owner', 'three'), 'OK');
  assert.equal(await ask(foreigner, 'SET', 'owner', 'one'), 'OK');

  // A member is started with the other group's directory by mistake.
  const [victim, other] = members.filter((member) => member !== leader);
  await Promise.all([victim.stop(), foreigner.stop()]);
  const impostor = startMember(victim, members, ['--dir', foreigner.directory]);
  daemons.push(impostor);
  await logged(leader, /it belongs to another Raft group/);
  await logged(impostor, /it belongs to another Raft group/);
  assert.equal(await ask(impostor, 'GET', 'owner'), 'one');
  assert.equal(await ask(other, 'GET', 'owner'), 'three');
  // It does not count toward the majority.
  await other.stop();
  await until('the leader to resign', async () => (await infoOf(leader)).raft_role !== 'leader');
  assert.equal((await infoOf(leader)).raft_has_majority, '0');

  await impostor.stop();
  victim.start();
  assert.equal(await ask(leader, 'APPEND', 'owner', '!'), 6);
});

testApart('members are found again when their addresses change', {}, async (site) => {
  const { daemons, network } = site;
  // This mount is visible only in the test's namespaces.
  const hostsFile = join(tmpdir(), 'hosts');
  writeFileSync(hostsFile, '');
  execFileSync('mount', ['--bind', hostsFile, '/etc/hosts']);
  const names = ['a', 'b', 'c'];
  const listed = names.map((name) => `${name}:6379`);
  const start = async (directory?: string, list = (_own: Endpoint) => listed): Promise<Daemon> => {
    const own = { host: await network.addHost(), port: 6379 };
    const args = ['--protected-mode', 'no', '--raft-members', ...list(own)];
    daemons.push(new Daemon(own, [...starling, ...longTimeouts, ...args], directory));
    return daemons[daemons.length - 1];
  };
  const members = [await start(), await start(), await start()];
  const publish = (): void => {
    writeFileSync(
      hostsFile,
      names.map((name, i) => `${members[i].host.address} ${name}\n`).join(''),
    );
  };
  const identities = (): Promise<string[]> =>
    Promise.all(members.map(async (member) => (await infoOf(member)).raft_id));
  await logged(members[0], /a new group needs all of its members/);
  publish();
  assert.equal(await ask(await settled(members), 'INCR', 'n'), 1);
  const ids = await identities();

  // All members move at once and keep their names, as pods do.
  await Promise.all(members.map((member) => member.stop()));
  for (const [i, { directory }] of members.entries()) members[i] = await start(directory);
  publish();
  const old = await settled(members);
  assert.equal(await ask(old, 'INCR', 'n'), 2);

  // The leader returns under an address that the others have never heard of.
  const index = members.indexOf(old);
  await old.stop();
  const moved = await start(old.directory, (own) => listed.with(index, addressOf(own)));
  members[index] = moved;
  await until('the new address to be recorded', async () => {
    return String(await ask(members[(index + 1) % 3], 'RAFT', 'MEMBERS')).includes(moved.address);
  });
  await settled(members);
  assert.equal(await ask(moved, 'INCR', 'n'), 3);
  assert.deepEqual(await identities(), ids);
});
