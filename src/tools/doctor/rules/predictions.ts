/**
 * Turns outcomes into predictions.
 *
 * (1) A good outcome is promised only if every node on which it depends was checked, and has no
 *     problem now. So a rule only has to notice that something is wrong, not what follows from it.
 */
import type { Node } from './node.ts';
import { continues, type Domain, type Outcome, outcomeOf } from './outages.ts';
import type { Present, Risk, Rule, Unchecked } from './report.ts';
import { restartOutcome } from './restart-rules.ts';
import type { Shard } from './shards.ts';

export interface Knowledge {
  readonly now: Present;
  readonly shards: readonly Shard[];
  /** The findings about the present state. */
  readonly troubles: readonly Risk[];
  readonly promotions: ReadonlyMap<Node, readonly Risk[]>;
  readonly gaps: readonly Unchecked[];
  readonly ignored: readonly Rule[];
}

interface Forecast {
  readonly text: string;
  readonly risks: readonly Risk[];
  readonly gaps: readonly Unchecked[];
}

const unrelatedToFailures: readonly Rule[] = ['certificate', 'unsaved-config', 'output-buffer'];

export function afterFailure(lost: Domain, known: Knowledge): Forecast {
  const { now, promotions, shards, troubles } = known;
  const outcomesOf = (domain: Domain): Outcome[] =>
    shards.flatMap((shard) => outcomeOf(shard, domain, shards) ?? []);
  const outcomes = outcomesOf(lost);
  const risks = outcomes.flatMap((outcome) => outcome.risks ?? []);
  const { unplaced = [] } = lost;
  const worst =
    unplaced.length === 0 ? [] : outcomesOf({ ...lost, nodes: [...lost.nodes, ...unplaced] });
  if (risks.length === 0 && worst.some((outcome) => outcome.risks?.length)) {
    const reason =
      'Its zone is unknown. Set availability-zone on it or on a server of its machine.';
    const nodes = unplaced.map(({ address }) => address);
    return { text: 'Not checked.', risks, gaps: [{ rules: ['placement'], nodes, reason }] };
  }
  const texts = new Set(outcomes.map((outcome) => textOf(outcome, known)));
  texts.delete(continues);
  const caveats = outcomes.flatMap(({ actors = [], successors = [] }) => [
    ...about(troubles, [...actors, ...successors]),
    ...successors.flatMap((node) => promotions.get(node) ?? []),
  ]);
  const isUnknown = now.status === 'unknown' || lost.nodes.some(({ state }) => state !== 'read');
  const unchanged =
    now.status === 'failing' ? 'Writes already fail.' : isUnknown ? 'Not checked.' : continues;
  const text = [...texts].join(' In another shard: ') || unchanged;
  return { text: text + caveat(caveats, known), risks, gaps: [] };
}

function textOf({ actors = [], hope, text }: Outcome, { gaps, troubles }: Knowledge): string {
  if (hope === undefined) return text;
  if (about(troubles, actors).length > 0) return hope;
  const isChecked = about(gaps, actors).every(
    ({ rules }) => rules.length > 0 && rules.every((rule) => unrelatedToFailures.includes(rule)),
  );
  return isChecked ? text : `${hope} That was not checked.`;
}

export function afterRestart(node: Node, risks: readonly Risk[], known: Knowledge): string {
  const nodes = [
    node,
    ...known.shards.filter(({ replicas }) => replicas.includes(node)).map(({ primary }) => primary),
  ];
  if (nodes.some(({ state }) => state === 'silent')) return 'Its primary is down.';
  const caveats = caveat([...risks, ...about(known.troubles, nodes)], known);
  const isChecked = about(known.gaps, nodes).every(
    ({ rules }) =>
      rules.length > 0 && !rules.includes('unsaved-config') && !rules.includes('replication-login'),
  );
  const text = restartOutcome(node);
  if (text === undefined) return `Not checked.${caveats}`;
  return text + (caveats || (isChecked ? '' : ' But some settings were not checked.'));
}

/** Nodes that are down are left out, because the outcomes do not count on them. */
function about<Item extends Risk | Unchecked>(
  items: readonly Item[],
  nodes: readonly Node[],
): Item[] {
  const running = nodes.filter(({ state }) => state !== 'silent');
  const addresses = new Set(running.map(({ address }) => address));
  return items.filter((item) => item.nodes.some((address) => addresses.has(address)));
}

function caveat(risks: readonly Risk[], { ignored }: Knowledge): string {
  const names = [...new Set(risks.map(({ rule }) => rule))].filter((one) => !ignored.includes(one));
  return names.length === 0 ? '' : ` But see the findings: ${names.join(', ')}.`;
}
