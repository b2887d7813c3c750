/**
 * The replica's side of a rollback: collects the facts for the rule in `rollback.ts`, and
 * reports its verdict. The guard outlives the link, because a failover changes the primary but not
 * the deployment.
 */
import { noId } from '../history.ts';
import type { ReplicationHost } from '../host.ts';
import { type Lineage, lineageOf, type PrimaryReport } from '../lineage.ts';
import { parseDataPosition } from '../position/data-position.ts';
import { countSentinels, hasSentinelQuorum } from '../replica/sentinel-quorum.ts';
import {
  failoverWindowSeconds,
  judgeRestart,
  type ReplicaData,
  type RollbackCase,
  type RollbackState,
  shortfallOf,
  type Verdict,
} from './rollback.ts';

const secondUs = 1_000_000;
/** Sentinels that stay away for this long while replication works have been retired. */
const retiredSeconds = 600;
/** A Sentinel that sends REPLICAOF also disconnects all Sentinels. They return within this time. */
const resubscribeSeconds = 5;

const explanations: Readonly<Record<Verdict['response'], string>> = {
  failover:
    'This replica keeps its data while it waits for a failover. If none follows, promote it, or ' +
    'set replica-on-rollback to follow to accept the loss.',
  refused:
    'This replica keeps its data and does not sync. Promote the most advanced replica, or set ' +
    'replica-on-rollback to follow to accept the loss.',
  follow:
    'This replica is replacing its data to match. To prevent that in future, set ' +
    'replica-on-rollback to refuse.',
};

/** The latest verdict, and when it was reached. `sinceUs` is when its finding was first made. */
type Ruling = Verdict & { readonly atUs: number; readonly sinceUs: number };

export class RollbackGuard {
  /** True if the primary's writes were semi-synchronous. A restart can lose that setting too. */
  confirmsWrites = false;
  /** True if an operator or a failover, here or further up a chain, chose this server's data. */
  isRepointed = false;
  /**
   * True if the data was loaded without its replication position, and has not been synced since.
   */
  hasLostPosition = false;
  readonly #server: ReplicationHost;
  #claim: RollbackCase['claim'] = 'none';
  #ruling: Ruling | undefined;
  #linkedUs = Number.NEGATIVE_INFINITY;
  #monitoredUs = 0;
  /** When this replica last asked its primary to stop taking writes. */
  #askedUs = Number.NEGATIVE_INFINITY;
  #reconfiguredUs = Number.NEGATIVE_INFINITY;

  constructor(server: ReplicationHost) {
    this.#server = server;
  }

