/**
 * Applies the doctor's rules to a survey. `starling doctor` and the console show the same report.
 *
 * (1) A rule that lacks its input reports nothing, and `notChecked` says so.
 */
import { counted } from '../../../common/replies/units.ts';
import { promotionRisks, reconnectionRisks } from './failover-rules.ts';
import {
  diskSpaceGaps,
  diskSpaceRisks,
  outputBufferGaps,
  outputBufferRisks,
} from './limit-rules.ts';
import { loopbackRisks } from './loopback-rule.ts';
import { moduleRisks } from './module-rule.ts';
import { type Evidence, isRaftMember, isSentinel, machineOf, type Node, setting } from './node.ts';
import { nodeRisks } from './node-rules.ts';
import { domainsOf } from './outages.ts';
import { afterFailure, afterRestart } from './predictions.ts';
import { presentOf, writeRisks } from './present.ts';
import { queueRisks } from './queue-rule.ts';
import { merged, type Prediction, type Report, type Rule, type Unchecked } from './report.ts';
import { configRisks, isConfigUnknown, persistenceRisks } from './restart-rules.ts';
import { sentinelRisks } from './sentinel-rules.ts';
import { isUnlisted, type Shard, shardsOf } from './shards.ts';
import { addressesMax, type Survey } from './survey.ts';
import { versionRisks } from './version-rule.ts';

const presentRules: readonly Rule[] = ['writes', 'health', 'address', 'sentinel'];

export function diagnose(survey: Survey, ignored: readonly Rule[] = []): Report {
  const shards = shardsOf(survey);
  const replicated = shards.filter(({ manager }) => manager !== 'raft');
  const promotions = new Map(
    replicated.flatMap((shard) =>
      shard.candidates.map((node) => [node, promotionRisks(shard, node)] as const),
    ),
  );
  const reconnections = [...replicated.flatMap(reconnectionRisks), ...versionRisks(survey)];
  const risks = [
    ...writeRisks(survey, shards),
    ...nodeRisks(survey),
    ...loopbackRisks(survey),
    ...moduleRisks(survey),
    ...survey.nodes.flatMap((node) => [...diskSpaceRisks(node), ...outputBufferRisks(node)]),
    ...survey.nodes.flatMap(queueRisks),
    ...sentinelRisks(survey, shards),
    ...[...promotions.values()].flat(),
    ...reconnections,
    ...replicated.flatMap(persistenceRisks),
  ];
  const troubles = risks.filter(({ rule }) => presentRules.includes(rule));
  const now = presentOf(survey, shards, troubles);
  const gaps = notChecked(survey, shards);
  const isExplained = gaps.some(({ rules }) => rules.length === 0 || rules.includes('writes'));
  if (now.status === 'unknown' && !isExplained) {
    const nodes = survey.nodes.map(({ address }) => address);
    gaps.push({
      rules: ['writes'],
      nodes,
      reason: 'The primaries were not found.',
    });
  }
  const known = { now, shards, troubles, promotions, gaps: [...gaps], ignored };
  const predictions: Prediction[] = [];
  for (const domain of shards.length === 0 ? [] : domainsOf(survey.nodes)) {
    const forecast = afterFailure(domain, known);
    risks.push(...forecast.risks);
    gaps.push(...forecast.gaps);
    predictions.push({ event: 'failure', subjects: [domain.name], text: forecast.text });
  }
  const isManaged = shards.some(({ manager }) => manager !== 'operator');
  for (const node of survey.nodes.filter(({ state }) => state === 'read')) {
    const unsaved = configRisks(node, isManaged);
    risks.push(...unsaved);
    const obstacles = reconnections.filter(
      ({ nodes, rule }) => rule !== 'backlog' && nodes.includes(node.address),
    );
    const text = afterRestart(node, [...unsaved, ...obstacles], known);
    predictions.push({ event: 'restart', subjects: [node.address], text });
  }
  const isWanted = (rule: Rule): boolean => !ignored.includes(rule);
  const findings = merged(
    risks.filter(({ rule }) => isWanted(rule)),
    'nodes',
  );
  return {
    now,
    summary: summaryOf(survey),
    predictions: merged(predictions, 'subjects'),
    findings: findings.sort((a, b) => Number(b.level === 'bad') - Number(a.level === 'bad')),
    notChecked: merged(
      gaps.filter(({ rules }) => rules.length === 0 || rules.some(isWanted)),
      'nodes',
    ),
  };
}

