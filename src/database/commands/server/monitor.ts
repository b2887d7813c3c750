/** The MONITOR command. */
import { type CommandDefinition, family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';
import { serverRows } from './rows.ts';

function monitor({ engine, reply, session }: Context): void {
  if (session.deniesBlocking) fail("ERR MONITOR isn't allowed for DENY BLOCKING client");
  // Redis sends no second OK to a client that is already a monitor.
  if (session.isMonitor) return;
  engine.monitors.add(session);
  reply.ok();
}

export const monitorCommands: readonly CommandDefinition[] = family(
  { monitor: serverRows.monitor },
  { monitor },
);
