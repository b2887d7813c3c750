/**
 * Failure detection. A node that does not answer our pings is suspected (PFAIL). When a majority of
 * the primaries agrees, we mark the node as failed (FAIL) and broadcast a FAIL message.
 *
 * (1) Only primaries' failure reports are recorded, and they expire after two node timeouts.
 *     Reports from primaries without slots do not count towards the quorum.
 * (2) A failed primary that still has slots keeps the FAIL flag for at least two node timeouts
 *     after the flag was set, even if it is reachable again. An election may be in progress.
 */
import type { Cluster } from './cluster.ts';
import { type ClusterNode, nodeFlags } from './node.ts';

const reportTimeouts = 2;
const undoTimeouts = 2;
/** When a zone fails, an entry for every report about every node would fill the journal. */
const notedReportsMax = 5;

export class Failures {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Removes expired failure reports for the node and returns how many remain. */
  reportsOf({ reports }: ClusterNode): number {
    const { nowMs, settings } = this.#cluster;
    for (const [reporter, atMs] of reports) {
      if (nowMs - atMs > settings.nodeTimeoutMs * reportTimeouts) reports.delete(reporter);
    }
    return reports.size;
  }

  /** Marks a node as PFAIL after its ping has timed out. */
  suspect(node: ClusterNode): void {
    const cluster = this.#cluster;
    if (node.isPfailOrFail) return;
    node.set(nodeFlags.suspected, true);
    cluster.recomputeState();
    cluster.note('suspected', node);
    cluster.log('debug', `*** NODE ${node.id} possibly failing`);
    this.judge(node);
  }

  /** Records that `by` reports `node` as failing. If `fails` is false, removes that report. */
  reported(node: ClusterNode, by: ClusterNode, fails: boolean): void {
    const cluster = this.#cluster;
    const { myself, nowMs } = cluster;
    if (!by.isPrimary || node === myself || node === by) return;
    if (fails) {
      if (!node.reports.has(by)) {
        cluster.log('verbose', `Node ${by.shown} reported node ${node.shown} as not reachable.`);
        if (node.reports.size < notedReportsMax) cluster.note('reported', node, `by=${by.id}`);
      }
      node.reports.set(by, nowMs);
      this.judge(node);
    } else if (node.reports.size > 0 && node.reports.delete(by)) {
      cluster.log('verbose', `Node ${by.shown} reported node ${node.shown} is back online.`);
    }
  }

  /** Marks a suspected node as failed when the majority agrees. */
  judge(node: ClusterNode): void {
    const cluster = this.#cluster;
    if (!node.is(nodeFlags.suspected) || node.hasFailed) return;
    // This runs for every report in every packet, and a large cluster has hundreds for each node.
    if (node.reports.size + 1 < cluster.health.quorum) return;
    this.reportsOf(node);
    const votes = [cluster.myself, ...node.reports.keys()].filter(({ isVoter }) => isVoter).length;
    if (votes < cluster.health.quorum) return;
    // The current packet may have introduced primaries that `health.quorum` does not count yet.
    const voters = cluster.members.all.filter(({ isVoter }) => isVoter).length;
    if (votes <= voters / 2) return;
    cluster.log('notice', `Marking node ${node.shown} as failing (quorum reached).`);
    this.failed(node, `votes=${votes}`);
    cluster.broadcast({ is: 'fail', id: node.id });
  }

  failed(node: ClusterNode, detail: string): void {
    const cluster = this.#cluster;
    node.set(nodeFlags.suspected, false);
    node.set(nodeFlags.failed, true);
    node.failedMs = cluster.nowMs;
    cluster.note('failed', node, detail);
    cluster.changed();
    cluster.wantsFailover();
  }

  /** Called when the node has answered a ping. */
  answered(node: ClusterNode): void {
    const cluster = this.#cluster;
    if (node.is(nodeFlags.suspected)) {
      node.set(nodeFlags.suspected, false);
      cluster.recomputeState();
      cluster.note('reachable', node);
    } else if (node.hasFailed) {
      this.#forgive(node);
    }
  }

  #forgive(node: ClusterNode): void {
    const cluster = this.#cluster;
    const { nowMs, settings } = cluster;
    const isRecent = nowMs - node.failedMs <= settings.nodeTimeoutMs * undoTimeouts;
    if (node.isVoter && isRecent) return;
    const reason = node.isVoter
      ? ' is reachable again and nobody is serving its slots after some time.'
      : `${node.isReplica ? 'replica' : 'master without slots'} is reachable again.`;
    cluster.log('notice', `Clear FAIL state for node ${node.shown}:${reason}`);
    node.set(nodeFlags.failed, false);
    cluster.note('recovered', node);
    cluster.changed();
  }
}
