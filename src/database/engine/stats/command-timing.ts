/**
 * Coordinates the features that use command timings: the slow log, the latency monitor, hot key
 * tracking and slot statistics. Unless one of them has to see every command, pipelined requests may
 * run in rows (`execute-rows.ts`).
 */
import { type Command, commandFlags } from '../command.ts';
import type { Config } from '../config/config.ts';
import type { Engine } from '../engine.ts';
import type { Session } from '../session.ts';
import type { HotKeys } from './hot-keys.ts';
import { enabledMetrics, SlotStats } from './slot-stats.ts';

type CommandTimingEngine = Pick<
  Engine,
  'cluster' | 'context' | 'keyspace' | 'latency' | 'logs' | 'monotonicUs'
>;

/** Rows are not used if the slow log or latency threshold is below this value. */
const rowUsMin = 1000;
/**
 * Nor are they used if `commandlog-request-larger-than` is at most `rowRequestBytesMax`, or if
 * `commandlog-reply-larger-than` is at most `rowReplyBytesMax`.
 */
const rowRequestBytesMax = 4096;
const rowReplyBytesMax = 8192;

export class CommandTiming {
  /** The lower of the slow log and latency thresholds; infinite if both are disabled. */
  slowUs = 0;
  /** True if pipelined requests may run in rows. */
  allowsRows = false;
  /** True if `collect` must be called for every command. */
  isCollecting = false;
  /** Created when slot statistics are first enabled, and kept if they are disabled again. */
  slotStats: SlotStats | undefined;
  /**
   * The results of the latest HOTKEYS START. They are kept until HOTKEYS RESET, even if tracking
   * has stopped.
   */
  latestHotKeys: HotKeys | undefined;
  #countsSlots = false;
  #hotKeys: HotKeys | undefined;
  readonly #engine: CommandTimingEngine;

  constructor(engine: CommandTimingEngine, config: Config) {
    this.#engine = engine;
    config.watch(
      [
        'latency-monitor-threshold',
        'slowlog-log-slower-than',
        'commandlog-request-larger-than',
        'commandlog-reply-larger-than',
      ],
      () => {
        engine.latency.thresholdMs = config.integer('latency-monitor-threshold');
        this.#choose();
      },
    );
    config.watch(['cluster-slot-stats-enabled'], () => {
      this.#countsSlots = enabledMetrics(config).length > 0 && config.bool('cluster-enabled');
      if (this.#countsSlots) this.slotStats ??= new SlotStats();
      this.#choose();
    });
  }

  #choose(): void {
    const { latency, logs } = this.#engine;
    this.slowUs = Math.min(logs.slowUs, latency.thresholdUs);
    this.isCollecting = this.#hotKeys !== undefined || this.#countsSlots;
    this.allowsRows =
      !this.isCollecting &&
      this.slowUs >= rowUsMin &&
      logs.requestBytes > rowRequestBytesMax &&
      logs.replyBytes > rowReplyBytesMax;
  }

  /** The hot key tracker, or undefined if tracking is not active. */
  get hotKeys(): HotKeys | undefined {
    return this.#hotKeys;
  }

  set hotKeys(search: HotKeys | undefined) {
    this.#hotKeys = search;
    if (search !== undefined) this.latestHotKeys = search;
    this.#choose();
  }

  /** Adds the current command's cost to the slot statistics and hot keys. */
  collect(command: Command, us: number, replyBytes: number): void {
    const { cluster, context, keyspace } = this.#engine;
    const { args } = context;
    const search = this.#hotKeys;
    const needsSlot = this.#countsSlots || search?.options.slots !== undefined;
    const slot = needsSlot ? (cluster?.slotOf(command) ?? -1) : -1;
    // A replica sends no replies to its primary's commands.
    const sentBytes = context.session.isPrimary ? 0 : replyBytes;
    if (this.#countsSlots && slot >= 0) this.slotStats?.add(slot, us, args, sentBytes);
    if (search === undefined) return;
    if (!search.isActive(keyspace.nowMs)) {
      this.hotKeys = undefined;
      return;
    }
    const bytes = args.end(args.count - 1) - args.start(0) + replyBytes;
    const startUs = this.#engine.monotonicUs();
    search.ran(command, args, { slot, us, bytes });
    search.overheadUs += this.#engine.monotonicUs() - startUs;
  }

  /** Records that the current command took at least `slowUs`. */
  wasSlow(session: Session, command: Command, us: number): void {
    const { keyspace, latency, logs } = this.#engine;
    const event = (command.flags & commandFlags.fast) === 0 ? 'command' : 'fast-command';
    const endMs = keyspace.nowMs + Math.floor(us / 1000);
    latency.sample(event, us, endMs);
    logs.took(session, command, us, endMs);
  }
}
