/**
 * Checks that waiting clients still exist before a member that was partitioned forwards them again.
 *
 * A client or load balancer that gives up during a network partition resets its connection, but the
 * reset is lost too. The member would later run the abandoned request: BRPOP would take a job that
 * no client receives, and SET would overwrite what its client has since written elsewhere.
 *
 * RESP has no message that a server may send unasked, so the check uses TCP keepalive. Linux sends
 * a probe at once if the keepalive time is lowered below a connection's idle time, and a host that
 * has dropped the connection answers with another reset. No guarantee depends on this check.
 */
import type { LocalMember } from '../local-member.ts';
import type { ClientRoute } from './route.ts';

const probeSeconds = 1;
/** How long the resets have to arrive. */
const waitHeartbeats = 2;

export class ClientProbe {
  #probed: ClientRoute[] = [];
  #probedMs = 0;
  /** When this member last knew a leader. */
  #ledMs = 0;

  get isRunning(): boolean {
    return this.#probed.length > 0;
  }

  /** Follows the consensus state. */
  update({ consensus, host }: LocalMember, routes: ReadonlyMap<number, ClientRoute>): void {
    const { nowMs } = consensus;
    if (this.isRunning && nowMs - this.#probedMs >= waitHeartbeats * consensus.heartbeatMs) {
      const seconds = host.config.integer('tcp-keepalive');
      for (const route of this.#probed.splice(0)) route.setKeepAlive(seconds);
    }
    if (consensus.leader === undefined) return;
    // An ordinary election is shorter, so a failover is not delayed.
    if (nowMs - this.#ledMs > consensus.electionTimeoutMs) {
      this.#probed = [...routes.values()].filter((route) => route.isWaiting);
      this.#probedMs = nowMs;
      for (const route of this.#probed) route.setKeepAlive(probeSeconds);
    }
    this.#ledMs = nowMs;
  }
}
