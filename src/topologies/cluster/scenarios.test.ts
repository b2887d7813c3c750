import { testScenarios } from '../../common/base/scenarios.conformance.ts';
import type { FailoverForm } from './manual-failover.ts';
import { openSlotWords } from './open-slots.ts';
import type { SlotOrder } from './operator.ts';
import { rangesText } from './roles.ts';
import { Lab, type LabNode } from './testing.ts';

/** Number of CLUSTER JOURNAL entries to show. */
const journalLines = 5;

testScenarios('src/topologies/cluster/scenarios', () => {
  const lab = new Lab();
  return (words) => {
    order(lab, words);
    lab.deliver();
    return lab.lines.splice(0);
  };
});

function order(lab: Lab, [verb, ...words]: readonly string[]): void {
  const [first = '', second = ''] = words;
  if (verb === 'cluster') found(lab, words);
  else if (verb === 'run') lab.run(Number(first) * 1000);
  else if (verb === 'pause') lab.pause(lab.get(first), Number(second) * 1000);
  else if (verb === 'kill') for (const name of words) lab.kill(lab.get(name));
  else if (verb === 'start') lab.start(lab.get(first));
  else if (verb === 'cut') for (const name of [...second]) cut(lab, first, name);
  else if (verb === 'heal') lab.cuts.clear();
  else if (verb === 'slow') lab.slow = first + second;
  else if (verb === 'arrive') lab.arrive();
  else if (verb === 'offset') lab.get(first).offset = Number(second);
  else if (verb === 'keys') lab.get(first).keys.set(Number(second), Number(words[2]));
  else if (verb === 'show') lab.lines.push(...viewsOf(lab));
  else if (verb === 'journal') lab.lines.push(...journalOf(lab, lab.get(first)));
  else if (verb === 'open') lab.lines.push(...openSlotsOf(lab));
  else command(lab, lab.get(verb), words);
}

/** Partitions two nodes. `a>b` drops only the packets from a to b. */
function cut(lab: Lab, one: string, other: string): void {
  lab.cuts.add(one[0] + other);
  if (!one.endsWith('>')) lab.cuts.add(other + one[0]);
}

/**
 * Creates a cluster with one node for each word. `a=0-5460` is a primary that owns those slots,
 * `d=a` is a replica of node a, and `e=` is a node without slots.
 */
function found(lab: Lab, words: readonly string[]): void {
  const rows = words.map((word) => word.split('='));
  for (const [i, [name]] of rows.entries()) {
    const { cluster } = lab.add(name);
    cluster.currentEpoch = i + 1;
    cluster.myself.configEpoch = i + 1;
  }
  const [[first]] = rows;
  for (const [name, value] of rows) {
    const node = lab.get(name);
    const range = /^(\d+)-(\d+)$/.exec(value);
    if (range !== null) {
      const [from, to] = [Number(range[1]), Number(range[2])];
      const slots = Array.from({ length: to - from + 1 }, (_, i) => from + i);
      lab.input(node, () => node.cluster.operator.assign(slots, true));
    }
    if (name !== first) command(lab, lab.get(first), ['meet', name]);
  }
  lab.run(4000);
  for (const [name, value] of rows) {
    if (!/^[0-9a-f]$/.test(value)) continue;
    command(lab, lab.get(name), ['replicate', value]);
  }
  lab.run(4000);
  lab.lines.length = 0;
}

function command(lab: Lab, node: LabNode, words: readonly string[]): void {
  const [verb, first = '', second = '', third = ''] = words;
  const { operator } = node.cluster;
  const idOf = (name: string): string => name.repeat(40);
  const run = (): string | undefined => {
    if (verb === 'meet') {
      const port = 7000 + Number.parseInt(first, 16);
      const busPort = port + 10_000;
      node.cluster.members.meet({ host: '127.0.0.1', port, tlsPort: 0, busPort });
      return undefined;
    }
    if (verb === 'replicate') return operator.replicate(idOf(first));
    if (verb === 'forget') return operator.forget(idOf(first));
    if (verb === 'reset') return operator.reset(first === 'hard');
    if (verb === 'failover') {
      return operator.failOver((first === '' ? 'plain' : first) as FailoverForm);
    }
    if (verb === 'setslot') {
      const order = third === '' ? { to: second } : { to: second, id: idOf(third) };
      return operator.setSlot(Number(first), order as SlotOrder);
    }
    return `ERR the scenario says ${verb}`;
  };
  lab.input(node, () => {
    const refusal = run();
    if (refusal !== undefined) lab.lines.push(`${node.name}: ${lab.named(refusal)}`);
  });
}

function journalOf(lab: Lab, { cluster }: LabNode): string[] {
  const entries = cluster.journal.latest(journalLines).reverse();
  return entries.map(({ detail, event, node }) =>
    lab.named(`  ${event} ${node} ${detail}`.trimEnd()),
  );
}

/** Returns the slots that each running node is importing or migrating. */
function openSlotsOf(lab: Lab): string[] {
  return [...lab.nodes.values()]
    .filter(({ cluster, isAlive }) => isAlive && openSlotWords(cluster.slots).length > 0)
    .map(({ cluster, name }) => lab.named(`  ${name} ${openSlotWords(cluster.slots).join(' ')}`));
}

/** Returns each running node's view of the cluster. Nodes that agree are grouped. */
function viewsOf(lab: Lab): string[] {
  const views = new Map<string, string[]>();
  for (const { cluster, isAlive, name } of lab.nodes.values()) {
    if (!isAlive) continue;
    const nodes = [...cluster.members.all].sort((one, other) => (one.id < other.id ? -1 : 1));
    const lines = nodes.map((node) => {
      const { configEpoch, hasFailed, id, isPfailOrFail, primary, slots } = node;
      const role =
        primary === undefined ? `slots ${rangesText(slots.ranges())}` : `of ${primary.id}`;
      const doubt = hasFailed ? ' fail' : isPfailOrFail ? ' fail?' : '';
      return `    ${id} ${role}${primary === undefined ? ` epoch ${configEpoch}` : ''}${doubt}`;
    });
    const state = cluster.health.isOk ? 'ok' : 'fail';
    const view = lab.named([`, ${state}, epoch ${cluster.currentEpoch}:`, ...lines].join('\n'));
    views.set(view, [...(views.get(view) ?? []), name]);
  }
  return [...views].flatMap(([view, names]) => `  seen by ${names.join(' ')}${view}`.split('\n'));
}
