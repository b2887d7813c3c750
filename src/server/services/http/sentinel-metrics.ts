/** The metrics that redis_exporter derives from SENTINEL MASTERS and related commands. */
import { checkQuorum } from '../../../topologies/sentinel/quorum-check.ts';
import type { State } from '../../../topologies/sentinel/state.ts';
import type { Primary } from '../../../topologies/sentinel/watched.ts';
import type { Exposition, Labels } from './exposition.ts';

export function addSentinelMetrics(out: Exposition, state: State): void {
  for (const primary of state.primaries.values()) addPrimary(out, state, primary);
}

function addPrimary(out: Exposition, state: State, primary: Primary): void {
  const { address, isDown, isObjectivelyDown, name, peers, replicas } = primary;
  const own = { master_name: name, master_address: `${state.shown(address)}:${address.port}` };
  const add = (metric: string, value: number, labels: Labels = own): void =>
    out.add(`redis_sentinel_master_${metric}`, 'gauge', value, labels);
  const reachable = (all: Iterable<{ readonly isDown: boolean }>): number =>
    [...all].filter((one) => !one.isDown).length;
  const status = isObjectivelyDown ? 'odown' : isDown ? 'sdown' : 'ok';
  const { isMet, message } = checkQuorum(primary);
  add('status', Number(status === 'ok'), { ...own, master_status: status });
  add('slaves', replicas.size);
  add('ok_slaves', reachable(replicas.values()));
  add('sentinels', peers.size + 1);
  add('ok_sentinels', reachable(peers.values()) + 1);
  add('ckquorum_status', Number(isMet), { master_name: name, message });
  add('config_epoch', primary.configEpoch);
  add('last_ok_ping_reply_seconds', (state.nowMs - primary.contact.availableMs) / 1000);
  add('setting_ckquorum', primary.quorum);
  add('setting_down_after_milliseconds', primary.downAfterMs);
  add('setting_failover_timeout', primary.failoverTimeoutMs);
  add('setting_parallel_syncs', primary.parallelSyncs);
}
