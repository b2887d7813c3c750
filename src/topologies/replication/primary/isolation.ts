/**
 * Stops the writes of a primary that the Sentinels may have replaced: all its Sentinels and all its
 * replicas have gone silent, so it is probably on the minority side of a partition.
 *
 * (1) A peer that closes its connection was stopped, and is not silent. One that fell silent stays
 *     so after its connection has timed out.
 * (2) Silence is counted in checks and not by the clock, so that a stall of this server is not
 *     taken for the silence of its peers.
 * (3) When a partition heals, the writes do not resume at once. A replica that has moved to a new
 *     primary first delivers old acknowledgements, and the Sentinels need time to demote us.
 */
import type { Session } from '../../../database/engine/session.ts';
import type { ReplicationHost } from '../host.ts';
import type { Replication } from '../replication.ts';

/** Sentinels and replicas send something every second. */
const silentSeconds = 5;
/** See (3). A Sentinel waits for 8 seconds, and for an INFO period of 10, before it demotes. */
const rejoinSeconds = { replica: 2, sentinel: 20 } as const;
/** The connection on which a Sentinel sends its PINGs. */
const sentinelName = /^sentinel-\w{8}-cmd/;

export class Isolation {
  isIsolated = false;
  readonly #server: ReplicationHost;
  readonly #replication: Replication;
  #replicas = new Peers();
  #sentinels = new Peers();

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
  }

  /** Called once a second. */
  tick(): void {
    const { engine, log } = this.#server;
    const { replicas, role } = this.#replication;
    if (role.is !== 'primary') return;
    const loaded = [...replicas.all()].filter(({ isLoaded, isServer }) => isLoaded && isServer);
    this.#replicas.check(loaded.map(({ connection }) => connection.session));
    if (this.#replicas.state === 'none' && !this.isIsolated) {
      if (this.#sentinels.state !== 'none') this.#sentinels = new Peers();
      return;
    }
    this.#sentinels.check(
      [...engine.sessions.values()].filter(({ name }) => sentinelName.test(name)),
    );
    if (this.isIsolated ? !this.#hasRejoined : !this.#isAlone) return;
    this.isIsolated = !this.isIsolated;
    const line = this.isIsolated
      ? 'All Sentinels and replicas are silent, so this master may have been replaced. Refusing ' +
        'writes until one of them returns. If they are gone for good, run REPLICAOF NO ONE.'
      : 'A Sentinel or a replica has returned. Accepting writes again.';
    log.write('warning', line, 'failover');
  }

  get #isAlone(): boolean {
    return this.#replicas.state === 'silent' && this.#sentinels.state === 'silent';
  }

  get #hasRejoined(): boolean {
    const hasReplica = this.#replicas.heardSeconds >= rejoinSeconds.replica;
    return hasReplica || this.#sentinels.heardSeconds >= rejoinSeconds.sentinel;
  }

  /** Forgets the silent peers, because this server has been told which role it has. */
  reset(): void {
    this.isIsolated = false;
    this.#replicas = new Peers();
    this.#sentinels = new Peers();
  }
}

/** The connections of one kind of peer. */
class Peers {
  /** Whether any is heard. If not, whether the last one fell silent or was closed; see (1). */
  state: 'none' | 'heard' | 'silent' = 'none';
  /** In how many checks a peer has sent something, since the state last became `heard`. */
  heardSeconds = 0;
  #connections = new Map<Session, { readonly bytesRead: number; readonly quietSeconds: number }>();

  check(sessions: readonly Session[]): void {
    const former = this.#connections;
    this.#connections = new Map(
      sessions.map((session) => {
        const { bytesRead } = session;
        const last = former.get(session);
        // A connection counts once it has sent something after we first saw it.
        if (last === undefined) return [session, { bytesRead, quietSeconds: Infinity }];
        const quietSeconds = last.bytesRead === bytesRead ? last.quietSeconds + 1 : 0;
        return [session, { bytesRead, quietSeconds }];
      }),
    );
    const quiet = Math.min(...[...this.#connections.values()].map((each) => each.quietSeconds));
    if (quiet < silentSeconds) this.state = 'heard';
    else if (this.state === 'heard') this.state = quiet === silentSeconds ? 'silent' : 'none';
    if (this.state !== 'heard') this.heardSeconds = 0;
    else if (quiet === 0) this.heardSeconds++;
  }
}
