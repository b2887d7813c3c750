/** The Sentinel section of INFO: the Sentinel's state and its monitored primaries. */

import type { InfoField, InfoSection } from '../../database/engine/info/info.ts';
import { checkQuorum } from '../../topologies/sentinel/quorum-check.ts';
import type { SentinelNode } from './node.ts';

export function sentinelSection(node: SentinelNode): InfoSection {
  const { state } = node.sentinel;
  return {
    names: ['sentinel'],
    title: 'Sentinel',
    shown: 'default',
    fields: () => {
      const { failures, isTilted, nowMs, primaries, scripts, tiltedMs } = state;
      const simulated = (failures.afterElection ? 1 : 0) + (failures.afterPromotion ? 2 : 0);
      const fields: InfoField[] = [
        ['sentinel_masters', primaries.size],
        ['sentinel_tilt', isTilted ? 1 : 0],
        ['sentinel_tilt_since_seconds', isTilted ? Math.floor((nowMs - tiltedMs) / 1000) : -1],
        ['sentinel_total_tilt', state.tilts],
        ['sentinel_running_scripts', scripts.runningCount],
        ['sentinel_scripts_queue_length', scripts.jobs.length],
        ['sentinel_simulate_failure_flags', simulated],
      ];
      if (node.hasSaveFailed) fields.push(['sentinel_last_save_status', 'err']);
      const stuck = [...primaries.values()].filter((one) => !checkQuorum(one).isMet).length;
      if (stuck > 0) fields.push(['sentinel_masters_without_quorum', stuck]);
      for (const [i, primary] of [...primaries.values()].entries()) {
        const { address, isDown, isObjectivelyDown, name, peers, replicas } = primary;
        const status = isObjectivelyDown ? 'odown' : isDown ? 'sdown' : 'ok';
        fields.push([
          `master${i}`,
          `name=${name},status=${status},address=${state.shown(address)}:${address.port},` +
            `slaves=${replicas.size},sentinels=${peers.size + 1}`,
        ]);
      }
      return fields;
    },
  };
}
