/**
 * Measures how a cluster of Raft groups scales to 64 shards, in the simulator: the idle traffic
 * between shards, and the time until every shard has committed a change of the map.
 *
 *   node bench/shard-count.ts [SHARDS]      at least 8
 *
 * (1) Only leaders talk to other shards, so the groups have one member. The last has three, so that
 *     its leader can fail.
 * (2) The times are virtual. They consist of network delays, fsyncs and timers, and no computation.
 * (3) A message is one write to a connection. The bytes exclude TCP and TLS.
 * (4) The groups are given the map of a finished cluster, because simulating their joins is slow.
 */
import { slotCount } from '../src/common/base/crc16.ts';
import { Group } from '../src/platforms/sim/raft/group.ts';
import { World } from '../src/platforms/sim/world.ts';
import { changeClaims, mergeMaps, type ShardMap } from '../src/topologies/shards/map/shard-map.ts';
import type { ShardState } from '../src/topologies/shards/map/shard-state.ts';
import type { Shard } from '../src/topologies/shards/shard.ts';

const count = Number(process.argv[2] ?? 64);
const moves = 5;
const failovers = 3;
/** The time in which a shard sends a digest to each of the others. */
const periodMs = Math.max(1000, 100 * (count - 1));

const world = new World(1);
const groups = Array.from({ length: count }, (_, i) => {
  const size = i < count - 1 ? 1 : 3;
  const args = ['--cluster-enabled', 'yes'];
  return new Group(world, { size, args, prefix: `shard${i}-`, starts: false });
});
const [first] = groups;
const shardOf = ({ leader }: Group): Shard => leader.server?.shard as Shard;
const stateOf = (group: Group): ShardState => shardOf(group).state as ShardState;
const groupOf = new Map(groups.flatMap((group) => group.members.map((m) => [m.machine, group])));
const sent = { bytes: 0, messages: 0 };
world.wire.tap = (from, to, { length }) => {
  if (!groupOf.has(from) || !groupOf.has(to) || groupOf.get(from) === groupOf.get(to)) return;
  sent.bytes += length;
  sent.messages++;
};

/** Runs until all shards have `expected` facts, and returns how long each took to spread. */
function spread(expected: number, factsOf: (map: ShardMap) => readonly string[]): number[] {
  const facts = new Map<string, { readonly firstUs: number; readonly knowing: Set<Group> }>();
  const seen = new Map<Group, ShardMap>();
  const timesMs: number[] = [];
  first.until('all shards have the map', () => {
    const group = world.acting && groupOf.get(world.acting);
    const leader = group?.members.find(({ raft }) => raft?.isLeading);
    const map = leader?.server?.shard?.committed?.map;
    if (group === undefined || map === undefined || seen.get(group) === map) return false;
    seen.set(group, map);
    for (const name of factsOf(map)) {
      const fact = facts.get(name) ?? { firstUs: world.nowUs, knowing: new Set() };
      facts.set(name, fact);
      if (fact.knowing.has(group)) continue;
      if (fact.knowing.add(group).size === count) timesMs.push((world.nowUs - fact.firstUs) / 1000);
    }
    return timesMs.length === expected;
  });
  return timesMs;
}

function report(what: string, timesMs: readonly number[], bytes: number): void {
  const sorted = timesMs.toSorted((a, b) => a - b);
  const [median, longest] = [sorted[sorted.length >> 1], sorted[sorted.length - 1]];
  const times = `median ${median.toFixed(0)} ms, longest ${longest.toFixed(0)} ms`;
  const traffic = `${(bytes / sorted.length / 1000).toFixed(0)} kB in the cluster for each`;
  console.log(`${what}: ${times} of ${sorted.length}; ${traffic}`);
}

/** See (4). The plan is paused, and gives the second shard's slots to the next ones. */
function unite(): void {
  const states = groups.map(stateOf);
  const ids = states.map(({ id }) => id);
  const map = states[0].map as ShardMap;
  const rankOf = (slot: number): number => Math.floor((slot * count) / slotCount);
  const claims = changeClaims(map.claims, (_, slot) => [slot, slot, ids[rankOf(slot)], 2]);
  const goals = changeClaims(claims, ([, , owner], slot) => {
    const goal = owner === ids[1] ? ids[2 + (rankOf(slot * moves) % moves)] : owner;
    return [slot, slot, goal, 0];
  });
  const rosters = Object.assign({}, ...states.map((state) => state.map?.rosters));
  const plan = { ...map.plan, shards: ids, isPaused: true, goals };
  const united = mergeMaps(map, { ...map, claims, rosters, plan: { ...plan, version: 2 } });
  for (const [i, { group, id }] of states.entries()) {
    const shard = shardOf(groups[i]);
    shard.raft.event(() => shard.change({ ...states[0], id, group, map: united }));
  }
}

for (const { members } of groups) for (const member of members) member.boot();
for (const group of groups) group.settle();
for (const group of groups) group.ask(group.leader, 'SHARD', 'CREATE');
world.advance(500);
unite();
world.advance(1000);

Object.assign(sent, { bytes: 0, messages: 0 });
world.advance(periodMs);
const shardSeconds = (count * periodMs) / 1000;
const [bytes, messages] = [sent.bytes / shardSeconds, sent.messages / shardSeconds];
console.log(
  `idle, each shard sends ${bytes.toFixed(0)} bytes/s in ${messages.toFixed(1)} messages/s`,
);

sent.bytes = 0;
first.connect(first.leader).send(['SHARD', 'RESUME']);
const claimed = spread(moves, ({ claims }) => claims.filter((claim) => claim[3] > 2).map(String));
report("a move's claims reach all shards", claimed, sent.bytes);

const last = groups[count - 1];
const lastId = stateOf(last).id;
const rosters: number[] = [];
let rosterBytes = 0;
for (let i = 0; i < failovers; i++) {
  const { leader } = last;
  leader.machine.crash();
  sent.bytes = 0;
  const isNew = (map: ShardMap): boolean =>
    map.rosters[lastId].members[0].address !== leader.address;
  rosters.push(...spread(1, (map) => (isNew(map) ? ['elected'] : [])));
  rosterBytes += sent.bytes;
  leader.boot();
  last.settle();
  world.advance(200);
}
report("a new leader's roster reaches all shards", rosters, rosterBytes);
console.log(`the map has ${JSON.stringify(stateOf(first).map).length} bytes`);
