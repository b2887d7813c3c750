/**
 * A primary's standing as the one writer of its backup directory. The writer looks for requests
 * every few seconds, and answers them; see docs/decisions/backup-histories.md.
 *
 *   opening ──▶ held ──▶ yielding ──▶ released       a replica or a Raft follower is `following`,
 *      │         │ ▲────────┴────────────┘           and holds the lease once it is promoted
 *      ▼         ▼
 *   excluded   stopped or rejected ──▶ opening
 *
 * (1) The lease decides only about uploads. Only a stated takeover affects clients (handover.ts).
 * (2) A server that begins a history is excluded if another writer lives. One that continues its
 *     own history is not, because it may have writes that no other server has.
 * (3) The data directory has the tokens of its server's last signals. It is a copy if the history's
 *     last signal has another token, or if the sender of that signal still answers.
 * (4) `stopped` says that the backup has every acknowledged write.
 * (5) A takeover outlasts a restart, which leads from `opening` to `released`. The directory
 *     records it, and a server that was not running at the time finds it in the signals. If
 *     takeovers are stated, writes wait briefly for that listing.
 */
import { assert } from '../../../../common/base/assert.ts';
import { Failure } from '../../../../common/platform/failure.ts';
import type { Provenance } from '../history/provenance.ts';
import { appliesStream, type BackupHost } from '../host.ts';
import { Handover } from './handover.ts';
import { Inquiry, repeatUs } from './inquiry.ts';
import { parseSignal, type Signal, type Signals } from './signals.ts';

const transitions = {
  following: ['held'],
  opening: ['held', 'excluded', 'released'],
  held: ['yielding', 'stopped', 'rejected'],
  yielding: ['held', 'released'],
  released: ['held', 'opening'],
  excluded: ['held'],
  stopped: ['opening'],
  rejected: ['opening'],
  closed: [],
} as const;
type Phase = keyof typeof transitions;

/** The backup service, as the lease sees it. */
export interface Uploader {
  readonly provenance: Provenance;
  /** The tokens of the signals that this run has stored, in any destination. */
  readonly runTokens: Set<string>;
  readonly hasBackupReplicas: boolean;
  /** Whether the last writes could be uploaded now. */
  readonly readiness: 'ready' | 'busy' | 'failing';
  readonly snapshotter: { readonly mayRetry: boolean; fail(why: string): void };
  /** Called on each tick while writes are paused. Returns true if the backup has all of them. */
  flush(): boolean;
}

/** The server's own history, as the lease sees it. */
interface OwnHistory {
  readonly origin: { readonly id: string } | undefined;
  readonly isRejected: boolean;
}

const never = Number.POSITIVE_INFINITY;
const handoverPollUs = 250_000;
const firstListingMsMax = 5000;
/** A handover is declined if the last writes are not uploaded in this time. */
const yieldingUsMax = 60_000_000;
/** A server that still serves this long after `stop` has not ended after all. */
const stoppedUsMax = 5_000_000;

export class Lease {
  /** True if the last run ended with a complete backup. */
  wasComplete = false;
  /** True while admission.ts signals for this server, whose data may be loaded meanwhile. */
  awaitsAdmission = false;
  readonly #server: BackupHost;
  readonly #uploader: Uploader;
  readonly #signals: Signals;
  readonly #history: OwnHistory;
  #phase: Phase;
  #isBusy = false;
  #whenIdle: (() => void) | undefined;
  #dueUs = 0;
  #inquiry: Inquiry | undefined;
  #handover: Handover | undefined;
  /** This server's `running` signal; undefined while a new one is needed. */
  #announced: Signal | undefined;
  #firstNumber = Number.POSITIVE_INFINITY;
  readonly #tokens: Set<string>;
  /** When the signals last showed this server as the writer. */
  #confirmedMs = 0;
  #stopped = { changes: 0, atUs: 0 };
  #rivalHost = '';
  /** True until the listing of (5) has begun. */
  #mayBeReplaced = false;

