/**
 * Elections in clusters that mix this build with the previous release. The state machines of both
 * run in one process, in virtual time, and exchange the bytes of the cluster bus.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { Prng } from '../../src/common/base/prng.ts';
import {
  Crowd,
  type CrowdMember,
  type Release,
  thisRelease,
} from '../../src/platforms/sim/cluster/crowd.conformance.ts';
import {
  formCrowd,
  membersInZone,
  watchRecovery,
} from '../../src/platforms/sim/cluster/crowd-failover.conformance.ts';

const released = process.env.STARLING_RELEASED;
const skip = released === undefined && 'STARLING_RELEASED is not set';
const shards = 9;
const nodeTimeoutMs = 5000;
const seeds = extent(12, 100);

async function previousRelease(): Promise<Release> {
  const directory = new URL('../../../src/topologies/cluster/', pathToFileURL(released ?? ''));
  const files = ['cluster.ts', 'node.ts', 'nodes-file.ts', 'bus/codec.ts'];
  const modules = await Promise.all(files.map((file) => import(new URL(file, directory).href)));
  return Object.assign({}, ...modules);
}

interface Totals {
  /** Elections won by a replica although its sibling had more data. */
  upsets: number;
  /** Shards in which both replicas won. */
  doubles: number;
}

/** Loses a zone for each seed. `share` of the nodes run `other`. */
function loseZones(other: Release, share: number): Totals {
  const totals = { upsets: 0, doubles: 0 };
  for (let seed = 1; seed <= seeds; seed++) {
    const random = new Prng(seed);
    const [linkMs, fsyncMs] = [random.pick([1, 1, 20]), random.pick([1, 10, 50])];
    const releaseOf = (): Release => (random.below(100) < share * 100 ? other : thisRelease);
    const options = { seed, shards, replicasEach: 2, nodeTimeoutMs, linkMs, fsyncMs, releaseOf };
    const crowd = new Crowd(options);
    formCrowd(crowd, random.below(nodeTimeoutMs / 2));
    // The siblings learn of these offsets only after the failure.
    for (const member of crowd.members) member.offset += random.below(3);
    crowd.stop(membersInZone(crowd, shards, 0), random.pick(['silent', 'killed']));
    const { electionsMs, winners } = watchRecovery(crowd);
    assert.ok(Number.isFinite(electionsMs), `seed ${seed} recovers`);
    assert.equal(new Set(winners.map(({ epoch }) => epoch)).size, winners.length, `seed ${seed}`);
    totals.upsets += winners.filter(({ member }) => isBehind(crowd, member)).length;
    totals.doubles += winners.length - shards / 3;
  }
  return totals;
}

function isBehind({ members }: Crowd, { index, offset }: CrowdMember): boolean {
  const shard = members.filter((member) => member.index % shards === index % shards);
  return shard.some((member) => member.state === 'running' && member.offset > offset);
}

test('upgrading some or all nodes does not make elections less safe', {
  skip,
}, async (t) => {
  const previous = await previousRelease();
  const before = loseZones(previous, 1);
  t.diagnostic(`the previous release: ${JSON.stringify(before)}`);
  for (const share of [0.5, 0]) {
    const after = loseZones(previous, share);
    t.diagnostic(`${share} of the nodes on the previous release: ${JSON.stringify(after)}`);
    assert.ok(after.upsets <= before.upsets && after.doubles <= before.doubles);
  }
});
