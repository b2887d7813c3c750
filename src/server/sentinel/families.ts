/** A Sentinel's commands: its own, plus the general server commands that touch no data. */
import { aclFamily } from '../../database/commands/acl/acl.ts';
import { connectionCommands } from '../../database/commands/connection/connection.ts';
import { pubsubCommands } from '../../database/commands/pubsub/pubsub.ts';
import { commandFamily } from '../../database/commands/server/command.ts';
import { infoFamily } from '../../database/commands/server/info.ts';
import { shutdownFamily } from '../../database/commands/server/shutdown.ts';
import type { CommandDefinition } from '../../database/engine/command.ts';
import type { InfoSection } from '../../database/engine/info/info.ts';
import { sentinelFamily } from '../../topologies/sentinel/commands.ts';
import { ServerAcl } from '../acl-file.ts';
import * as deferredDocs from '../command-docs.ts';
import { clientsSection } from '../info/clients.ts';
import { cpuSection, serverSection } from '../info/process.ts';
import { statsSection } from '../info/stats.ts';
import { journalFamily } from '../services/journal/commands.ts';
import { eventsOf } from '../services/journal/events.ts';
import { sentinelJournal } from '../services/journal/journals.ts';
import { sentinelSection } from './info-section.ts';
import type { SentinelNode } from './node.ts';
import { withProtection } from './protection.ts';

/**
 * General commands that a Sentinel replaces. It has its own ROLE and PUBLISH, and its COMMAND
 * returns different documentation.
 */
const ownNames: ReadonlySet<string> = new Set(['command', 'publish', 'role']);

export function sentinelFamilies(
  node: () => SentinelNode,
): readonly (readonly CommandDefinition[])[] {
  let sections: readonly InfoSection[] | undefined;
  return [
    [...connectionCommands, ...pubsubCommands]
      .filter(({ name, row }) => isForSentinels(row.flags) && !ownNames.has(name))
      .map((command) => ({
        ...command,
        subcommands: command.subcommands.filter(({ row }) => isForSentinels(row.flags)),
      })),
    commandFamily(() => deferredDocs.docsOfSentinel()),
    aclFamily(new ServerAcl(node)),
    infoFamily(() => {
      sections ??= sectionsOf(node());
      return sections;
    }),
    journalFamily((query) => {
      return eventsOf(node(), sentinelJournal(node().sentinel.state), query);
    }),
    shutdownFamily({
      shutDown: () => node().end(),
      abortShutdown: () => false,
    }),
    sentinelFamily(() => node().awake()),
  ].map((family) => family.map((command) => withProtection(command)));
}

function isForSentinels(flags: string): boolean {
  return flags.split(' ').includes('sentinel');
}

export function sectionsOf(node: SentinelNode): InfoSection[] {
  return [
    serverSection(node),
    clientsSection(node),
    cpuSection(node),
    statsSection(node),
    sentinelSection(node),
  ];
}
