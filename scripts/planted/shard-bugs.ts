/** The planted bugs of a cluster of Raft groups; see bugs.ts. Each breaks one rule. */
import type { PlantedBug } from './bugs.ts';

const exporting = 'topologies/shards/moves/export.ts';
const imports = 'topologies/shards/moves/imports.ts';
const routing = 'topologies/shards/routing.ts';
const shard = 'topologies/shards/shard.ts';

const bugs: readonly Omit<PlantedBug, 'world'>[] = [
  {
    name: 'TAKE is sent before the freeze is committed',
    about: "the source's next leader would serve the slots",
    file: exporting,
    text: 'shard.change(state, () =>',
    by: 'shard.change(state); this.#leader.after(0, () =>',
  },
  {
    name: 'the last changes before the freeze are not sent',
    about: 'the target must have every write',
    file: exporting,
    text: 'this.#frozenMs = nowMs;',
    by: 'this.#frozenMs = nowMs; this.#queue.length = 0;',
  },
  {
    name: 'frozen slots accept writes',
    about: 'the target would not get them',
    file: routing,
    text: 'if (!this.#frozen.has(slot)) return undefined;',
    by: 'return undefined;',
  },
  {
    name: 'frozen slots are read',
    about: 'the target may have changed their keys',
    file: routing,
    text: "return this.isOverdue ? 'overdue' : 'all';",
    by: "return 'writes';",
  },
  {
    name: 'frozen slots are served again when the target does not answer',
    about: 'safety must not depend on a timeout',
    file: 'topologies/shards/moves/moves.ts',
    text: 'problem === undefined && handover.step(',
    by: 'handover.step(',
  },
  {
    name: 'RESOLVE leaves the import running',
    about: 'a late TAKE must fail',
    file: 'topologies/shards/links/requests.ts',
    text: 'leader.imports.drop(({ source }) => source === peer);',
    by: '{}',
  },
  {
    name: 'a claim is announced before it is committed',
    about: "the target's next leader may not have it",
    file: shard,
    text: 'this.change(withMap(state, map), () => this.leader?.gossip.announce());',
    by: 'this.change(withMap(state, map)); this.committed = this.state; this.leader?.gossip.announce();',
  },
  {
    name: 'a taken slot keeps its generation',
    about: 'the later claim must win every merge',
    file: 'topologies/shards/map/shard-map.ts',
    text: 'taker, claim[3] + 1]',
    by: 'taker, claim[3]]',
  },
  {
    name: 'an import begins among the keys of an earlier one',
    about: 'deleted keys would return',
    file: imports,
    text: "fail('BUSY the target is deleting old keys of the slots');",
    by: '{}',
  },
  {
    name: 'keys that are being imported are deleted as orphaned keys',
    about: 'the target must have every key',
    file: imports,
    text: '!routing.owns(slot) && !this.has(slot);',
    by: '!routing.owns(slot);',
  },
  {
    name: 'a blocked client stays after its slot has left',
    about: 'it would wait for ever',
    file: 'topologies/shards/shard-leader.ts',
    text: 'if (refusal !== undefined) engine.unblock(session, refusal);',
    by: '{}',
  },
  {
    name: 'all slots wait while some are frozen',
    about: "a lost target must not stop the source's other slots",
    file: routing,
    text: 'if (!this.#frozen.has(slot)) return undefined;',
    by: 'if (!this.isHolding) return undefined;',
    profile: 'outages',
  },
  {
    name: 'a recovered shard serves without asking the others',
    about: 'it may have forgotten a handover',
    file: shard,
    text: 'return this.state === undefined || this.state.group === this.raft.state.group;',
    by: 'return true;',
    test: 'platforms/sim/shards/moves.test.ts',
  },
];

export const plantedShardBugs: readonly PlantedBug[] = bugs.map((bug) => {
  return { ...bug, name: `Shards: ${bug.name}`, world: '--shards' };
});