  constructor(
    server: BackupHost,
    uploader: Uploader,
    { history, signals }: { readonly history: OwnHistory; readonly signals: Signals },
  ) {
    this.#server = server;
    this.#uploader = uploader;
    this.#tokens = uploader.runTokens;
    this.#signals = signals;
    this.#history = history;
    this.#phase = server.engine.mode.isRaft ? 'following' : 'opening';
  }

  get phase(): Phase {
    return this.#phase;
  }

  get mayUpload(): boolean {
    return this.#phase === 'following' || this.#phase === 'held' || this.#phase === 'yielding';
  }

  /** True while this server waits for the answer of a writer that is probably dead. */
  get isAsking(): boolean {
    return this.#phase === 'opening' && this.#inquiry?.hasAsked === true;
  }

  /** Why this server's writes are not backed up, if another server is the reason. */
  get problem(): string | undefined {
    const host = this.#handover?.successor?.host;
    if (host !== undefined) return `a server on ${host} has taken over`;
    if (this.#phase === 'rejected') return 'an operator has chosen another history';
    if (this.#phase !== 'excluded') return undefined;
    return (
      `a server on ${this.#rivalHost} writes to this backup. Give this server another ` +
      'backup-name, or stop that server and restart this one'
    );
  }

  /** The writers of other histories that have started while this one was the writer. */
  get latecomers(): Signal[] {
    const from = this.#phase === 'held' ? this.#firstNumber : Number.POSITIVE_INFINITY;
    return this.#signals.running.filter((one) => one.number >= from && one.history !== this.#id);
  }

  get #id(): string {
    const { origin } = this.#history;
    assert(origin !== undefined, 'backup: a lease belongs to a history');
    return origin.id;
  }

  #enter(phase: Phase): void {
    const allowed: readonly Phase[] = transitions[this.#phase];
    assert(allowed.includes(phase), 'backup: the lease passes through its phases in order');
    this.#phase = phase;
    this.#dueUs = 0;
  }

  /** Makes this the token of one of this run's signals. */
  adopt(token: string): void {
    this.#tokens.add(token);
  }

  /** Called if this server has stored its `running` signal before it loaded the data. */
  admitted(signal: Signal): void {
    this.#enter('held');
    this.#hasAnnounced(signal);
  }

  /** See (5). Under another destination or name, the data is a copy. */
  continueHandover(): void {
    const { config, engine, platform } = this.#server;
    const { recorded } = this.#uploader.provenance;
    const [, name = '', backup] = /^([^ ]+) (.*)$/.exec(recorded?.handover ?? '') ?? [];
    const signal = parseSignal({ name, sizeBytes: 0 });
    if (this.#phase !== 'opening' || this.awaitsAdmission) return;
    if (signal !== undefined && backup === this.#backup) this.#release(signal);
    else if (config.bool('backup-take-over') && recorded?.tokens?.length && this.#canYield) {
      this.#mayBeReplaced = true;
      engine.beginPause('handover', 'write', platform.clock.nowMs() + firstListingMsMax);
    }
  }

  /** See (5). The inquiry would be too late, because it waits for a crashed run's answer. */
  #lookForSuccessor(): void {
    const { engine, platform } = this.#server;
    this.#mayBeReplaced = false;
    this.#signals.list(
      this.#awaiting(() => {
        const last = this.#signals.lastWordOf(this.#id);
        const isOwn = this.#uploader.provenance.tokens?.includes(last?.token ?? '') === true;
        const claim = this.#signals.takeover(isOwn ? this.#afterWord(last) : never, this.#tokens);
        const isPaused = engine.pause.isActiveFor('handover', platform.clock.nowMs());
        if (claim !== undefined && isPaused) this.#release(claim);
        else engine.unpause('handover');
      }),
    );
  }

  /** The number from which another server's signal means that it has replaced this one. */
  #afterWord(last: Signal | undefined): number {
    const isAlone = this.#uploader.provenance.tokens !== undefined && this.#canYield;
    return last !== undefined && isAlone ? last.number + 1 : never;
  }

  get #backup(): string {
    const { config } = this.#server;
    return `${config.text('backup-to')}/${config.text('backup-name')}`;
  }

  #release(signal: Signal): void {
    this.#enter('released');
    this.#handover = new Handover(this.#server, this.#signals, signal);
    this.#recordHandover();
  }

  #recordHandover(): void {
    const signal = this.#phase === 'released' ? this.#handover?.signal : undefined;
    this.#uploader.provenance.recordHandover(signal && `${signal.file.name} ${this.#backup}`);
  }

  tick(): void {
    const { engine } = this.#server;
    if (this.awaitsAdmission) return;
    if (appliesStream(this.#server)) {
      if (this.#phase !== 'following') this.#leave('following');
      return;
    }
    this.#followEvents();
    if (this.#isBusy || this.#advanceHandover() || engine.monotonicUs() < this.#dueUs) return;
    if (this.#phase === 'held' && this.#history.isRejected) this.#signOff('rejected');
    else if (this.#phase === 'held' || this.#handover !== undefined) this.#poll();
    else if (this.#phase === 'opening' && this.#mayBeReplaced) this.#lookForSuccessor();
    else if (this.#phase === 'opening' && this.#uploader.snapshotter.mayRetry) this.#open();
  }

  #followEvents(): void {
    const { engine, log } = this.#server;
    const phase = this.#phase;
    // The replicas of an excluded server would upload anyway.
    if (phase === 'following' || (phase === 'excluded' && this.#uploader.hasBackupReplicas))
      this.#enter('held');
    else if (phase === 'rejected' && !this.#history.isRejected) this.#enter('opening');
    else if (phase === 'stopped' && !engine.pause.isFrozen) {
      const { atUs, changes } = this.#stopped;
      if (changes !== engine.stats.changes || engine.monotonicUs() - atUs > stoppedUsMax)
        this.#enter('opening');
    } else if (this.#handover?.isAbandoned(this.#id) === true) {
      log.write('warning', 'No server has taken over the backup. Accepting writes again');
      this.#resume();
    } else if (phase === 'released') this.#recordHandover();
  }

  #resume(): void {
    this.#handover?.end();
    this.#handover = undefined;
    this.#announced = undefined;
    this.#enter(this.#confirmedMs > 0 || this.#phase === 'yielding' ? 'held' : 'opening');
    this.#recordHandover();
  }

  /** Returns true if it has begun to store a signal. */
  #advanceHandover(): boolean {
    if (this.#phase !== 'yielding' || !this.#uploader.flush()) return false;
    this.#signOff('released');
    return true;
  }

  #leave(phase: 'following' | 'closed'): void {
    if (this.#inquiry !== undefined) this.#inquiry.isCancelled = true;
    this.#handover?.end();
    this.#handover = undefined;
    this.#announced = undefined;
    this.#firstNumber = Number.POSITIVE_INFINITY;
    this.wasComplete = false;
    this.#phase = phase;
    this.#recordHandover();
  }

  /** Returns a callback for a request. It runs `next` in an event, unless the phase has changed. */
  #awaiting<Result>(next: (result: Result) => void): (result: Result) => void {
    assert(!this.#isBusy, 'backup: the lease makes one request at a time');
    const phase = this.#phase;
    this.#isBusy = true;
    return (result) =>
      this.#server.event(() => {
        this.#isBusy = false;
        if (phase === this.#phase) next(result);
        if (this.#isBusy) return;
        const waiting = this.#whenIdle;
        this.#whenIdle = undefined;
        waiting?.();
      });
  }

  // Becoming the writer.

  #open(): void {
    const signals = this.#signals;
    const { provenance, snapshotter } = this.#uploader;
    const id = this.#id;
    const isCopy = (): boolean => {
      const token = signals.lastWordOf(id)?.token;
      if (token === undefined || this.#tokens.has(token)) return false;
      return provenance.tokens?.includes(token) === false;
    };
    // See (2).
    const suspects = (): Signal[] => {
      if (isCopy() || this.#tokens.has(signals.lastWordOf(id)?.token ?? '')) return [];
      const continues = signals.lastWordOf(id) !== undefined;
      return signals.running.filter(({ history }) => !continues || history === id);
    };
    const server = this.#server;
    this.#inquiry = new Inquiry({ server, signals, verb: 'asks', suspects, ownHistory: id });
    this.#inquiry.run(
      this.#awaiting((alive) => {
        const last = signals.lastWordOf(id);
        this.#inquiry = undefined;
        if (alive instanceof Failure) snapshotter.fail(alive.message);
        else if (alive !== undefined && last === undefined) this.#exclude(alive);
        else if (isCopy() || (alive !== undefined && !this.#uploader.hasBackupReplicas))
          this.#branch();
        else this.#continueFrom(last);
      }),
    );
  }

  /** See (5). Writes that only this run has are uploaded first, as after a partition. */
  #continueFrom(last: Signal | undefined): void {
    const { snapshotter } = this.#uploader;
    const from = this.#afterWord(last);
    const claim = this.#signals.takeover(from, this.#tokens);
    if (claim !== undefined && this.#server.engine.stats.changes === 0) {
      this.#release(claim);
      return;
    }
    if (claim !== undefined) this.#firstNumber = Math.min(this.#firstNumber, from);
    this.wasComplete = last?.verb === 'stopped';
    this.#announce((failed) => (failed ? snapshotter.fail(failed.message) : this.#enter('held')));
  }

  #exclude({ host }: Signal): void {
    this.#rivalHost = host;
    this.#enter('excluded');
    this.#server.log.write('warning', `Backups are off: ${this.problem}`);
  }

  /** See (3). The new history gets a lease of its own. */
  #branch(seenMs?: number): void {
    this.#server.log.write('warning', 'Another server has continued the backup of this data');
    this.#leave('closed');
    this.#uploader.provenance.branch(seenMs);
  }

  #announce(done: (failed?: Failure) => void): void {
    this.#say('running', (signal) => {
      if (signal instanceof Failure) done(signal);
      else {
        this.#hasAnnounced(signal);
        done();
      }
    });
  }

  #hasAnnounced(signal: Signal): void {
    this.#announced = signal;
    this.#firstNumber = Math.min(this.#firstNumber, signal.number);
    this.#confirmedMs = this.#server.platform.clock.nowMs();
  }

  /** The directory learns the token first, in case the process ends during the request. */
  #say(verb: 'running' | 'stopped', next: (signal: Signal | Failure) => void): void {
    const { provenance } = this.#uploader;
    const signals = this.#signals;
    const history = this.#id;
    const token = signals.newToken();
    const last = signals.lastWordOf(history)?.token;
    // A failed request may have been carried out.
    const tokens = [...new Set([last ?? [], [...this.#tokens].slice(-2), token].flat())];
    this.#tokens.add(token);
    const posted = this.#awaiting(next);
    const post = (): void => signals.post({ history, verb, token }, posted);
    if (verb === 'stopped' || provenance.tokens !== undefined) provenance.signalling(tokens, post);
    else post();
  }

  // Being the writer.

  #poll(): void {
    const isUrgent = this.#handover !== undefined && this.#handover.successor === undefined;
    const periodUs = isUrgent ? handoverPollUs : this.#signals.pollSeconds * 1_000_000;
    this.#dueUs = this.#server.engine.monotonicUs() + periodUs;
    // If the destination fails, the uploads report that.
    this.#signals.list(
      this.#awaiting((failed) => {
        if (failed !== undefined || this.#server.engine.gates.busy !== undefined) return;
        if (this.#phase === 'held') this.#keep();
        else if (this.#phase === 'yielding') this.#keepWaiting();
      }),
    );
  }

  #keep(): void {
    const signals = this.#signals;
    const { provenance } = this.#uploader;
    // A server that could not be reached has been taken over without its help.
    const missed = signals.takeover(this.#firstNumber, this.#tokens);
    const last = signals.lastWordOf(this.#id);
    const isOthers = last !== undefined && !this.#tokens.has(last.token);
    const state = signals.states.get(this.#id);
    const announced = this.#announced;
    if (missed !== undefined && this.#canYield) this.#yield(missed);
    else if (isOthers && provenance.tokens !== undefined && this.#confirmedMs > 0)
      this.#branch(this.#confirmedMs);
    else if (announced === undefined || state?.verb !== 'running') this.#announce(() => {});
    else {
      this.#confirmedMs = this.#server.platform.clock.nowMs();
      const request = signals.unanswered(announced.number);
      if (request !== undefined) this.#answer(request);
      else {
        const tidied = this.#awaiting<undefined>(() => {});
        signals.tidy(() => this.#server.platform.clock.soon(() => tidied(undefined)));
      }
    }
  }

  /** In a cluster or a group, or with a replica, a failover could let the writes go on. */
  get #canYield(): boolean {
    const { cluster, engine, replication } = this.#server;
    return cluster === undefined && !engine.mode.isRaft && replication.replicas.count === 0;
  }

  #answer(request: Signal): void {
    const { readiness } = this.#uploader;
    if (request.verb === 'asks' || !this.#canYield || readiness === 'failing')
      this.#reply('alive', request);
    else if (readiness === 'busy') this.#reply('busy', request);
    else this.#yield(request);
  }

  #reply(verb: 'alive' | 'busy', { host, token }: Signal): void {
    if (verb === 'alive')
      this.#server.log.write('notice', `A server on ${host} was told that this backup is in use`);
    this.#signals.post(
      { history: this.#id, verb, token },
      this.#awaiting((result) => {
        if (!(result instanceof Failure)) this.#dueUs = 0;
      }),
    );
  }

  #yield(claim: Signal): void {
    this.#enter('yielding');
    this.#dueUs = this.#server.engine.monotonicUs() + repeatUs;
    this.#handover = new Handover(this.#server, this.#signals, claim);
  }

  #keepWaiting(): void {
    assert(this.#handover !== undefined, 'backup: a writer yields to a claim');
    const { elapsedUs, successor } = this.#handover;
    const request = this.#signals.unanswered(this.#announced?.number ?? 0);
    if (request === undefined || successor !== undefined) return;
    const givesUp = elapsedUs > yieldingUsMax;
    if (givesUp) this.#resume();
    this.#reply(givesUp ? 'alive' : 'busy', request);
  }

  // Ending.

  /** If the signal is lost, the next server waits for an answer in vain, which does no harm. */
  #signOff(phase: 'stopped' | 'released' | 'rejected', done = (): void => {}): void {
    const { engine } = this.#server;
    this.#enter(phase);
    this.#announced = undefined;
    this.#stopped = { changes: engine.stats.changes, atUs: engine.monotonicUs() };
    this.#recordHandover();
    this.#say('stopped', () => {});
    this.#whenIdle = done;
  }

  /** Says that this server has ended with a complete backup; see (4). */
  stop(done: () => void): void {
    const { engine, replication } = this.#server;
    // A replica may be about to continue the history.
    const isAlone = replication.replicas.count === 0 && !engine.mode.isRaft;
    const { changes } = engine.stats;
    const stop = (): void => {
      const last = this.#signals.lastWordOf(this.#id);
      if (changes !== engine.stats.changes || !this.#tokens.has(last?.token ?? '')) done();
      else if (this.#phase === 'held') this.#signOff('stopped', done);
      else if (this.#phase === 'yielding') this.#signOff('released', done);
      else done();
    };
    if (!isAlone || this.#phase === 'following') done();
    else if (this.#isBusy) this.#whenIdle = stop;
    else stop();
  }

  /** Called when the server turns to another destination or history. */
  close(): void {
    this.#leave('closed');
  }
}
