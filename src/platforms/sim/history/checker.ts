/**
 * Decides whether a history is linearizable. A transaction is one operation on a group of keys, so
 * the same check decides strict serializability. Linearizability is local, so each object is
 * checked separately. The search is Wing and Gong's, with Lowe's cache of visited configurations.
 *
 * (1) The search is bounded. A history that exceeds the bound is `undecided`, never accepted.
 * (2) A counterexample ends with the first reply that no order explains. Without that reply it is
 *     linearizable. Removing any other operation changes one of these two facts, except that the
 *     writers of the values in that reply are always shown.
 */
import { apply, isRead, type Operation, type State } from './operation.ts';

export interface Anomaly {
  readonly is: 'not linearizable' | 'undecided';
  /** The state of the object before `operations`. */
  readonly initial: State;
  readonly operations: readonly Operation[];
}

/** A valid order: each operation with the state before it. */
type Order = (readonly [Operation, State])[];

/** Returns one anomaly for each object whose history could not be linearized. */
export function checkHistory(history: readonly Operation[], visitsMax = 200_000): Anomaly[] {
  const objects = new Map<string, Operation[]>();
  for (const operation of history) {
    const operations = objects.get(operation.object) ?? [];
    objects.set(operation.object, operations);
    operations.push(operation);
  }
  return [...objects.values()].flatMap((operations): Anomaly[] => {
    const order = search({}, operations, visitsMax);
    if (order === 'undecided') return [{ is: order, initial: {}, operations }];
    return order === 'none' ? [minimize(operations, visitsMax)] : [];
  });
}

export function describeAnomaly({ initial, is, operations }: Anomaly): string {
  const lines = [...operations]
    .sort((a, b) => a.invokedUs - b.invokedUs)
    .map(({ client, commands, form, invokedUs, outcome, returnedUs }) => {
      const time = `${invokedUs}..${outcome === 'unknown' ? '' : returnedUs} us`;
      const text = commands.map((words) => words.join(' ')).join('; ');
      return `  ${time} ${client} ${form}: ${text} -> ${JSON.stringify(outcome)}`;
    });
  return [`${is}, starting from ${JSON.stringify(initial)}:`, ...lines].join('\n');
}

function search(
  initial: State,
  history: readonly Operation[],
  visitsMax: number,
): Order | 'none' | 'undecided' {
  // Completed operations come first, so that an unknown one is tried only if it is needed.
  const completed = completedOf(history);
  const all = [...completed, ...history.filter((it) => it.outcome === 'unknown' && !isRead(it))];
  const visited = new Set<string>();
  const order: Order = [];
  const done = all.map(() => 0);
  const extend = (state: State): boolean => {
    const first = done.indexOf(0);
    if (first < 0 || first >= completed.length) return true;
    const configuration = `${first} ${done.slice(first).join('')} ${JSON.stringify(state)}`;
    if (visited.has(configuration) || visited.add(configuration).size > visitsMax) return false;
    for (let i = first; i < all.length && visited.size <= visitsMax; i++) {
      if (done[i] === 1 || all[i].invokedUs > all[first].returnedUs) continue;
      const next = apply(state, all[i]);
      if (next === undefined) continue;
      done[i] = 1;
      order.push([all[i], state]);
      if (extend(next)) return true;
      done[i] = 0;
      order.pop();
    }
    return false;
  };
  if (extend(initial)) return order;
  return visited.size > visitsMax ? 'undecided' : 'none';
}

/** Returns the operations that have results, in the order of their returns. */
function completedOf(history: readonly Operation[]): Operation[] {
  const completed = history.filter(({ outcome }) => typeof outcome === 'object');
  return completed.sort((a, b) => a.returnedUs - b.returnedUs);
}

/** Reduces a history that is not linearizable to a counterexample (2). */
function minimize(history: readonly Operation[], visitsMax: number): Anomaly {
  const is = 'not linearizable';
  const completed = completedOf(history);
  const unanswered = (operation: Operation): Operation => ({ ...operation, outcome: 'unknown' });
  /** The other operations, as they were known when the operation at this index returned. */
  const around = (at: number): Operation[] =>
    history
      .filter((it) => it !== completed[at] && it.invokedUs <= completed[at].returnedUs)
      .map((it) => (completed.indexOf(it) > at ? unanswered(it) : it));
  const at = completed.findIndex((it, i) => search({}, [...around(i), it], visitsMax) === 'none');
  if (at < 0) return { is, initial: {}, operations: history };
  const last = completed[at];
  const pending = unanswered(last);
  let others = around(at);
  const found = search({}, [...others, pending], visitsMax);
  const order = typeof found === 'object' ? found : [];
  // Start from the latest state in which the last reply would have been right.
  const own = order.findIndex(([it]) => it === pending);
  const start = order.findLastIndex(([, state], i) => (own < 0 || i <= own) && apply(state, last));
  const initial = order[start]?.[1] ?? {};
  others = others.filter((it) => !order.some(([earlier], i) => i < start && earlier === it));
  const seen = JSON.stringify(last.outcome);
  for (let count = -1; count !== others.length;) {
    count = others.length;
    for (const operation of [...others].reverse()) {
      const writes = operation.commands.filter(([name]) => name === 'SET' || name === 'RPUSH');
      if (writes.some(([, , value]) => seen.includes(`"${value}"`))) continue;
      const rest = others.filter((it) => it !== operation);
      if (search(initial, [...rest, last], visitsMax) !== 'none') continue;
      if (typeof search(initial, [...rest, pending], visitsMax) === 'object') others = rest;
    }
  }
  return { is, initial, operations: [...others, last] };
}
