/** Runs an asynchronous operation on many items, several at a time. */
import type { Done, Failure } from './failure.ts';

export interface ParallelWork<Item> {
  readonly atOnce: number;
  readonly run: (item: Item, done: Done<undefined>) => void;
}

/** Starts nothing after the first failure. Without items, `done` is called at once. */
export function forEachParallel<Item>(
  items: readonly Item[],
  { atOnce, run }: ParallelWork<Item>,
  done: Done<undefined>,
): void {
  let next = 0;
  let lanes = atOnce;
  let failure: Failure | undefined;
  const proceed: Done<undefined> = (failed) => {
    failure ??= failed;
    if (failure === undefined && next < items.length) run(items[next++], proceed);
    else if (--lanes === 0) done(failure);
  };
  for (let i = 0; i < atOnce; i++) proceed(undefined);
}
