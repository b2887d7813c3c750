/**
 * Notices when another server begins a history beside this server's own.
 *
 * (1) A history that was restored from this one replaces it, unless this one continues. A change
 *     log shows that within a minute. Without one, the server lists the records once a minute, and
 *     answers with a snapshot.
 */
import type { BackupHost } from '../host.ts';
import type { Membership } from './membership.ts';
import { none, type Records, shardOf } from './records.ts';

const listEveryUs = 60_000_000;

export class RivalWatch {
  readonly #server: BackupHost;
  readonly #history: Membership;
  #seen: Records | undefined;
  #listedUs: number;

  constructor(server: BackupHost, history: Membership) {
    this.#server = server;
    this.#history = history;
    this.#listedUs = server.engine.monotonicUs();
  }

  /** Returns true if a snapshot is needed; see (1). */
  tick(): boolean {
    const { config, engine, log } = this.#server;
    const { group, isEntered, origin, records } = this.#history;
    if (!isEntered) return false;
    const hasLog = config.integer('backup-changes-every') > 0;
    if (!hasLog && engine.monotonicUs() - this.#listedUs >= listEveryUs) {
      this.#listedUs = Number.POSITIVE_INFINITY;
      // A failure is reported when the next snapshot fails.
      this.#history.list(() => {
        this.#listedUs = engine.monotonicUs();
      });
    }
    const seen = this.#seen ?? records;
    this.#seen = records;
    if (seen === records) return false;
    const rivals = records.all.filter(
      (one) =>
        one.id !== origin?.id &&
        seen.originOf(one.id) === undefined &&
        !records.isWithdrawn(one.id) &&
        shardOf(one.group) === shardOf(group),
    );
    for (const { host, id } of rivals) {
      log.write(
        'warning',
        `A server on ${host} has begun history ${id} under the same backup name. If both servers ` +
          `continue, a restore must choose. This server's history is ${origin?.id}`,
      );
    }
    return !hasLog && rivals.some(({ parent }) => parent !== none);
  }
}
