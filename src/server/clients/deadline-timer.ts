/**
 * Wakes the engine at the deadlines of blocked commands. One timer serves all of them, because most
 * commands are served long before their deadline.
 */
import { delayMsMax, type Timer } from '../../common/platform/clock.ts';
import type { Runtime } from '../runtime.ts';

export function followDeadlines(server: Pick<Runtime, 'engine' | 'event' | 'platform'>): void {
  const { engine } = server;
  const { clock } = server.platform;
  let timer: Timer | undefined;
  /** In monotonic time, because the time of day can be changed while the timer runs. */
  let dueUs = Number.POSITIVE_INFINITY;
  const arm = (atMs: number, delayMsMin: number): void => {
    const delayMs = Math.min(Math.max(delayMsMin, atMs - clock.nowMs()), delayMsMax);
    const atUs = clock.monotonicUs() + 1000 * delayMs;
    if (atUs >= dueUs) return;
    timer?.cancel();
    dueUs = atUs;
    timer = clock.after(delayMs, fire);
  };
  const fire = (): void => {
    dueUs = Number.POSITIVE_INFINITY;
    server.event(() => engine.expireWaits());
    const { nextDeadlineMs } = engine.blocking;
    if (nextDeadlineMs !== 0) arm(nextDeadlineMs, 1);
  };
  engine.deadlineSet.add((atMs) => arm(atMs, 0));
}
