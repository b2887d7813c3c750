/**
 * Tracks why write commands are refused: another server has taken over, RDB saving failed, or the
 * AOF cannot be written. The reply names the first reason that applies.
 */
import type { Engine } from '../engine/engine.ts';

type RefusalsEngine = Pick<Engine, 'writeRefusal'>;

const cannotSave =
  "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to " +
  'disk. Commands that may modify the data set are disabled, because this instance is configured ' +
  'to report errors during writes if RDB snapshotting fails (stop-writes-on-bgsave-error option). ' +
  'Please check the Redis logs for details about the RDB error.';

export class WriteRefusals {
  /** Called when writes become refused, with the error reply. */
  began: (refusal: string) => void = () => {};
  readonly #engine: RefusalsEngine;
  #replacedReply: string | undefined;
  #cannotSave = false;
  #appendError: string | undefined;

  constructor(engine: RefusalsEngine) {
    this.#engine = engine;
  }

  replaced(reply: string | undefined): void {
    this.#replacedReply = reply;
    this.#tell();
  }

  cannotSave(cannot: boolean): void {
    this.#cannotSave = cannot;
    this.#tell();
  }

  /** `why` is the system's error message, or undefined if the AOF is writable. */
  cannotAppend(why: string | undefined): void {
    this.#appendError = why;
    this.#tell();
  }

  #tell(): void {
    const why = this.#appendError;
    const appendRefusal =
      why === undefined ? undefined : `MISCONF Errors writing to the AOF file: ${why}`;
    const refusal = this.#replacedReply ?? (this.#cannotSave ? cannotSave : appendRefusal);
    const isNew = refusal !== this.#engine.writeRefusal;
    this.#engine.writeRefusal = refusal;
    if (isNew && refusal !== undefined) this.began(refusal);
  }
}
