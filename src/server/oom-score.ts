/**
 * Sets the process's OOM killer score according to `oom-score-adj`: unchanged, relative to the
 * original score, or absolute. Disabling the setting restores the original score.
 */

import type { Host } from '../common/platform/host.ts';
import type { Config } from '../database/engine/config/config.ts';
import type { LogLines } from './log-lines.ts';

const scoreMax = 1000;
/**
 * Indexes into `oom-score-adj-values`. The setting's third value, which is for child processes, is
 * not used here.
 */
const primaryClass = 0;
const replicaClass = 1;

export class OomScore {
  readonly #config: Config;
  readonly #host: Host;
  readonly #log: LogLines;
  /** The original score, or undefined while the score is not adjusted. */
  #before: number | undefined;

  constructor(config: Config, host: Host, log: LogLines) {
    this.#config = config;
    this.#host = host;
    this.#log = log;
    config.onApply(['oom-score-adj', 'oom-score-adj-values'], () => this.apply());
  }

  /** Returns an error message if the score could not be set. */
  apply(): string | undefined {
    const score = this.#wanted();
    if (score === undefined) return undefined;
    const failure = this.#host.setOomScoreAdj(score);
    if (failure === undefined) return undefined;
    this.#log.write('warning', `Unable to write oom_score_adj: ${failure.message}`);
    return 'Failed to set current oom_score_adj. Check server logs.';
  }

  #wanted(): number | undefined {
    const mode = this.#config.enumeration('oom-score-adj');
    if (mode === 'no') {
      const before = this.#before;
      this.#before = undefined;
      return before;
    }
    this.#before ??= this.#host.oomScoreAdj() ?? 0;
    const base = mode === 'absolute' ? 0 : this.#before;
    const role = this.#config.replicaOf() === undefined ? primaryClass : replicaClass;
    const score = this.#config.oomScores()[role] + base;
    return Math.max(-scoreMax, Math.min(score, scoreMax));
  }
}
