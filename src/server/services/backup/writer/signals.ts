/**
 * The signals by which the servers that share a backup directory settle which of them writes to it;
 * see docs/formats/backup.md. A signal is an empty file, so it needs no permission to read,
 * overwrite or delete files:
 *
 *   .writers/0000000017_3f9a61c0_running_c0ffee01_5_db1
 *            number     history  verb    token    seconds host
 *
 * (1) A signal's number exceeds that of every signal which its sender has seen. No clock is used.
 * (2) A server makes one call at a time.
 */
import { assert } from '../../../../common/base/assert.ts';
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import { forEachParallel } from '../../../../common/platform/parallel.ts';
import { none, safeHost } from '../history/records.ts';
import type { BackupHost } from '../host.ts';
import { type BackupDirectory, listSome } from '../listing.ts';
import type { StoredFile } from '../store.ts';
import { isDirectory } from '../stores.ts';

/** What is known of a history's writer. `silent`: it did not answer. `quit`: it never served. */
const states = ['running', 'stopped', 'silent', 'quit'] as const;
/** An answer has the token of its request. `busy` means that the final answer comes later. */
const verbs = [...states, 'asks', 'claims', 'alive', 'busy'] as const;

export interface Signal {
  readonly number: number;
  /** `none` in a request. */
  readonly history: string;
  readonly verb: (typeof verbs)[number];
  readonly token: string;
  /** How often the sender looks for requests. */
  readonly seconds: number;
  readonly host: string;
  readonly file: StoredFile;
}

const numberDigits = 10;
const tokenDigits = 8;
const pattern = /^(\d{10})_([0-9a-f]{8}|none)_([a-z]+)_([0-9a-f]{8})_(\d)_([\w-]*)$/;
/** A listing repeats this many numbers, because a signal can be stored late. */
const repeatedNumbers = 16;
/** A bucket charges for each listing. */
const bucketPollSeconds = 5;
const answerSlackSeconds = 3;

export class Signals {
  /** In order. */
  all: readonly Signal[] = [];
  readonly #server: BackupHost;
  readonly #where: () => BackupDirectory;
  #lastListed: Signal | undefined;
  /** This server's latest `busy` answers. Those of others do not spare it an answer. */
  #deferrals: readonly Signal[] = [];
  #tidiedNumber = Number.NEGATIVE_INFINITY;

  constructor(server: BackupHost, where: () => BackupDirectory) {
    this.#server = server;
    this.#where = where;
  }

  /** How often this server looks for requests while it is the writer. */
  get pollSeconds(): number {
    return isDirectory(this.#server.config.text('backup-to')) ? 1 : bucketPollSeconds;
  }

  newToken(): string {
    return this.#server.randomId().slice(0, tokenDigits);
  }

  list(done: Done<undefined>): void {
    const last = this.#lastListed;
    const from = Math.max(0, (last?.number ?? 0) - repeatedNumbers);
    const after = from === 0 ? '' : numberText(from);
    listSome(this.#where(), { after, isAside: true }, (stored) => {
      if (stored instanceof Failure) done(stored);
      else if (from > 0 && !stored.some(({ name }) => name === last?.file.name)) {
        // If all signals have been deleted, the numbers begin again.
        this.#lastListed = undefined;
        this.list(done);
      } else {
        const listed = stored.flatMap((file) => parseSignal(file) ?? []);
        this.all = [...this.all.filter(({ number }) => number < from), ...listed];
        this.#lastListed = listed.at(-1);
        done(undefined);
      }
    });
  }

