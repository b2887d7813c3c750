/**
 * Finds servers whose modules differ. Replication does not need a module, so nothing else shows the
 * difference until a failover or a slot migration sends the module's commands to another server.
 */
import { shownText } from '../../../common/replies/text.ts';
import { isSentinel, isStarling, type Node } from './node.ts';
import type { Risk } from './report.ts';
import type { Survey } from './survey.ts';

const fix = 'Give every server the same loadmodule lines and files, and restart those that differ.';

export function moduleRisks({ nodes }: Survey): Risk[] {
  const servers = nodes.filter(reportsModules);
  const names = new Set(servers.flatMap((node) => [...digestsOf(node).keys()]));
  return [...names].flatMap((name): Risk[] => {
    const having = servers.filter((node) => digestsOf(node).has(name));
    const lacking = servers.filter((node) => !having.includes(node));
    const risk = (affected: readonly Node[], text: string): Risk => ({
      rule: 'modules',
      level: 'warn',
      nodes: affected.map(({ address }) => address),
      text: `The module ${shownText(name)} ${text}`,
      fix,
    });
    const risks: Risk[] = [];
    if (lacking.length > 0) {
      risks.push(
        risk(lacking, `is missing, but ${having[0].address} has it. Its commands fail here.`),
      );
    }
    if (new Set(having.map((node) => digestsOf(node).get(name))).size > 1) {
      risks.push(risk(having, 'does not have the same code on these servers.'));
    }
    return risks;
  });
}

/** Redis has no such modules. Starling may have refused INFO config. */
function reportsModules(node: Node): boolean {
  if (node.state !== 'read' || isSentinel(node)) return false;
  return !isStarling(node) || node.info.text('config_memory_limit') !== '';
}

function digestsOf({ info }: Node): ReadonlyMap<string, string> {
  return info.rows('config_modules').get('') ?? new Map();
}
