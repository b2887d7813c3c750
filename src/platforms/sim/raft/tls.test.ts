/** Turning TLS on in a running Raft group. The simulator checks only that both ends agree. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Network } from '../../../common/platform/network.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';

const files = ['--tls-cert-file', 'a.crt', '--tls-key-file', 'a.key', '--tls-ca-cert-file', 'ca'];
const listAt = (port: number): string[] => ['--raft-members', `m1:${port} m2:${port} m3:${port}`];

function hasLogged({ machine }: RaftMember, text: string): boolean {
  return machine.lines.some((line) => line.includes(text));
}

/** Each member must be back in sync before the next one stops. */
function restartEach(group: Group, args: readonly string[]): void {
  for (const member of group.members) {
    member.machine.stop();
    member.args = args;
    member.boot();
    group.advance(1000);
    group.settle();
    assert.equal(group.info(group.leader).raft_safe_to_stop, '1');
  }
}

const clearLinks = (group: Group): string[] =>
  group.members.map((one) => group.info(one).raft_clear_text_links);

test('TLS replaces clear text on the same port, one member at a time', () => {
  const group = new Group(1);
  const optional = [...files, '--raft-tls', 'optional', ...listAt(6379)];
  restartEach(group, optional);
  assert.deepEqual(clearLinks(group), ['4', '4', '4']);
  restartEach(group, [...optional, '--port', '0', '--tls-port', '6379']);
  assert.deepEqual(clearLinks(group), ['0', '0', '0']);
});

test('members move to a second port with TLS one at a time, and then refuse clear text', () => {
  const group = new Group(2);
  const both = [...files, '--tls-port', '6380'];
  group.ask(group.leader, 'SET', 'k', 1);
  restartEach(group, [...both, '--raft-tls', 'optional', ...listAt(6379)]);
  restartEach(group, [...both, '--raft-tls', 'optional', ...listAt(6380)]);
  group.advance(5000);
  assert.deepEqual(clearLinks(group), ['0', '0', '0']);
  for (const member of group.members) {
    assert.equal(group.ask(member, 'CONFIG', 'SET', 'raft-tls', 'yes'), 'OK');
    assert.equal(group.ask(member, 'GET', 'k'), '1');
  }
  const [stray] = group.followers;
  stray.machine.stop();
  stray.args = listAt(6379);
  stray.boot();
  group.advance(3000);
  assert.ok(hasLogged(stray, 'members must connect to the TLS port'));
  assert.deepEqual(clearLinks(group), ['0', '0', '0']);
});

test('members with a TLS port warn if they talk in clear text, unless that is asked for', () => {
  for (const mode of ['auto', 'no']) {
    const group = new Group(3, { args: [...files, '--tls-port', '6380', '--raft-tls', mode] });
    assert.equal(hasLogged(group.leader, 'talk in clear text'), mode === 'auto');
  }
});

test('a group forms although each TLS handshake takes five seconds', () => {
  const args = [...files, '--port', '0', '--tls-port', '6379'];
  const group = new Group(4, { args, starts: false });
  let attempts = 0;
  const slowed = (platform: Platform): Platform => {
    const connect: Network['connect'] = (to, handler, done) => {
      const timer = platform.clock.after(5000, () => platform.network.connect(to, handler, done));
      attempts++;
      return { isReached: true, cancel: () => timer.cancel() };
    };
    return { ...platform, network: { ...platform.network, connect } };
  };
  for (const member of group.members) {
    member.equip = slowed;
    member.boot();
  }
  group.settle();
  assert.ok(attempts < 90, `${attempts} attempts`);
});
