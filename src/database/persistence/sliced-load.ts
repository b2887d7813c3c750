/** Loads an RDB file in short steps, called slices, between which clients are served. */
import { assert } from '../../common/base/assert.ts';
import type { Platform } from '../../common/platform/platform.ts';
import type { Engine } from '../engine/engine.ts';
import { keyDelayUs } from './key-pace.ts';
import type { Loading } from './loading.ts';
import type { RdbLoad } from './rdb-load.ts';

interface SliceHost {
  readonly platform: Platform;
  readonly engine: Pick<Engine, 'config' | 'scheduler'>;
  readonly loading: Loading;
  event(work: () => void): void;
}

interface SliceListener {
  /** Called after each slice but the last. Returns false to abandon the load. */
  continues?(): boolean;
  /** Called when the loading state has ended, before any client runs. */
  done(outcome: 'done' | 'failed' | 'abandoned'): void;
}

/** The polling interval for a file that is still being downloaded. */
const arrivalUs = 1000;

export function loadInSlices(host: SliceHost, load: RdbLoad, listener: SliceListener): void {
  const { engine, loading, platform } = host;
  const { config } = engine;
  const { reader } = load;
  assert(loading.isRunning, 'load: no client sees a partial data set');
  // The delays add up until a timer can express them.
  let waitUs = 0;
  const slice = (): void => {
    const before = reader.keysLoaded;
    const outcome = load.step(config.integer('loading-process-events-interval-bytes'));
    loading.progress(reader);
    const isOver = outcome === 'done' || outcome === 'failed';
    if (isOver || listener.continues?.() === false) {
      if (!isOver) load.abandon();
      loading.end();
      listener.done(isOver ? outcome : 'abandoned');
      return;
    }
    if (outcome === 'waiting') waitUs += arrivalUs;
    waitUs += (reader.keysLoaded - before) * keyDelayUs(config.integer('key-load-delay'));
    if (waitUs < 1000) engine.scheduler.addOnce(slice);
    else {
      platform.clock.after(Math.floor(waitUs / 1000), () => host.event(slice));
      waitUs = 0;
    }
  };
  slice();
}
