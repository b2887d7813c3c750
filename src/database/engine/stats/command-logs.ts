/**
 * The logs of slow commands, large requests and large replies, with their thresholds. A disabled
 * log has an infinite threshold.
 */

import { type Command, commandFlags } from '../command.ts';
import type { Config } from '../config/config.ts';
import type { Context } from '../context.ts';
import type { Session } from '../session.ts';
import { BlockerLog } from './blocker-log.ts';
import { CommandLog } from './command-log.ts';

export class CommandLogs {
  readonly slow: CommandLog;
  readonly largeRequests: CommandLog;
  readonly largeReplies: CommandLog;
  readonly blockers = new BlockerLog();
  slowUs = 0;
  requestBytes = 0;
  replyBytes = 0;
  readonly #context: Context;

  constructor(config: Config, context: Context) {
    this.#context = context;
    const { heapUse } = context.engine;
    this.slow = new CommandLog(heapUse);
    this.largeRequests = new CommandLog(heapUse);
    this.largeReplies = new CommandLog(heapUse);
    config.watch(
      [
        'slowlog-max-len',
        'commandlog-large-request-max-len',
        'commandlog-large-reply-max-len',
        'slowlog-log-slower-than',
        'commandlog-request-larger-than',
        'commandlog-reply-larger-than',
      ],
      () => {
        this.slow.lengthMax = config.integer('slowlog-max-len');
        this.largeRequests.lengthMax = config.integer('commandlog-large-request-max-len');
        this.largeReplies.lengthMax = config.integer('commandlog-large-reply-max-len');
        this.slowUs = thresholdOf(config.integer('slowlog-log-slower-than'));
        this.requestBytes = thresholdOf(config.integer('commandlog-request-larger-than'));
        this.replyBytes = thresholdOf(config.integer('commandlog-reply-larger-than'));
      },
    );
    config.watch(['slowlog-entry-max-argc', 'slowlog-entry-max-string-len'], () => {
      this.slow.limits = {
        argumentsMax: config.integer('slowlog-entry-max-argc'),
        argumentBytesMax: config.integer('slowlog-entry-max-string-len'),
      };
    });
  }

  reset(): void {
    for (const log of [this.slow, this.largeRequests, this.largeReplies]) log.reset();
    this.blockers.entries.length = 0;
  }

  /** Logs the current command if it was slow. It took `us` and ended at `endMs`. */
  took(session: Session, command: Command, us: number, endMs: number): void {
    if (us < this.slowUs || (command.flags & commandFlags.noSlowlog) !== 0) return;
    this.#context.engine.stats.countSlowCommand(command.id, us);
    this.#add(this.slow, session, command, us, endMs);
  }

  /** Logs the current command if its request was large. */
  came(session: Session, command: Command): void {
    const { args } = this.#context;
    const bytes = args.end(args.count - 1) - args.start(0);
    if (bytes >= this.requestBytes) this.#addLarge(this.largeRequests, session, command, bytes);
  }

  /** Logs the current command, whose reply reached the `replyBytes` threshold. */
  replied(session: Session, command: Command, bytes: number): void {
    this.#addLarge(this.largeReplies, session, command, bytes);
  }

  #addLarge(log: CommandLog, session: Session, command: Command, bytes: number): void {
    this.#add(log, session, command, bytes, this.#context.nowMs);
  }

  #add(log: CommandLog, session: Session, command: Command, value: number, atMs: number): void {
    if ((command.flags & commandFlags.noSlowlog) !== 0) return;
    log.add(session, this.#context.args, value, atMs);
  }
}

function thresholdOf(value: number): number {
  return value < 0 ? Number.POSITIVE_INFINITY : value;
}