  post(what: Pick<Signal, 'history' | 'verb' | 'token'>, done: Done<Signal>): void {
    const { directory, store } = this.#where();
    const number = numberText((this.all.at(-1)?.number ?? 0) + 1);
    const host = safeHost(this.#server.platform.host.hostname);
    const name = [number, what.history, what.verb, what.token, this.pollSeconds, host].join('_');
    const signal = parseSignal({ name, sizeBytes: 0 });
    assert(signal !== undefined, 'backup: a signal can be read');
    store.put(directory, name, new Uint8Array(0), (failed) => {
      if (failed === undefined) this.all = [...this.all, signal];
      if (failed === undefined && signal.verb === 'busy')
        this.#deferrals = [...this.#deferrals.slice(-repeatedNumbers), signal];
      done(failed ?? signal);
    });
  }

  /** The latest state of each history. */
  get states(): ReadonlyMap<string, Signal> {
    const known = this.all.filter(
      ({ history, verb }) => history !== none && states.some((state) => state === verb),
    );
    return new Map(known.map((signal) => [signal.history, signal]));
  }

  /** The writers that have not stopped, and may be alive. */
  get running(): Signal[] {
    return [...this.states.values()].filter(({ verb }) => verb === 'running');
  }

  /** The last signal in which a history's writer has reported its own state. */
  lastWordOf(history: string): Signal | undefined {
    return this.all.findLast(
      (one) => one.history === history && (one.verb === 'running' || one.verb === 'stopped'),
    );
  }

  has(verb: Signal['verb'], token: string): boolean {
    return this.all.some((one) => one.verb === verb && one.token === token);
  }

  /** The claim of another server that has become a writer since this number, and has not quit. */
  takeover(fromNumber: number, ownTokens: ReadonlySet<string>): Signal | undefined {
    const hasStarted = (token: string): boolean =>
      this.all.some(
        (one) => one.verb === 'running' && one.token === token && one.number >= fromNumber,
      );
    return this.all.find(
      ({ token, verb }) =>
        verb === 'claims' && !ownTokens.has(token) && hasStarted(token) && !this.has('quit', token),
    );
  }

  /** The latest request since this number that still needs an answer. */
  unanswered(fromNumber: number, exceptToken?: string): Signal | undefined {
    return this.all.findLast(
      ({ number, token, verb }) =>
        (verb === 'asks' || verb === 'claims') &&
        number >= fromNumber &&
        token !== exceptToken &&
        !(['alive', 'quit', 'running'] as const).some((last) => this.has(last, token)) &&
        !this.#deferrals.some((one) => one.token === token && one.number > number),
    );
  }

  /** Now and then removes old signals. A failure is ignored, because a bucket may forbid that. */
  tidy(done: () => void): void {
    const { directory, store } = this.#where();
    const lastNumber = this.all.at(-1)?.number ?? 0;
    const { running } = this;
    const old = this.all.filter(
      (one) => one.number < lastNumber - repeatedNumbers && !running.includes(one),
    );
    if (old.length < repeatedNumbers || lastNumber < this.#tidiedNumber + repeatedNumbers) {
      done();
      return;
    }
    this.#tidiedNumber = lastNumber;
    // The oldest go first, so that no `running` outlasts its `stopped`.
    const run = (signal: Signal, next: Done<undefined>): void =>
      store.remove(directory, signal.file, (failed) => {
        if (failed === undefined) this.all = this.all.filter((one) => one !== signal);
        next(failed);
      });
    // Several signals can have the same number.
    forEachParallel(old.slice(0, 2 * repeatedNumbers), { atOnce: 1, run }, done);
  }
}

/** A writer that looks for requests at this interval counts as dead after this long. */
export function answerUs(pollSeconds: number): number {
  return (2 * pollSeconds + answerSlackSeconds) * 1_000_000;
}

export const answerUsMax = answerUs(bucketPollSeconds);

function numberText(number: number): string {
  return String(number).padStart(numberDigits, '0');
}

export function parseSignal(file: StoredFile): Signal | undefined {
  const [, number, history, word, token, seconds, host] = pattern.exec(file.name) ?? [];
  const verb = verbs.find((one) => one === word);
  return (
    verb && { number: Number(number), history, verb, token, seconds: Number(seconds), host, file }
  );
}
