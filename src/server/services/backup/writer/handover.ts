/**
 * Keeps a writer from acknowledging writes while another server takes its backup over.
 *
 *   pending: writes wait ──▶ done: writes are refused
 *      └──▶ abandoned: the writes run, because the other server has quit or fallen silent
 *
 * (1) The wait also ends if the destination is unreachable.
 * (2) After a restart, the first signal is the one that the directory has recorded.
 */
import type { BackupHost } from '../host.ts';
import { answerUsMax, type Signal, type Signals } from './signals.ts';

const refusal = 'READONLY Another server has taken over the data and the backup of this server.';

export class Handover {
  /** The server that has taken over. */
  successor: Signal | undefined;
  readonly #server: BackupHost;
  readonly #signals: Signals;
  readonly #first: Signal;
  readonly #beganUs: number;
  #latest: string;
  #heardUs: number;

  constructor(server: BackupHost, signals: Signals, claim: Signal) {
    const { engine, log } = server;
    this.#server = server;
    this.#signals = signals;
    this.#first = claim;
    this.#latest = claim.file.name;
    this.#beganUs = engine.monotonicUs();
    this.#heardUs = this.#beganUs;
    log.write('warning', `A server on ${claim.host} is taking over the backup. Pausing writes`);
    engine.beginPause('handover', 'write', Number.MAX_SAFE_INTEGER);
    // See (2).
    if (claim.verb === 'running') this.#follow(claim);
  }

  /** The signal from which a later run continues this handover. */
  get signal(): Signal {
    return this.successor ?? this.#first;
  }

  #follow(successor: Signal): void {
    const { engine, log, refusals } = this.#server;
    if (this.successor === undefined) {
      log.write('warning', `The server on ${successor.host} has taken over. Refusing writes`);
      refusals.replaced(refusal);
      engine.unpause('handover');
    }
    this.successor = successor;
  }

  get elapsedUs(): number {
    return this.#server.engine.monotonicUs() - this.#beganUs;
  }

  /** Follows the signals of other histories than `own`. Returns true if no one takes over. */
  isAbandoned(own: string): boolean {
    const { engine } = this.#server;
    const signals = this.#signals;
    const open = signals.all.filter(
      ({ history, number, token }) =>
        number >= this.#first.number && history !== own && !signals.has('quit', token),
    );
    const successor = open.find(({ verb }) => verb === 'running');
    if (successor !== undefined) this.#follow(successor);
    if (this.successor !== undefined) return signals.has('quit', this.successor.token);
    const latest = open.findLast(({ verb }) => verb === 'claims')?.file.name;
    if (latest === undefined && signals.has('quit', this.#first.token)) return true;
    if (latest !== undefined && latest !== this.#latest) {
      this.#heardUs = engine.monotonicUs();
      this.#latest = latest;
    }
    return engine.monotonicUs() - this.#heardUs > answerUsMax;
  }

  /** Accepts writes again. */
  end(): void {
    this.#server.refusals.replaced(undefined);
    this.#server.engine.unpause('handover');
  }
}