  /** Undefined unless the replica declines to sync. */
  get state(): RollbackState | undefined {
    if (this.#ruling === undefined || this.#ruling.response === 'follow') return undefined;
    const { atUs, response } = this.#ruling;
    // A primary that has been out of reach for so long may have new writes.
    return this.#secondsSince(atUs) < failoverWindowSeconds ? response : 'refused';
  }

  /** True if the replica waits for a failover that can happen, and has told its primary so. */
  get isAsking(): boolean {
    return this.state === 'failover' && this.#askedUs === this.#ruling?.atUs;
  }

  /** Called at start-up. */
  loaded(): void {
    const { config, loading, replication } = this.#server;
    const persists = config.bool('appendonly') || config.savePoints().length > 0;
    if (replication.savedPosition.source !== undefined)
      this.#claim = persists ? 'persisted' : 'leftover';
    else if (config.bool('appendonly') && loading.position !== '') this.#claim = 'unplaced';
    this.hasLostPosition = this.#claim === 'unplaced';
    this.#monitoredUs = this.#nowUs;
  }

  /** Called regularly while this server is in sync with its primary, or with a replica. */
  inSync(): void {
    const { isReplica, ownFiles } = this.#server.replication;
    this.#claim = 'live';
    this.hasLostPosition = false;
    this.#ruling = undefined;
    if (isReplica) this.#linkedUs = this.#nowUs;
    const sentinels = countSentinels(this.#server.engine);
    const known = ownFiles.run.record.sentinels;
    const isCurrent = sentinels >= known || this.#secondsSince(this.#monitoredUs) > retiredSeconds;
    if (isCurrent) this.#monitoredUs = this.#nowUs;
    ownFiles.inSync(isCurrent ? sentinels : known);
  }

  /** Called when a failover or an operator has given this server another primary. */
  primaryChanged(cause: 'operator' | 'failover'): void {
    this.#ruling = undefined;
    this.#linkedUs = Number.NEGATIVE_INFINITY;
    // REPLICAOF on a server that has just restarted only repeats its configuration.
    this.isRepointed ||= cause === 'failover' || this.#claim === 'live';
    if (cause === 'failover') {
      if (countSentinels(this.#server.engine) > 0) this.#reconfiguredUs = this.#nowUs;
      return;
    }
    this.confirmsWrites = false;
    this.disarm();
  }

  /** Called when our data is dropped. */
  disarm(): void {
    this.#ruling = undefined;
    this.#claim = 'none';
  }

  /** Decides whether to sync with the primary at `address`. Returns what to tell it instead. */
  judge(report: PrimaryReport, address: string): RollbackState | undefined {
    const facts = this.#caseOf(report);
    const verdict = judgeRestart(facts);
    // Its data proves nothing before it has synced, but it might finish before our PSYNC arrives.
    if (report.isLinkDown === true && verdict.finding !== 'none') {
      return verdict.response === 'follow' ? undefined : 'refused';
    }
    if (facts.claim === 'live' && this.shortfallOf(report.lineage) !== undefined) {
      this.isRepointed = verdict.finding === 'none';
    }
    const last = this.#ruling;
    const atUs = this.#nowUs;
    const isSame = last?.finding === verdict.finding;
    this.#ruling = { ...verdict, atUs, sinceUs: isSame ? last.sinceUs : atUs };
    if (isAlarm(verdict) && !isAlarm(last)) this.#server.replication.primaryRollbacks++;
    if (verdict.finding !== 'none' && !(isSame && last.response === verdict.response)) {
      const line = `${describe(verdict, report, address)} ${explanations[verdict.response]}`;
      this.#server.log.write('warning', line);
    }
    if (this.state === undefined) return undefined;
    // While it cannot be promoted, a replica may wait, but does not stop the primary's writes.
    if (this.state === 'refused' || facts.failover !== 'possible') return 'refused';
    this.#askedUs = atUs;
    return 'failover';
  }

  /** Returns undefined if replacing our data with that of `theirs` loses nothing. */
  shortfallOf(theirs: Lineage): 'older' | 'unrelated' | undefined {
    return shortfallOf(this.#data, theirs);
  }

  #caseOf(primary: PrimaryReport): RollbackCase {
    const { config, replication } = this.#server;
    const last = this.#ruling;
    const isConfigured = primary.isSemiSync === true || config.integer('repl-sync-replicas') > 0;
    return {
      policy: config.enumeration('replica-on-rollback'),
      primary,
      data: { ...this.#data, ...(this.#claim === 'unplaced' && this.#loaded) },
      claim: this.#claim,
      failover: this.#failover,
      isBarred: this.#isBarred,
      isCluster: this.#server.cluster !== undefined,
      isSemiSync: (this.confirmsWrites || isConfigured) && !replication.withholdsAcks,
      linkDownSeconds: this.#secondsSince(this.#linkedUs),
      askedSeconds: this.#secondsSince(this.#askedUs),
      earlier:
        last?.finding === 'rollback'
          ? {
              seconds: this.#secondsSince(last.sinceUs),
              awaitsFailover: this.state === 'failover',
              isRefused: last.response === 'refused',
            }
          : undefined,
    };
  }

  get #data(): ReplicaData {
    const { divergence, history, isEmpty, ledger } = this.#server.replication;
    return {
      lineage: { ...lineageOf(history), ancestors: [...ledger.names()] },
      ancestors: divergence.ancestors.entries,
      lastWrite: history.lastWrite,
      isEmpty,
    };
  }

  /** Where the AOF's annotations place the data. That is too vague for a partial resync. */
  get #loaded(): Pick<ReplicaData, 'lastWrite' | 'lineage'> | undefined {
    const position = parseDataPosition(this.#server.loading.position);
    if (position === undefined || this.#server.cluster !== undefined) return undefined;
    const { id, lastWrite, offset } = position;
    return { lastWrite, lineage: { id, offset, secondId: noId, secondOffset: -1 } };
  }

  get #failover(): RollbackCase['failover'] {
    const { cluster, engine, replication } = this.#server;
    const { sentinels } = replication.ownFiles.run.record;
    const hasQuorum =
      hasSentinelQuorum(engine, sentinels) ||
      this.#secondsSince(this.#reconfiguredUs) < resubscribeSeconds;
    if (cluster?.canFailOver ?? hasQuorum) return this.#isBarred ? 'expected' : 'possible';
    return sentinels + countSentinels(engine) > 0 ? 'expected' : 'impossible';
  }

  get #isBarred(): boolean {
    const { cluster, config } = this.#server;
    if (cluster !== undefined) return config.bool('cluster-replica-no-failover');
    return config.integer('replica-priority') === 0;
  }

  #secondsSince(us: number): number {
    return (this.#nowUs - us) / secondUs;
  }

  get #nowUs(): number {
    return this.#server.engine.monotonicUs();
  }
}

function isAlarm(verdict: Verdict | undefined): boolean {
  return verdict?.finding === 'rollback' || verdict?.response === 'refused';
}

function describe(verdict: Verdict, { startup }: PrimaryReport, address: string): string {
  if (verdict.finding === 'doubt') {
    const title = isAlarm(verdict) ? 'Primary rolled back' : 'Primary restarted';
    return `${title}: ${address} has other data, and may lack writes that this replica has.`;
  }
  const how = startup?.source === 'none' ? 'without data' : 'with older data';
  const loss = 'lacks writes that this replica has';
  return `Primary rolled back: ${address} has restarted ${how}, and ${loss}.`;
}
