/**
 * Plays the files in `scenarios/`, each of which names the rules of `test/model/shards.pml` that it
 * shows. Shard A hands slots 0 to 9 to shard B. A line is an event on A, or a request that reaches
 * B.
 */

import { testScenarios } from '../../../common/base/scenarios.conformance.ts';
import type { ShardMap } from '../map/shard-map.ts';
import { firstMap, givesAll, withMemberList } from '../map/shard-map.ts';
import type { Frozen, ShardState } from '../map/shard-state.ts';
import { withMap } from '../map/shard-state.ts';
import type { SourceEvent } from './handover.ts';
import { HandoverSource, HandoverTarget } from './handover.ts';

const slots: Frozen = { target: 'B', ranges: [[0, 9]] };

class Pair {
  a: ShardState = {
    id: 'A',
    cluster: '',
    key: '',
    group: '',
    settings: 1,
    unreachable: [],
    map: firstMap('A'),
  };
  b: ShardState = { ...this.a, id: 'B' };
  source = new HandoverSource(slots, 'asking');
  readonly target = new HandoverTarget('A', slots.ranges);

  onSource(is: string): string {
    if (is === 'answered') this.a = withMap(this.a, this.b.map as ShardMap);
    if (is === 'resolves') {
      this.source = new HandoverSource(slots, 'resolving');
      return this.source.phase;
    }
    const effect = this.source.step(this.a, {
      is,
      hasKeys: true,
      problem: 'timed out',
    } as SourceEvent);
    if (effect !== undefined && 'state' in effect) this.a = effect.state;
    return `${this.source.phase}, do ${effect?.do ?? 'nothing'}`;
  }

  onTarget(request: string, pieces: number): string {
    const { b, target } = this;
    let result: ShardMap | string | undefined;
    if (request === 'RESOLVE') target.end();
    else if (request === 'TAKE') result = target.take(b, pieces);
    else if (request === 'DATA') result = target.expect(pieces);
    else
      result = withMemberList(b.map as ShardMap, 'B', { members: [], hasLeft: true, problem: '' });
    if (typeof result === 'string') return result;
    if (request === 'DATA') target.ran();
    if (result !== undefined) this.b = withMap(b, result);
    return 'OK';
  }

  get servers(): string {
    const serving = [this.a, this.b].filter(({ frozen, id, map }) => {
      return frozen === undefined && givesAll((map as ShardMap).claims, slots.ranges, id);
    });
    return serving.map(({ id }) => id).join(' and ') || 'no shard';
  }
}

testScenarios('src/topologies/shards/moves/scenarios', () => {
  const pair = new Pair();
  return ([shard, word, pieces]) => {
    const result = shard === 'A' ? pair.onSource(word) : pair.onTarget(word, Number(pieces));
    return [`${result}; ${pair.servers} serves`];
  };
});
