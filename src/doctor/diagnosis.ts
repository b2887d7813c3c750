/**
 * Applies the doctor's rules to a survey. `starling doctor` and the console show the same report.
 *
 * (1) A rule that lacks its input reports nothing, and `notChecked` says so.
 */
import { counted } from '../replies/units.ts';
import { promotionRisks, reconnectionRisks } from './failover-rules.ts';
import { isRaftMember, isSentinel, machineOf, type Node, setting } from './node.ts';
import { nodeRisks } from './node-rules.ts';
import { domainsOf, outcomeOf } from './outages.ts';
import {
  merged,
  type Prediction,
  type Report,
  type Risk,
  type Rule,
  type Unchecked,
} from './report.ts';
import { configRisks, isConfigUnknown, persistenceRisks, restartOutcome } from './restart-rules.ts';
import { type Shard, shardsOf } from './shards.ts';
import { addressesMax, type Survey } from './survey.ts';

export function diagnose(survey: Survey, ignored: readonly Rule[] = []): Report {
  const shards = shardsOf(survey);
  const replicated = shards.filter(({ manager }) => manager !== 'raft');
  const promotions = new Map(
    replicated.flatMap((shard) =>
      shard.candidates.map((node) => [node, promotionRisks(shard, node)] as const),
    ),
  );
  const risks = [
    ...nodeRisks(survey),
    ...[...promotions.values()].flat(),
    ...replicated.flatMap((shard) => [...reconnectionRisks(shard), ...persistenceRisks(shard)]),
  ];
  const isWanted = (rule: Rule): boolean => !ignored.includes(rule);
  const caveat = (some: readonly Risk[]): string => {
    const names = [...new Set(some.map(({ rule }) => rule))].filter(isWanted);
    return names.length === 0 ? '' : ` But see the findings: ${names.join(', ')}.`;
  };
  const predictions: Prediction[] = [];
  for (const domain of shards.length === 0 ? [] : domainsOf(survey.nodes)) {
    const outcomes = shards.flatMap((shard) => outcomeOf(shard, domain, shards) ?? []);
    risks.push(...outcomes.flatMap((outcome) => outcome.risks ?? []));
    const texts = [...new Set(outcomes.map(({ text }) => text))].join(' In another shard: ');
    const isUnread = domain.nodes.some(({ state }) => state === 'refused');
    const successors = outcomes.flatMap((outcome) => outcome.successors ?? []);
    const text =
      (texts || (isUnread ? 'Not checked.' : 'Service continues.')) +
      caveat(successors.flatMap((node) => promotions.get(node) ?? []));
    predictions.push({ event: 'failure', subjects: [domain.name], text });
  }
  const isManaged = shards.some(({ manager }) => manager !== 'operator');
  for (const node of survey.nodes.filter(({ state }) => state === 'read')) {
    const unsaved = configRisks(node, isManaged);
    risks.push(...unsaved);
    predictions.push({
      event: 'restart',
      subjects: [node.address],
      text: restartOutcome(node) + caveat(unsaved),
    });
  }
  const findings = merged(
    risks.filter(({ rule }) => isWanted(rule)),
    'nodes',
  );
  const gaps = notChecked(survey, shards).filter(
    ({ rules }) => rules.length === 0 || rules.some(isWanted),
  );
  return {
    summary: summaryOf(survey),
    predictions: merged(predictions, 'subjects'),
    findings: findings.sort((a, b) => Number(b.level === 'bad') - Number(a.level === 'bad')),
    notChecked: merged(gaps, 'nodes'),
  };
}

function summaryOf({ nodes, sentinels: { length: sentinels } }: Survey): string {
  const and = sentinels === 0 ? '' : ` and ${counted(sentinels, 'Sentinel')}`;
  const machines = counted(new Set(nodes.map(machineOf)).size, 'machine');
  return `Found ${counted(nodes.length - sentinels, 'server')}${and} on ${machines}.`;
}

function notChecked({ isComplete, nodes }: Survey, shards: readonly Shard[]): Unchecked[] {
  const found = nodes.flatMap(gapsOf);
  for (const { manager, primary } of shards) {
    if (manager !== 'unknown' || primary.sentinelCount === 0) continue;
    const reason = 'No Sentinel could be read. If you use Sentinel, run the check on one.';
    found.push({ rules: ['quorum'], nodes: [primary.address], reason });
  }
  if (!isComplete)
    found.push({ rules: [], nodes: [], reason: `Only ${addressesMax} addresses were read.` });
  return found;
}

function gapsOf(node: Node): Unchecked[] {
  const { address, cluster, config, error, info, peer, state, users, watches } = node;
  const gap = (applies: boolean, reason: string, ...rules: Rule[]): Unchecked[] =>
    applies ? [{ rules, nodes: [address], reason }] : [];
  if (state !== 'read') return gap(state === 'refused', error);
  if (isSentinel(node)) return gap(watches === undefined, 'SENTINEL was refused.', 'quorum');
  const hidesNodes = info.text('cluster_enabled') === '1' && cluster === undefined;
  const hidesCertificate = Number(setting(node, 'tls-port')) > 0 && !peer?.certificates.length;
  const configRules: Rule[] = isRaftMember(node)
    ? ['certificate']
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
