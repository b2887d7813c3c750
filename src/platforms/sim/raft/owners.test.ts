/** Each owner works on a `LocalMember` and its host interface, without `Raft` or another owner. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import type { Server } from '../../../server/server.ts';
import { Applier } from '../../../topologies/raft/applier.ts';
import type { ClientsHost } from '../../../topologies/raft/clients/host.ts';
import { Router } from '../../../topologies/raft/clients/router.ts';
import { Consensus } from '../../../topologies/raft/core/consensus.ts';
import { LeaderRole } from '../../../topologies/raft/leadership/leader-role.ts';
import type { LocalMember } from '../../../topologies/raft/local-member.ts';
import { Members } from '../../../topologies/raft/membership/members.ts';
import { SharedSettings } from '../../../topologies/raft/settings/shared-settings.ts';
import { Snapshots } from '../../../topologies/raft/snapshots/snapshots.ts';
import { openStorage, Storage } from '../../../topologies/raft/storage/storage.ts';
import { Transport } from '../../../topologies/raft/transport/transport.ts';
import { startServer } from '../server.ts';
import { World } from '../world.ts';

const unused = (): never => assert.fail('the test does not expect this call');

function localMember(): LocalMember & { readonly reopen: () => Storage } {
  const world = new World(1);
  const platform = world.addMachine('m1').boot();
  const started: Server[] = [];
  startServer(platform, (server) => started.push(server));
  assert.ok(world.runUntil(() => started.length > 0, 1_000_000));
  const reopen = (): Storage => {
    const place = { disk: platform.disk, directory: `${platform.host.currentDirectory()}/raft` };
    const log = {
      segmentBytes: () => 4096,
      commitIndex: () => 0,
      monotonicUs: () => 0,
      written() {},
    };
    const opened = openStorage({ ...place, ...log, newId: () => 'a', log() {}, reportLoss() {} });
    assert.ok(opened instanceof Storage);
    return opened;
  };
  const storage = reopen();
  const { log, recovered, state } = storage;
  const timing = { electionTimeoutMs: 600, random: new Prng(1) };
  const consensus = new Consensus({ id: state.id, log, ...recovered, ...timing });
  return {
    ...{ host: started[0], storage, state, log, consensus, version: 2, isLeading: false, reopen },
    nameOf: (id) => id,
    event: (work) => work(),
    perform: unused,
    saveState: (change) => storage.save(consensus.hardState, change),
    failLeader() {},
  };
}

/** Stands for the owners that a test does not reach. */
function hostWith<Host extends LocalMember>(needs: object): Host {
  return { ...localMember(), ...needs } as LocalMember as Host;
}

test('the storage keeps the vote', () => {
  const member = localMember();
  const hardState = { term: 7, votedFor: 'b', integrity: 'damaged' } as const;
  assert.ok(member.storage.save(hardState));
  assert.deepEqual(member.reopen().recovered.hardState, hardState);
});

test('the transport dials the invited addresses', () => {
  const transport = new Transport(hostWith({ members: { invited: ['m9:6379'] } }));
  assert.ok(transport.addresses().has('m9:6379'));
});

test('only a leader invites members', () => {
  const members = new Members(hostWith({ settings: { own() {} } }));
  members.invite('m9:6379', true);
  assert.deepEqual([...members.invited], []);
});

test('the state machine fails its waiters when it gives up the data set', () => {
  const applier = new Applier(hostWith({}));
  const outcomes: boolean[] = [];
  applier.whenCommitted(5, (isCommitted) => outcomes.push(isCommitted));
  applier.giveUp(5);
  assert.deepEqual([applier.state, outcomes], ['broken', [false]]);
});

test('the shared settings recognize a setting of a later release', () => {
  const settings = new SharedSettings(hostWith({}));
  assert.equal(
    settings.unknownIn([
      ['version', '2'],
      ['future', '1'],
    ]),
    "'future'",
  );
});

test('snapshots allow a log of twice the threshold', () => {
  const { backpressure, thresholdBytes } = new Snapshots(hostWith({}));
  assert.equal(backpressure.limitBytes, 2 * thresholdBytes);
});

test('a member that shuts down is not eligible to lead', () => {
  const router = { beginDrain: () => ({ remaining: 1 }) };
  const { eligibility } = new LeaderRole(hostWith({ router, snapshots: {} }));
  eligibility.leave(unused);
  eligibility.tick();
  assert.equal(eligibility.obstacle, 'it is shutting down');
});

test('the router refuses requests after raft-wait-timeout', () => {
  const host = hostWith<ClientsHost>({ settings: { own() {} }, whyUnavailable: 'no leader' });
  const router = new Router(host);
  host.consensus.tick(5000);
  router.tick();
  assert.equal(router.refusal, 'NOLEADER The command was not run: no leader');
});
