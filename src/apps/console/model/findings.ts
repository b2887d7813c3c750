/**
 * Computes findings: the problems that an operator should look at, most severe first. Each finding
 * quotes the relevant metric and links to the console view that has the details.
 */

import type { Info } from '../../../common/replies/info.ts';
import { bytes, count, counted, micros } from '../../../common/replies/units.ts';
import { backupFindings } from '../../../tools/doctor/rules/backup-findings.ts';
import {
  connectionsOf,
  type Finding,
  healthFindings,
  refusalFindings,
} from '../../../tools/doctor/rules/health-findings.ts';
import { shardBackupFindings } from './cluster-summary.ts';
import type { History } from './history.ts';
import type { SlowCommand } from './slow-log.ts';
import type { Topology } from './topology.ts';
import { reportedFindings, slotFindings, topologyFindings } from './topology-findings.ts';

export interface Observed {
  readonly info: Info;
  readonly history: History;
  /** The slow commands of the last 5 minutes. */
  readonly slow: readonly SlowCommand[];
  /** True if there may have been more of them than were read. */
  readonly isSlowCut?: boolean;
  readonly topology?: Topology | undefined;
}

/** A finding is reported when usage exceeds this fraction of its limit. */
const nearly = 0.9;
const slowMicros = 10_000;
const rowsOfInterest = 30;

export function findingsOf(observed: Observed): Finding[] {
  const { topology } = observed;
  const here = hasOtherNodes(observed) ? 'On this node: ' : '';
  const found = [
    refusalFindings(observed.info),
    healthFindings(observed.info),
    backupFindings(observed.info),
    topology?.kind === 'cluster' ? shardBackupFindings(topology) : [],
    topology === undefined
      ? []
      : [...slotFindings(topology), ...topologyFindings(topology), ...reportedFindings(topology)],
    located([...limits(observed), ...cpu(observed)], here),
    located(slowCommands(observed), isRaft(observed.info) ? 'On the leader: ' : here),
  ].flat();
  return found.sort((a, b) => Number(b.level === 'bad') - Number(a.level === 'bad'));
}

/** If true, the findings on memory, clients and speed do not cover the whole deployment. */
export function hasOtherNodes({ info, topology }: Pick<Observed, 'info' | 'topology'>): boolean {
  return isRaft(info) || info.text('cluster_enabled') === '1' || (topology?.nodes.length ?? 0) > 1;
}

/** Every member of a Raft group shows the slow log of its leader. */
export function isRaft(info: Info): boolean {
  return info.text('raft_enabled') === '1';
}

function located(findings: readonly Finding[], where: string): Finding[] {
  return findings.map((finding) => ({ ...finding, text: where + finding.text }));
}

function limits({ history, info }: Observed): Finding[] {
  const found: Finding[] = [];
  const used = info.number('used_memory') - (info.number('mem_not_counted_for_evict') || 0);
  const limit = info.number('maxmemory');
  const evicted = history.recent('evicted', rowsOfInterest);
  if (limit > 0 && used > limit * nearly) {
    const share = Math.round((used / limit) * 100);
    const rejects =
      info.text('maxmemory_policy') === 'noeviction' && !(info.number('cache_keys') > 0);
    const then = rejects ? 'writes are rejected' : 'keys are evicted';
    found.push({
      level: rejects ? 'bad' : 'warn',
      text: `Memory usage is ${share}% of maxmemory (${bytes(limit)}). At the limit, ${then}.`,
      view: 'keys?tab=large',
    });
  }
  if (evicted > 0) {
    found.push({ level: 'warn', text: `Keys are being evicted: ${count(evicted)} per second.` });
  }
  const clients = connectionsOf(info);
  const clientsMax = info.number('maxclients');
  if (clients > clientsMax * nearly && clients < clientsMax) {
    const text = `${count(clients)} clients are connected; maxclients is ${count(clientsMax)}.`;
    found.push({ level: 'bad', text, view: 'commands?tab=clients' });
  }
  return found;
}

function cpu({ history }: Observed): Finding[] {
  const share = history.recent('cpu', rowsOfInterest);
  if (!(share > nearly)) return [];
  const text = `The main thread is at ${Math.round(share * 100)}% CPU.`;
  return [{ level: 'warn', text, view: 'commands?tab=slow' }];
}

function slowCommands({ isSlowCut, slow }: Observed): Finding[] {
  const found: Finding[] = [];
  const slowest = [...slow].sort((a, b) => b.micros - a.micros)[0];
  if (slowest !== undefined && slowest.micros >= slowMicros) {
    const often = `${isSlowCut ? 'At least ' : ''}${counted(slow.length, 'slow command')}`;
    const name = slowest.words[0].toUpperCase();
    const worst = `${name} blocked the server for ${micros(slowest.micros)}`;
    found.push({
      level: slowest.micros >= 10 * slowMicros ? 'bad' : 'warn',
      text: `${often} in the last 5 minutes. ${worst}.`,
      view: 'commands?tab=slow',
    });
  }
  return found;
}
