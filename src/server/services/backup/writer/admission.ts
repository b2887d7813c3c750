/**
 * Settles, before a server that restores its own backup serves, that it is the only writer.
 *
 *   enter ──▶ no writer is left ──▶ the backup is downloaded ──▶ confirm ──▶ the data is loaded
 *     └───────────────────────────────┴────────────────────────────┴── on failure: leave
 *
 * (1) Until `confirm`, the claim is repeated. A writer that has handed over resumes if it stops.
 * (2) `confirm` stores its signal before it lists the others, and so does a writer that resumes. At
 *     least one of two rivals therefore sees the other.
 * (3) Restored files get their final names only after `confirm`. A restart would otherwise serve
 *     them without having been admitted.
 */
import { assert } from '../../../../common/base/assert.ts';
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import type { Provenance } from '../history/provenance.ts';
import { none } from '../history/records.ts';
import type { BackupHost } from '../host.ts';
import type { Target } from '../target.ts';
import { Inquiry, repeatUs } from './inquiry.ts';
import { answerUs, type Signal } from './signals.ts';
import { watchUploads } from './upload-watch.ts';

const choices =
  'Stop that server first, or set backup-take-over yes to replace it, or use another ' +
  'backup-name or no backup-to to start a copy';
const cannotYield =
  'It cannot hand the backup over, because it has replicas, is in a Raft group or fails to ' +
  'upload. Stop it first, or use a failover';
const cannotAnswer =
  'It runs release 0.9.0 or is a replica, and cannot hand the backup over. Stop it first, after ' +
  'a BGBACKUP if its change log is off. To start a copy, use another backup-name or no backup-to';

export class Admission {
  readonly #server: BackupHost;
  readonly #target: Target;
  readonly #provenance: Provenance;
  readonly #inquiry: Inquiry;
  #phase: 'asking' | 'entered' | 'ended' = 'asking';
  /** The signals from before the backup was listed. */
  #known: ReadonlySet<string> = new Set();
  /** Set while a claim is being repeated, to what follows it. */
  #afterClaim: (() => void) | undefined;
  /** The history for which `confirm` has said that it runs. */
  #history = none;

  constructor(server: BackupHost, target: Target, provenance: Provenance) {
    const { signals } = target;
    const verb = server.config.bool('backup-take-over') ? 'claims' : 'asks';
    this.#server = server;
    this.#target = target;
    this.#provenance = provenance;
    this.#inquiry = new Inquiry({ server, signals, verb, suspects: () => this.#suspects() });
  }

  #suspects(): Signal[] {
    const { running } = this.#target.signals;
    if (running.length > 0 && !this.#inquiry.hasAsked) {
      const { host, seconds } = running[0];
      const wait = `It counts as dead if it has not answered in ${answerUs(seconds) / 1e6} seconds`;
      this.#server.log.write('notice', `Asking the backup's writer on ${host}. ${wait}`);
    }
    return running;
  }

  enter(done: Done<undefined>): void {
    const { lease, signals } = this.#target;
    lease.awaitsAdmission = true;
    this.#inquiry.run((alive) => {
      if (alive !== undefined) {
        if (alive instanceof Failure) done(alive);
        else done(this.#refusal(alive.host));
        return;
      }
      this.#phase = 'entered';
      this.#known = new Set(signals.all.map(({ file }) => file.name));
      if (this.#isClaiming) this.#repeatClaim();
      if (this.#inquiry.hasAsked) done(undefined);
      else this.#watchUploads(done);
    });
  }

  get #isClaiming(): boolean {
    return this.#inquiry.hasAsked && this.#server.config.bool('backup-take-over');
  }

  #refusal(host: string): Failure {
    const advice = this.#server.config.bool('backup-take-over') ? cannotYield : choices;
    return this.#busy(`a server on ${host}`, advice);
  }

  #busy(who: string, advice: string): Failure {
    return new Failure('EBUSY', `${who} still writes to ${this.#target.directory}. ${advice}`);
  }

  #watchUploads(done: Done<undefined>): void {
    watchUploads(this.#server, this.#target, (isAlive) => {
      if (isAlive instanceof Failure) done(isAlive);
      else done(isAlive ? this.#busy('another server', cannotAnswer) : undefined);
    });
  }

  /** See (1). A failure is ignored, because `confirm` notices a writer that has resumed. */
  #repeatClaim(): void {
    this.#server.platform.clock.after(repeatUs / 1000, () => {
      if (this.#phase !== 'entered') return;
      this.#afterClaim = () => this.#repeatClaim();
      this.#inquiry.ask(() => {
        const next = this.#afterClaim;
        this.#afterClaim = undefined;
        next?.();
      });
    });
  }

  #end(next: () => void): void {
    this.#phase = 'ended';
    if (this.#afterClaim === undefined) next();
    else this.#afterClaim = next;
  }

  confirm(done: Done<undefined>): void {
    this.#announce((failed) => {
      this.#target.lease.awaitsAdmission = failed !== undefined;
      if (failed === undefined) done(undefined);
      else this.leave(() => done(failed));
    });
  }

  /** See (2). */
  #announce(done: Done<undefined>): void {
    assert(this.#phase === 'entered', 'backup: only a server that has entered is confirmed');
    const { signals } = this.#target;
    const { token } = this.#inquiry;
    this.#provenance.beginIfOn();
    // A Raft group gets its history when it is founded, and its leader then signals for it.
    const { origin } = this.#provenance;
    const history = origin?.id ?? token;
    const check = (posted: Signal | Failure): void =>
      signals.list((failed) => {
        const isNew = (one: Signal): boolean =>
          one.verb === 'running' && one.token !== token && !this.#known.has(one.file.name);
        const rival = signals.all.find(isNew);
        if (rival !== undefined) {
          done(new Failure('EBUSY', `a server on ${rival.host} has just become its writer`));
        } else if (posted instanceof Failure || failed !== undefined) {
          // A full bucket must not prevent a recovery. But a former writer would resume.
          done(this.#isClaiming ? (failed ?? (posted as Failure)) : undefined);
        } else if (origin === undefined) {
          signals.post({ history, verb: 'stopped', token }, () => done(undefined));
        } else {
          this.#target.history.join(origin);
          this.#target.lease.admitted(posted);
          done(undefined);
        }
      });
    this.#history = history;
    this.#target.lease.adopt(token);
    const post = (): void => signals.post({ history, verb: 'running', token }, check);
    // A writer that has stopped may restart, and must then find the claim.
    const lacksClaim = this.#server.config.bool('backup-take-over') && !this.#inquiry.hasAsked;
    const claim = (): void => signals.post({ history: none, verb: 'claims', token }, post);
    this.#provenance.signalling([token], () => this.#end(lacksClaim ? claim : post));
  }

  /** Says that this server will not serve the restored data, so that a former writer resumes. */
  leave(done: () => void): void {
    const { token } = this.#inquiry;
    const history = this.#history;
    const left = (): void => {
      // A server that was refused exits. Only one that loads its own files goes on.
      this.#target.lease.awaitsAdmission = history !== none;
      done();
    };
    this.#end(() => {
      if (!this.#isClaiming && history === none) left();
      else this.#target.signals.post({ history, verb: 'quit', token }, left);
    });
  }
}
