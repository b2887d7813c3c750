/** The rules about the present state of nodes and machines, including the Overview's findings. */

import { diskFailures } from '../../../common/base/promotion.ts';
import { bytes, span } from '../../../common/replies/units.ts';
import { fittingMebibytes, requiredBytes } from '../../../storage/memory/sizing-rule.ts';
import { backupFindings } from './backup-findings.ts';
import { type Finding, healthFindings } from './health-findings.ts';
import {
  addressOf,
  type Fields,
  helloChannel,
  isFlaggedDown,
  isRaftMember,
  isUnacknowledged,
  lagSecondsMax,
  machineOf,
  membersIn,
  type Node,
  replicaRows,
  upstreamOf,
  watchedRows,
} from './node.ts';
import type { Risk, Rule } from './report.ts';
import { storageOf } from './restart-rules.ts';
import type { Survey } from './survey.ts';

const certificateWarningMs = 30 * 86_400_000;
/** Short-lived certificates are usually renewed when a third of their lifetime is left. */
const certificateWarningShare = 1 / 4;

export function nodeRisks(survey: Survey): Risk[] {
  const addresses = [...announcementRisks(survey), ...partitionRisks(survey)];
  const explained = new Set(addresses.flatMap(({ nodes }) => nodes));
  const own = survey.nodes.flatMap((node) => {
    const { address, error, info, state } = node;
    const adopt = (rule: Rule, findings: readonly Finding[], fix: string): Risk[] =>
      findings.map(({ level, text }) => ({ rule, level, nodes: [address], text, fix }));
    if (state === 'silent' && !explained.has(address)) {
      const fix =
        'Start it, or remove it from the deployment. If it is running, check the network ' +
        `and the address that it announces. (${error})`;
      return adopt('health', [{ level: 'warn', text: `Node ${address} is not responding.` }], fix);
    }
    return [
      ...adopt(
        'health',
        [...healthFindings(info), ...clusterFindings(node)],
        'If this persists, read the log of that node.',
      ),
      ...adopt(
        'backups',
        backupFindings(info),
        'Check the destination in backup-to, and then run BGBACKUP.',
      ),
      ...sizingRisks(node),
      ...certificateRisks(node),
    ];
  });
  return [
    ...own,
    ...lagRisks(survey),
    ...addresses,
    ...membershipRisks(survey),
    ...slotRisks(survey),
    ...roleRisks(survey),
    ...saveMemoryRisks(survey.nodes),
  ];
}

/** The doctor adds the fields of CLUSTER INFO to a node's `info`. */
function clusterFindings({ info }: Node): Finding[] {
  if (info.text('cluster_state') !== 'fail') return [];
  return [{ level: 'bad', text: 'The cluster is down: some slots are not served by any node.' }];
}

function lagRisks({ at, nodes }: Survey): Risk[] {
  const unacknowledged = nodes
    .flatMap(replicaRows)
    .filter(isUnacknowledged)
    .map((row) => at.get(addressOf(row)));
  const text =
    `It is more than ${lagSecondsMax} seconds behind its primary. ` +
    'A failover to it could lose the writes of that time.';
  const fix = 'Check its load, and the network to its primary.';
  return nodes
    .filter((node) => node.isBehind || (node.state === 'read' && unacknowledged.includes(node)))
    .map(({ address }) => ({ rule: 'health', level: 'bad', nodes: [address], text, fix }));
}

/** A cluster node votes only for a replica that it knows as one. */
function membershipRisks({ at, nodes }: Survey): Risk[] {
  const members = nodes.filter((node) => node.cluster !== undefined && !isRaftMember(node));
  const views = members.map(
    ({ cluster = [] }) => new Map(cluster.map((one) => [at.get(one.address), one.primary ?? ''])),
  );
  const text = 'Some nodes of the cluster do not know it, or disagree about its role.';
  const fix = 'If this persists, check the address that it announces, and run CLUSTER MEET.';
  const roleIn = (view: (typeof views)[number], node: Node) =>
    view.has(node) && at.get(view.get(node) ?? '');
  return members
    .filter((node) => views.some((view) => roleIn(view, node) !== roleIn(views[0], node)))
    .map(({ address }) => ({ rule: 'health', level: 'bad', nodes: [address], text, fix }));
}

