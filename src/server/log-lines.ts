/**
 * Formats log lines as Redis does, so that existing tools can parse them:
 *
 *   12345:M 20 Nov 2026 11:04:05.678 * Ready to accept connections tcp
 *   pid : role   local time          level   message
 *
 * The role is `X` for a Sentinel, `C` for a child or a process that is still starting, `S` for a
 * replica and `M` for a primary. The level is `.` for debug, `-` for verbose, `*` for notice and
 * `#` for warning.
 */

import { dateOf, dayMs } from '../common/base/calendar.ts';
import type { Clock } from '../common/platform/clock.ts';
import type { Log } from '../common/platform/log.ts';
import type { LogTopic } from '../database/engine/engine.ts';
import { Notes } from './services/journal/notes.ts';

export const logLevels = ['debug', 'verbose', 'notice', 'warning', 'nothing'] as const;
export type LogLevel = (typeof logLevels)[number];

const levelMarks = { debug: '.', verbose: '-', notice: '*', warning: '#', nothing: ' ' } as const;
const months = 'JanFebMarAprMayJunJulAugSepOctNovDec';

export class LogLines {
  /** Lines below this level are dropped. */
  level: LogLevel = 'notice';
  role: 'X' | 'C' | 'S' | 'M' = 'C';
  /** Warnings and lines with a topic, stored for the JOURNAL command. */
  readonly notes = new Notes();
  /** The reason why a step of the start-up has failed, if that step has logged it. */
  latestWarning = '';
  readonly #log: Log;
  readonly #clock: Clock;
  readonly #pid: number;

  constructor(log: Log, clock: Clock, pid: number) {
    this.#log = log;
    this.#clock = clock;
    this.#pid = pid;
  }

  /** Returns true if `level` is logged. Use it to skip building expensive messages. */
  writes(level: LogLevel): boolean {
    return logLevels.indexOf(level) >= logLevels.indexOf(this.level);
  }

  write(level: LogLevel, message: string, topic?: LogTopic): void {
    const isWarning = level === 'warning';
    if (isWarning) this.latestWarning = message;
    if (topic !== 'journaled' && (topic !== undefined || isWarning)) {
      this.notes.addLine({
        event: isWarning ? level : 'notice',
        atMs: this.#clock.nowMs(),
        text: message,
        topic,
      });
    }
    if (!this.writes(level)) return;
    const nowMs = this.#clock.nowMs();
    const time = timeText(nowMs + this.#clock.utcOffsetMs(nowMs));
    this.#log.write(`${this.#pid}:${this.role} ${time} ${levelMarks[level]} ${message}`);
  }

  /** Writes a line in Redis's `signal-handler` format. */
  fromSignal(message: string): void {
    if (!this.writes('warning')) return;
    const seconds = Math.floor(this.#clock.nowMs() / 1000);
    this.#log.write(`${this.#pid}:signal-handler (${seconds}) ${message}`);
  }

  /** Writes text without a prefix, such as the logo. */
  raw(text: string): void {
    if (this.writes('notice')) this.#log.write(text);
  }
}

/** Formats a timestamp that is already in local time as `20 Nov 2026 11:04:05.678`. */
export function timeText(localMs: number): string {
  const { year, month, day } = dateOf(Math.floor(localMs / dayMs));
  const ms = ((localMs % dayMs) + dayMs) % dayMs;
  const seconds = Math.floor(ms / 1000);
  const clock = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60]
    .map((part) => String(part).padStart(2, '0'))
    .join(':');
  const name = months.slice(3 * month, 3 * month + 3);
  const date = `${String(day).padStart(2, '0')} ${name} ${year}`;
  return `${date} ${clock}.${String(ms % 1000).padStart(3, '0')}`;
}
