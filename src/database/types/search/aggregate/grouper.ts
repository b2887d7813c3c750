/**
 * The GROUPBY stage of an aggregation. A row's keys are its values of the properties to group by. A
 * missing key is treated as null. A row whose key is a list belongs to one group per element. If
 * several of its keys are lists, the row belongs to one group per combination of their elements.
 * Groups are emitted in order of first appearance.
 */
import { refuse } from '../errors.ts';
import { isList, type Row, type Value, valueBytes } from '../expression/value.ts';
import { rowBytes } from './budget.ts';
import type { GroupStage } from './plan.ts';
import type { Emit, Processor } from './processor.ts';
import type { Accumulator, Resources } from './reducers.ts';
import { ValueMap } from './value-map.ts';

interface Group {
  readonly keys: readonly Value[];
  readonly carried: Row;
  readonly accumulators: readonly Accumulator[];
}

const groupBytes = 96;
const accumulatorBytes = 96;

export class Grouper implements Processor {
  readonly #stage: GroupStage;
  readonly #resources: Resources;
  readonly #emit: Emit;
  #groups = new ValueMap<Group>();

  constructor(stage: GroupStage, resources: Resources, emit: Emit) {
    this.#stage = stage;
    this.#resources = resources;
    this.#emit = emit;
  }

  push(row: Row): boolean {
    const values = this.#stage.keys.map((slot) => row[slot] ?? null);
    if (!values.some(isList)) {
      this.#add(values, row);
      return true;
    }
    const lists = values.map((value) => (isList(value) ? value : [value]));
    const count = lists.reduce((product, list) => product * (list.length || 1), 1);
    this.#checkGroups(count);
    for (let combination = 0; combination < count; combination++) {
      let rest = combination;
      const keys = lists.map((list) => {
        const at = rest % (list.length || 1);
        rest = Math.floor(rest / (list.length || 1));
        return list[at] ?? null;
      });
      this.#add(keys, row);
    }
    return true;
  }

  finish(): void {
    const groups = this.#groups;
    this.#groups = new ValueMap();
    for (const { accumulators, carried, keys } of groups.items()) {
      this.#resources.budget.deadline.spend(1 + accumulators.length);
      if (!this.#emit([...keys, ...accumulators.map((state) => state.result()), ...carried]))
        return;
    }
  }

  #add(keys: readonly Value[], row: Row): void {
    const { budget } = this.#resources;
    const { reducers } = this.#stage;
    const identity = keys.length > 1 ? keys : (keys[0] ?? null);
    const keyBytes = valueBytes(keys);
    budget.spendBytes(keyBytes);
    let group = this.#groups.get(identity);
    if (group === undefined) {
      this.#checkGroups(this.#groups.size + 1);
      budget.hold(
        groupBytes + Math.min(keys.length, 3) * keyBytes + reducers.length * accumulatorBytes,
      );
      const carried = this.#stage.carried.map((slot) => row[slot]);
      budget.hold(rowBytes(carried));
      group = {
        keys,
        carried,
        accumulators: reducers.map(({ reducer }) => reducer.create(this.#resources)),
      };
      this.#groups.set(identity, group);
    }
    for (let i = 0; i < reducers.length; i++) {
      const { slots } = reducers[i];
      const value = slots.length > 0 ? (row[slots[0]] ?? null) : null;
      const second = slots.length > 1 ? (row[slots[1]] ?? null) : null;
      budget.spendBytes(valueBytes(value) + valueBytes(second));
      group.accumulators[i].add(value, second);
    }
  }

  #checkGroups(count: number): void {
    const { groupsMax } = this.#resources;
    if (count > groupsMax)
      refuse('LIMIT_OVER', `GROUPBY produces more than MAX_AGGREGATE_GROUPS (${groupsMax}) groups`);
  }
}