/** Finds dead shards. With Raft, or without full coverage, `cluster_state` stays `ok`. */
function slotRisks({ at, nodes }: Survey): Risk[] {
  const text = 'Its shard is down: no other node has taken over its slots.';
  const fix = "Start the shard's nodes. If their data is lost, restore the shard from a backup.";
  return nodes
    .filter(({ info }) => info.number('cluster_slots_fail') > 0)
    .flatMap(({ cluster = [] }) => cluster.filter((one) => one.slots && one.isUnreachable))
    .filter(({ address }) => at.get(address)?.state === 'silent')
    .map(({ address }) => ({ rule: 'health', level: 'bad', nodes: [address], text, fix }));
}

/** Finds connected replicas that are not at the address which they announce. */
function announcementRisks({ at, nodes }: Survey): Risk[] {
  const primaries = nodes.filter((node) => !isRaftMember(node) && node.cluster === undefined);
  return primaries.flatMap((primary) => {
    // A replica that has died stays in the list until `repl-timeout`, but its lag grows.
    const rows = replicaRows(primary).filter(
      (row) => row.get('state') === 'online' && Number(row.get('lag')) <= 1,
    );
    return rows.map(addressOf).flatMap((address, i, all): Risk[] => {
      const node = at.get(address);
      if (node === undefined || node.state === 'refused' || isRaftMember(node)) return [];
      if (node !== primary && upstreamOf(node) !== undefined && all.indexOf(address) === i)
        return [];
      const found =
        node.state === 'silent'
          ? `which does not respond (${node.error})`
          : 'which belongs to another server';
      const text =
        `A replica of ${primary.address} announces this address, ` +
        `${found}. A failover to it would fail.`;
      const fix =
        'Set replica-announce-ip and replica-announce-port to an address that clients and all nodes can reach.';
      return [{ rule: 'address', level: 'bad', nodes: [address], text, fix }];
    });
  });
}

/** Finds running nodes that other nodes consider down. */
function partitionRisks({ at, nodes }: Survey): Risk[] {
  const running = (addresses: readonly string[], text: string, fix: string): Risk[] =>
    addresses
      .filter((address) => at.get(address)?.state === 'read')
      .map((address) => ({ rule: 'address', level: 'bad', nodes: [address], text, fix }));
  // These nodes reply to Sentinel's PING with an error, or not at all, and have their own finding.
  const isUnwell = (node: Node | undefined): boolean =>
    node !== undefined &&
    (diskFailures((name) => node.info.text(name)).length > 0 ||
      /paused/.test(node.writes?.reason ?? ''));
  return nodes.flatMap((node) => [
    ...running(
      watchedRows(node)
        .filter(isFlaggedDown)
        .map(addressOf)
        .filter((address) => !isUnwell(at.get(address))),
      'It is running, but a Sentinel has no working connection to it.',
      "Check the firewall, the Sentinels' auth-user, auth-pass and sentinel-pass, and that " +
        `their user may use the channel ${helloChannel}.`,
    ),
    ...running(
      (node.cluster ?? []).filter((one) => one.isUnreachable).map((one) => one.address),
      'It is running, but other nodes cannot reach it on the cluster bus.',
      'Check the firewall between the nodes, cluster-announce-ip and cluster-announce-bus-port.',
    ),
    ...running(
      membersIn(node, 'down'),
      'It is running, but another member of its Raft group cannot reach it.',
      'Check the firewall between the members, and their passwords and TLS settings.',
    ),
  ]);
}

/** Finds servers whose role is not the one that a Sentinel gives to clients. */
function roleRisks({ at, nodes }: Survey): Risk[] {
  const having = (role: string, rows: readonly Fields[], text: string): Risk[] => {
    const fix = 'If no failover is running, check that the Sentinels reach it and each other.';
    return rows
      .map(addressOf)
      .filter((address) => at.get(address)?.info.text('role') === role)
      .map((address) => ({ rule: 'health', level: 'bad', nodes: [address], text, fix }));
  };
  const hasMoved = (row: Fields): boolean => {
    const node = at.get(addressOf(row));
    // A member of a group that is still importing leads to the source.
    const source = node && at.get(upstreamOf(node) ?? node.address);
    return source !== undefined && isRaftMember(source) && source.info.text('master_host') === '';
  };
  return nodes.flatMap(({ address, watches = [] }) =>
    watches.flatMap(({ primary, replicas }) => {
      if ([primary, ...replicas].some(hasMoved)) return [leftoverRisk(address, primary)];
      return [
        ...having('slave', [primary], 'It is a replica, but a Sentinel names it as the primary.'),
        ...having('master', replicas, 'It is a primary, but a Sentinel lists it as a replica.'),
      ];
    }),
  );
}