function summaryOf({ nodes, sentinels: { length: sentinels } }: Survey): string {
  const and = sentinels === 0 ? '' : ` and ${counted(sentinels, 'Sentinel')}`;
  const machines = counted(new Set(nodes.map(machineOf)).size, 'machine');
  return `Found ${counted(nodes.length - sentinels, 'server')}${and} on ${machines}.`;
}

function notChecked({ isComplete, nodes }: Survey, shards: readonly Shard[]): Unchecked[] {
  const found = nodes.flatMap((node) => [
    ...gapsOf(node),
    ...openQuestions(node),
    ...diskSpaceGaps(node),
    ...outputBufferGaps(node),
  ]);
  for (const { candidates, manager, primary } of shards) {
    for (const { address } of manager === 'sentinel' ? candidates.filter(isUnlisted) : []) {
      const reason = 'With replica-announced no, Sentinel does not report whether it reaches it.';
      found.push({ rules: ['sentinel'], nodes: [address], reason });
    }
    if (manager !== 'unknown' || primary.sentinelCount === 0) continue;
    const reason = 'No Sentinel could be read. If you use Sentinel, run the check on one.';
    found.push({ rules: ['quorum'], nodes: [primary.address], reason });
  }
  if (!isComplete)
    found.push({ rules: [], nodes: [], reason: `Only ${addressesMax} addresses were read.` });
  return found;
}

function openQuestions({ address, obeys, syncs, writes }: Node): Unchecked[] {
  const open = (rule: Rule, answers: Iterable<Evidence> = []): Unchecked[] =>
    [...answers]
      .filter(({ is }) => is === 'unknown')
      .map(({ reason }) => ({ rules: [rule], nodes: [address], reason }));
  return [
    ...open('writes', writes && [writes]),
    ...open('sentinel', obeys?.values()),
    ...open('replication-login', syncs?.values()),
  ];
}

function gapsOf(node: Node): Unchecked[] {
  const { address, cluster, config, error, info, peer, state, users, watches } = node;
  const gap = (applies: boolean, reason: string, ...rules: Rule[]): Unchecked[] =>
    applies ? [{ rules, nodes: [address], reason }] : [];
  if (state !== 'read') return gap(state === 'refused', error);
  if (node.hasChanged) {
    return gap(true, 'It stopped responding, or lost a link, during the check. Repeat the check.');
  }
  if (isSentinel(node)) return gap(watches === undefined, 'SENTINEL was refused.', 'quorum');
  const hidesNodes = info.text('cluster_enabled') === '1' && cluster === undefined;
  const hidesCertificate = Number(setting(node, 'tls-port')) > 0 && !peer?.certificates.length;
  const configRules: Rule[] = isRaftMember(node)
    ? ['certificate', 'min-replicas']
    : ['replication-login', 'settings', 'min-replicas', 'persistence'];
  return [
    ...gap(config === undefined, 'CONFIG GET was refused.', ...configRules),
    ...gap(
      users === undefined && !isRaftMember(node),
      'ACL LIST was refused.',
      'replication-login',
      'users',
    ),
    ...gap(hidesNodes, 'CLUSTER NODES was refused, so other shards were not found.', 'quorum'),
    ...gap(
      hidesCertificate,
      'Only starling doctor with a rediss:// URL sees certificates.',
      'certificate',
    ),
    ...gap(
      isConfigUnknown(node),
      'This server does not report whether its latest settings were saved.',
      'unsaved-config',
    ),
  ];
}
