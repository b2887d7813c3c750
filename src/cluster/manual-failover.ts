/**
 * A failover that an operator asks for (CLUSTER FAILOVER), so that nothing is lost:
 *
 *   replica ── mfstart ──▶ primary: writers wait, its packets are marked, its offset stands still
 *           ◀── offset ──
 *   applied all of it ──▶ election without delay, with votes though the primary lives
 *
 * FORCE leaves out the primary, TAKEOVER the votes too.
 *
 * (1) It ends after `manualFailoverMs` on both sides, and writers go on.
 * (2) An offset of 0 is one like any other.
 * (3) The first marked packet may be the last of an earlier pause, after which the primary has
 *     written again. So the greatest offset counts, also when votes have been asked for.
 */
import type { Cluster } from './cluster.ts';
import type { ClusterNode, Link } from './node.ts';

/** Writers of a primary wait so many timeouts at most, if nobody tells them to go on. */
const pauseTimeouts = 2;

export type FailoverForm = 'plain' | 'force' | 'takeover';

export class ManualFailover {
  readonly #cluster: Cluster;
  #untilMs = 0;
  #mayStart = false;
  #isForced = false;
  /** Of a primary: who takes over. */
  #successor: ClusterNode | undefined;
  /** Of a replica: where the primary has stopped. */
  #primaryOffset: number | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  get isRunning(): boolean {
    return this.#untilMs !== 0;
  }

  /** Whether the replica may ask for votes. */
  get mayStart(): boolean {
    return this.isRunning && this.#mayStart;
  }

  /** Whether it hangs on data that are still on their way. */
  get awaitsData(): boolean {
    return this.isRunning && !this.#mayStart && this.#primaryOffset !== undefined;
  }

  /** Whom a primary has to keep informed. */
  get successor(): ClusterNode | undefined {
    return this.#successor;
  }

  reset(): void {
    if (this.#successor !== undefined) this.#cluster.effect({ do: 'unpause' });
    this.#untilMs = 0;
    this.#mayStart = false;
    this.#isForced = false;
    this.#successor = undefined;
    this.#primaryOffset = undefined;
  }

  /** Begins it at the replica. */
  begin(form: FailoverForm): void {
    const cluster = this.#cluster;
    const { myself, nowMs } = cluster;
    this.reset();
    cluster.election.reset();
    this.#untilMs = nowMs + cluster.settings.manualFailoverMs;
    cluster.note('manual-failover', myself, `form=${form}`);
    if (form === 'takeover') {
      cluster.log('notice', 'Taking over the master (user request).');
      cluster.bumpEpoch();
      cluster.roles.replacePrimary();
    } else if (form === 'force') {
      cluster.log('notice', 'Forced failover user request accepted.');
      this.#isForced = true;
      this.#start();
    } else {
      cluster.log('notice', 'Manual failover user request accepted.');
      cluster.send(myself.primary?.link, { is: 'mfstart' });
    }
  }

  #start(): void {
    this.#mayStart = true;
    this.#cluster.wantsFailover();
  }

  /** One of our replicas wants to take over. */
  requested(by: ClusterNode, link: Link): void {
    const cluster = this.#cluster;
    this.reset();
    this.#untilMs = cluster.nowMs + cluster.settings.manualFailoverMs;
    this.#successor = by;
    cluster.effect({ do: 'pause', forMs: cluster.settings.manualFailoverMs * pauseTimeouts });
    cluster.log('notice', `Manual failover requested by replica ${by.shown}.`);
    cluster.note('manual-failover', by, `offset=${cluster.holdings.offset}`);
    cluster.gossip.greet(link, 'ping');
  }

  /** Our primary's clients wait, and it stands at this offset. */
  primaryPaused(offset: number): void {
    if (!this.isRunning || this.#isForced || offset <= (this.#primaryOffset ?? -1)) return;
    this.#primaryOffset = offset;
    this.#mayStart = false;
    const cluster = this.#cluster;
    const words = 'Received replication offset for paused master manual failover';
    cluster.log('notice', `${words}: ${offset}`);
    cluster.wantsFailover();
  }

  /** Ends it when its time is over, or goes on when we have all data. */
  look(): void {
    const cluster = this.#cluster;
    if (!this.isRunning) return;
    if (cluster.nowMs > this.#untilMs) {
      cluster.log('warning', 'Manual failover timed out.');
      this.reset();
      return;
    }
    if (!this.awaitsData || cluster.holdings.offset !== this.#primaryOffset) return;
    const words = 'All master replication stream processed, manual failover can start.';
    cluster.log('notice', words);
    this.#start();
  }
}