function leftoverRisk(sentinel: string, primary: Fields): Risk {
  const text =
    'This Sentinel still monitors a deployment that has moved to a Raft group. It can send ' +
    'clients to an old server, promote one, or stop one from replicating from the group.';
  const fix =
    `Run SENTINEL REMOVE ${primary.get('name')} on it. Then check that the servers that you ` +
    'keep for switching back replicate from the group.';
  return { rule: 'health', level: 'bad', nodes: [sentinel], text, fix };
}

function certificateRisks({ address, peer }: Node): Risk[] {
  const due = (peer?.certificates ?? []).filter(
    ({ leftMs, lifetimeMs }) =>
      leftMs < Math.min(certificateWarningMs, lifetimeMs * certificateWarningShare),
  );
  if (due.length === 0) return [];
  const leftMs = Math.min(...due.map((one) => one.leftMs));
  const when = leftMs > 0 ? `expires in ${span(leftMs / 1000)}` : 'has expired';
  const text =
    `A certificate in its TLS chain ${when}. Clients and replicas ` +
    'cannot reconnect after that.';
  const fix = 'Renew the certificate, and load it with CONFIG SET tls-cert-file or a restart.';
  return [{ rule: 'certificate', level: leftMs > 0 ? 'warn' : 'bad', nodes: [address], text, fix }];
}

function sizingRisks(node: Node): Risk[] {
  const { address, info } = node;
  const maxmemory = info.number('maxmemory');
  const limit = info.number('memory_limit_bytes');
  const clients = info.number('connected_clients');
  // One client sends such a value while a snapshot reads another.
  const transitBytes = 2 * info.number('client_recent_max_input_buffer');
  const copiesChunks = info.text('allocator_discards_pages') === '0';
  const bufferPeakBytes = info.number('mem_not_counted_for_evict_peak') || 0;
  const hasStream =
    isRaftMember(node) ||
    upstreamOf(node) !== undefined ||
    info.number('connected_slaves') > 0 ||
    info.text('aof_enabled') === '1' ||
    info.text('backup_health') !== '';
  const hasIndex = info.number('search_number_of_indexes') > 0;
  const load = { hasStream, hasIndex, copiesChunks, clients, transitBytes, bufferPeakBytes };
  const needed = requiredBytes(maxmemory, load);
  if (!(maxmemory > 0 && limit > 0 && needed > limit)) return [];
  const text =
    `With a maxmemory of ${bytes(maxmemory)} and its present clients, the server can need ` +
    `${bytes(needed)}, but its memory limit is ${bytes(limit)}. The system might kill it.`;
  const fitting = fittingMebibytes(limit, load);
  const fix = fitting === 0 ? 'Add memory.' : `Add memory, or lower maxmemory to ${fitting}mb.`;
  return [{ rule: 'sizing', level: 'warn', nodes: [address], text, fix }];
}

/** At worst, a snapshot copies every page. A machine's servers are assumed to save in turn. */
function saveMemoryRisks(nodes: readonly Node[]): Risk[] {
  const resident = new Map<string, number>();
  for (const node of nodes) {
    const machine = machineOf(node);
    resident.set(
      machine,
      (resident.get(machine) ?? 0) + (node.info.number('used_memory_rss') || 0),
    );
  }
  return nodes.flatMap((node): Risk[] => {
    const { address, info } = node;
    const isAlone = info.number('connected_slaves') === 0 && upstreamOf(node) === undefined;
    if (storageOf(node) === 'none' && isAlone && info.text('backup_health') === '') return [];
    const total = info.number('total_system_memory');
    const left = Math.min(
      total - (resident.get(machineOf(node)) ?? 0),
      (info.number('config_memory_limit') || total) - info.number('used_memory_rss'),
    );
    const used = info.number('used_memory');
    // A server that slows its writers needs room only for a small share of its data.
    const copied = info.text('snapshot_write_delay_ms') === '' ? used : used / 32;
    if (!(total > 0 && copied > left)) return [];
    const text =
      `Under writes, a save or a full sync can copy up to ${bytes(copied)}, but only ` +
      `${bytes(Math.max(0, left))} of memory is left. The system might kill the server.`;
    return [
      {
        rule: 'save-memory',
        level: 'warn',
        nodes: [address],
        text,
        fix: 'Add memory, or lower maxmemory.',
      },
    ];
  });
}
