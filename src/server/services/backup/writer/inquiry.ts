/**
 * Finds out whether the writers that have not said that they stopped are alive. It repeats a
 * request until they have answered, have stopped, or have been silent for too long.
 *
 * (1) Only time in which the destination responds counts as silence.
 * (2) A server that makes others wait does not wait for a `busy` one, or two could do so forever.
 */
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import { forEachParallel } from '../../../../common/platform/parallel.ts';
import { none } from '../history/records.ts';
import type { BackupHost } from '../host.ts';
import { answerUs, type Signal, type Signals } from './signals.ts';

export interface InquiryOptions {
  readonly server: BackupHost;
  readonly signals: Signals;
  /** `claims` also asks the writer to hand the backup over. */
  readonly verb: 'asks' | 'claims';
  readonly suspects: () => readonly Signal[];
  /** The history that this server is about to continue. Others who ask for it must wait. */
  readonly ownHistory?: string | undefined;
}

export const repeatUs = 2_000_000;
const restMs = 100;
/** See (1). */
const roundUsMax = 2_000_000;

export class Inquiry {
  readonly token: string;
  hasAsked = false;
  isCancelled = false;
  readonly #options: InquiryOptions;
  #askedUs = 0;
  #askedNumber = Number.POSITIVE_INFINITY;
  #silentUs = 0;
  /** Changes with each sign of life. */
  #heard = '';

  constructor(options: InquiryOptions) {
    this.#options = options;
    this.token = options.signals.newToken();
  }

  /** Yields the answer of a living writer, or undefined if none is left. */
  run(done: Done<Signal | undefined>): void {
    const { server, signals } = this.#options;
    const beganUs = server.engine.monotonicUs();
    const again = (result?: unknown): void => {
      if (result instanceof Failure) done(result);
      else {
        server.platform.clock.after(restMs, () => {
          this.#silentUs += Math.min(roundUsMax, server.engine.monotonicUs() - beganUs);
          this.run(done);
        });
      }
    };
    signals.list((failed) => {
      if (failed !== undefined || this.isCancelled) done(failed);
      else this.#judge(again, done);
    });
  }

  #judge(again: (result?: unknown) => void, done: Done<Signal | undefined>): void {
    const { ownHistory, server, signals } = this.#options;
    const suspects = this.#options.suspects();
    const answers = signals.all.filter(({ token }) => token === this.token);
    const alive = answers.find(({ verb }) => verb === 'alive');
    if (suspects.length === 0 || alive !== undefined) {
      done(suspects.length === 0 ? undefined : alive);
      return;
    }
    // See (2).
    const defers =
      ownHistory !== undefined && suspects.some(({ history }) => history === ownHistory);
    const signs = [...suspects, ...answers.filter(({ verb }) => verb === 'busy' && !defers)];
    const heard = signs.map(({ file }) => file.name).join();
    if (heard !== this.#heard) this.#silentUs = 0;
    this.#heard = heard;
    const other = signals.unanswered(this.#askedNumber, this.token);
    if (suspects.every(({ seconds }) => this.#silentUs >= answerUs(seconds))) {
      const run = ({ history, token }: Signal, next: Done<undefined>): void =>
        signals.post({ history, verb: 'silent', token }, (result) =>
          next(result instanceof Failure ? result : undefined),
        );
      // The server's own history must not look free until it has said that it runs.
      const dead = suspects.filter(({ history }) => history !== ownHistory);
      forEachParallel(dead, { atOnce: 1, run }, done);
    } else if (!this.hasAsked || server.engine.monotonicUs() - this.#askedUs >= repeatUs)
      this.ask(again);
    else if (other !== undefined && defers)
      signals.post({ history: ownHistory, verb: 'busy', token: other.token }, again);
    else again();
  }

  ask(done: Done<Signal>): void {
    const { server, signals, verb } = this.#options;
    this.hasAsked = true;
    this.#askedUs = server.engine.monotonicUs();
    signals.post({ history: none, verb, token: this.token }, (signal) => {
      if (!(signal instanceof Failure))
        this.#askedNumber = Math.min(this.#askedNumber, signal.number);
      done(signal);
    });
  }
}
