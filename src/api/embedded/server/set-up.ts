/**
 * Carries what clients have set up on the server for their sessions. A library loads its scripts
 * and turns on keyspace events when it connects, and does not know that the server has changed.
 */
import { attemptVoid } from '../../../platforms/node/failures.ts';
import { OwnRequests } from '../../../server/own-requests.ts';
import type { Server } from '../../../server/server.ts';
import type { SavedSetUp } from '../sessions/handover-file.ts';

const events = 'notify-keyspace-events';

export function saveSetUp({ config, engine, scripting }: Server): SavedSetUp {
  const { cache } = scripting.scripts;
  const { lines, unsavedSubjects } = engine.acl.users;
  return {
    scripts: [...cache.all].map((one) => ({ text: one.text, isKept: !cache.isEvictable(one) })),
    accessLines: lines.filter((line) => unsavedSubjects.has(line.split(' ', 2).join(' '))),
    keyspaceEvents: config.changes.has(events) ? config.textOf(events) : undefined,
  };
}

/**
 * What this server rejects is left out. Its configuration decides about the users that it names.
 */
export function restoreSetUp(server: Server, saved: SavedSetUp): void {
  const { scripts } = server.scripting;
  const { users } = server.engine.acl;
  for (const { isKept, text } of saved.scripts) {
    attemptVoid(() => (isKept ? scripts.load(text) : scripts.take(text)));
  }
  for (const line of saved.accessLines) {
    const [kind, name, ...rules] = line.split(' ');
    if (kind === 'role' && users.roles.get(name) === undefined) users.roles.replace(name, rules);
    else if (kind === 'user' && users.get(name) === undefined) users.load([name, ...rules]);
  }
  const { keyspaceEvents } = saved;
  if (keyspaceEvents === undefined) return;
  attemptVoid(() => new OwnRequests(server).run('CONFIG', 'SET', events, keyspaceEvents));
}
