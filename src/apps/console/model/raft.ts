/** Findings and plans for a Raft group. */
import { unicodeText } from '../../../common/base/byte-text.ts';
import type { Info } from '../../../common/replies/info.ts';
import { bytes, counted } from '../../../common/replies/units.ts';
import type { Finding } from '../../../tools/doctor/rules/health-findings.ts';
import type { Plan, Topology, TopologyNode } from './topology.ts';

/** Describes this member for the Overview. Returns undefined outside Raft mode. */
export function memberFacts(info: Info): Record<'role' | 'log' | 'forwarding', string> | undefined {
  if (info.text('raft_enabled') !== '1') return undefined;
  const role = info.text('raft_role');
  const leader = info.text('raft_leader');
  const members = counted(info.number('raft_members'), 'member');
  const snapshot = bytes(info.number('raft_snapshot_bytes'));
  const log = `${bytes(info.number('raft_log_bytes'))}, snapshot ${snapshot}`;
  if (role === 'leader') {
    const clients = counted(info.number('raft_forwarded_clients'), 'client');
    return { role: `Raft leader, ${members}`, log, forwarding: `${clients} of other members` };
  }
  const commands = counted(info.number('raft_forwarded_commands'), 'command');
  return {
    role: `Raft ${role}${leader === '' ? ' without a leader' : ` of ${leader}`}, ${members}`,
    log,
    forwarding: `${commands} sent to the leader, whose charts count them`,
  };
}

/** Returns the problems of the group, apart from members that are down. */
export function groupFindings({ group, nodes }: Topology): Finding[] {
  const view = 'topology';
  if (typeof group?.problem === 'string') {
    return [{ level: 'bad', text: `Commands cannot run: ${unicodeText(group.problem)}.`, view }];
  }
  const found = nodes
    .filter(({ state }) => state === 'loading')
    .map(({ address }): Finding => ({ level: 'warn', text: `${address} is not in sync.`, view }));
  const isAtRisk = nodes.some(({ member }) => typeof member?.stopRisk === 'string');
  if (isAtRisk) found.push({ level: 'warn', text: 'One more failure would stop the group.', view });
  return found;
}

export function transferPlan({ address, id, state }: TopologyNode): Plan {
  return {
    happens: [
      `Commands pause until ${address} has the whole log.`,
      `${address} becomes the leader.`,
      'Clients keep their connections, and the paused commands run on the new leader.',
    ],
    warnings: state === 'online' ? [] : [`${address} is not in sync, so the transfer may fail.`],
    steps: [{ address: '', command: ['RAFT', 'TRANSFER', id] }],
  };
}

export function additionPlan(address: string): Plan {
  return {
    happens: [
      `${address} joins as a learner. It must be running in Raft mode, with an empty directory.`,
      'It receives the data set, and votes once it has caught up.',
    ],
    warnings: [],
    steps: [{ address: '', command: ['RAFT', 'ADD', address] }],
  };
}
