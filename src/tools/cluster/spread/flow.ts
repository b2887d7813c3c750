/**
 * A minimum-cost flow into one sink, by successive shortest paths. After each `send`, the flow is
 * the cheapest one that carries the units that have been sent so far.
 *
 * (1) The cost of an arc's next unit must not fall as its flow grows. The residual network then has
 *     no negative cycle, so the search for a path ends.
 */
import { assert } from '../../../common/base/assert.ts';

export class Vertex {
  /** The arcs that begin or end here. */
  readonly arcs: Arc[] = [];
}

export class Arc {
  readonly from: Vertex;
  readonly to: Vertex;
  /** Returns the cost of the arc's `unit`th unit of flow, counted from 1; see (1). */
  readonly costOf: (unit: number) => bigint;
  flow = 0;

  constructor(from: Vertex, to: Vertex, costOf: (unit: number) => bigint) {
    this.from = from;
    this.to = to;
    this.costOf = costOf;
    from.arcs.push(this);
    to.arcs.push(this);
  }
}

/** Sends one more unit from `source` to `sink`. Earlier units are rerouted if that is cheaper. */
export function send(source: Vertex, sink: Vertex): void {
  const costs = new Map([[source, 0n]]);
  const reachedBy = new Map<Vertex, Arc>();
  // The iteration of a Set also visits what is added meanwhile, so this is Bellman-Ford's queue.
  const queue = new Set([source]);
  for (const vertex of queue) {
    queue.delete(vertex);
    const costHere = costs.get(vertex) ?? 0n;
    for (const arc of vertex.arcs) {
      const isForward = arc.from === vertex;
      if (!isForward && arc.flow === 0) continue;
      const next = isForward ? arc.to : arc.from;
      const cost = costHere + (isForward ? arc.costOf(arc.flow + 1) : -arc.costOf(arc.flow));
      const known = costs.get(next);
      if (known !== undefined && known <= cost) continue;
      costs.set(next, cost);
      reachedBy.set(next, arc);
      if (next !== sink) queue.add(next);
    }
  }
  for (let vertex = sink; vertex !== source;) {
    const arc = reachedBy.get(vertex);
    assert(arc !== undefined, 'flow: the sink is reachable');
    const isForward = arc.to === vertex;
    arc.flow += isForward ? 1 : -1;
    vertex = isForward ? arc.from : arc.to;
  }
}
