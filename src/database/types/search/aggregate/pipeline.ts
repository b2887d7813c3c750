/**
 * Runs the stages of an aggregation plan over rows from any source. Rows are pushed one at a time
 * through a chain of processors, so only the sorting and grouping stages keep rows in memory.
 */
import { isTruthy, type Row, valueBytes } from '../expression/value.ts';
import { Grouper } from './grouper.ts';
import type { ArrangeStage, Stage } from './plan.ts';
import type { Emit, Processor } from './processor.ts';
import type { Resources } from './reducers.ts';
import { Sorter } from './sorter.ts';

/** The number of rows that a stage received and emitted, and the stage's name in FT.PROFILE. */
export interface StageCounts {
  readonly type: string;
  received: number;
  count: number;
}

export interface PipelineOptions extends Resources {
  /** Read all rows even if LIMIT is satisfied, so that `total` is exact. */
  readonly countsAll: boolean;
}

export class Pipeline {
  readonly stages: StageCounts[] = [];
  readonly push: Emit;
  readonly #processors: Processor[] = [];
  readonly #limiting: StageCounts | undefined;
  #outputCount = 0;

  constructor(stages: readonly Stage[], options: PipelineOptions, output: (row: Row) => void) {
    let next: Emit = (row) => {
      output(row);
      this.#outputCount++;
      return true;
    };
    for (const stage of stages.toReversed()) {
      const counts = { type: typeOf(stage), received: 0, count: 0 };
      const downstream = next;
      const processor = processorOf(stage, options, (row) => {
        counts.count++;
        return downstream(row);
      });
      next = (row) => {
        counts.received++;
        options.budget.deadline.spend(2);
        return processor.push(row);
      };
      this.stages.unshift(counts);
      this.#processors.unshift(processor);
    }
    this.push = next;
    const last = stages.findLastIndex(({ kind }) => kind !== 'expression');
    this.#limiting = stages[last]?.kind === 'arrange' ? this.stages[last] : undefined;
  }

  /**
   * The number of rows that have reached the final SORTBY or LIMIT so far. Without such a step, it
   * is the number of output rows.
   */
  get total(): number {
    return this.#limiting?.received ?? this.#outputCount;
  }

  finish(): void {
    for (const processor of this.#processors) processor.finish?.();
  }
}

function typeOf(stage: Stage): string {
  if (stage.kind === 'group') return 'Grouper';
  if (stage.kind === 'arrange') return stage.keys.length > 0 ? 'Sorter' : 'Pager/Limiter';
  return stage.target === undefined ? 'Filter' : 'Projector';
}

function processorOf(stage: Stage, options: PipelineOptions, emit: Emit): Processor {
  const { budget, countsAll } = options;
  if (stage.kind === 'group') return new Grouper(stage, options, emit);
  if (stage.kind === 'arrange') {
    return stage.keys.length > 0 ? new Sorter(stage, budget, emit) : pager(stage, countsAll, emit);
  }
  const { expression, slots, target } = stage;
  const evaluate = expression.bind({
    slotOf: (property) => slots.get(property)!,
    spend: (bytes) => budget.spendBytes(bytes),
  });
  if (target === undefined) return { push: (row) => !isTruthy(evaluate(row)) || emit(row) };
  return {
    push(row) {
      row[target] = evaluate(row);
      // Count the value against the memory limit while later stages process the row, because those
      // stages can add more values to the same row.
      const bytes = valueBytes(row[target]);
      budget.hold(bytes);
      const isNeeded = emit(row);
      budget.hold(-bytes);
      return isNeeded;
    },
  };
}

function pager({ limit, offset }: ArrangeStage, countsAll: boolean, emit: Emit): Processor {
  let seen = 0;
  return {
    push(row) {
      const isNeeded = ++seen <= offset || (seen <= offset + limit && emit(row));
      return countsAll || (isNeeded && seen < offset + limit);
    },
  };
}
