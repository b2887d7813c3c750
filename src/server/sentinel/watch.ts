/**
 * Creates the Sentinel state machine and its clock. The clock starts at the wall-clock time and
 * then advances monotonically.
 */
import type { Platform } from '../../common/platform/platform.ts';
import { type Moment, Sentinel } from '../../topologies/sentinel/sentinel.ts';
import { Names } from './names.ts';

export interface Watch {
  readonly sentinel: Sentinel;
  readonly names: Names;
  moment(): Moment;
}

export function watchOn(platform: Platform): Watch {
  const { clock, disk, random } = platform;
  const names = new Names(platform);
  const aheadMs = clock.nowMs() - Math.floor(clock.monotonicUs() / 1000);
  const moment = (): Moment => ({
    nowMs: aheadMs + Math.floor(clock.monotonicUs() / 1000),
    wallMs: clock.nowMs(),
  });
  const sentinel = new Sentinel({
    resolve: (host) => names.resolve(host),
    isResolving: (host, ms) => names.isResolving(host, ms),
    isExecutable: (path) => {
      const found = disk.statNow(path);
      return 'mode' in found && found.kind === 'file' && (found.mode & 0o111) !== 0;
    },
    below: (limit) => random.below(limit),
  });
  sentinel.updateClock(moment());
  return { sentinel, names, moment };
}
