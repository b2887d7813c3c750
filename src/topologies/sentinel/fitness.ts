/**
 * Warns before a planned failover to a replica that would serve clients worse than the primary
 * does. Configuration is not replicated, so the two can differ. The failover continues regardless.
 */
import { latin1 } from '../../common/base/bytes.ts';
import {
  admitsTooFewClients,
  diskFailures,
  lacksAof,
  memoryShortfall,
  missingUsers,
} from '../../common/base/promotion.ts';
import { Info } from '../../common/replies/info.ts';
import type { Reply } from '../../common/resp/reply.ts';
import type { State } from './state.ts';
import { type Primary, type Replica, takesCommands } from './watched.ts';

/** Call before requesting INFO, so that a server's users are known once it has replied to that. */
export function askUsers(state: State, primary: Primary): void {
  for (const server of [primary, ...primary.replicas.values()]) {
    server.users = undefined;
    if (takesCommands(server)) state.ask(server, 'users', 'ACL', 'USERS');
  }
}

export function takeUsers(server: Primary | Replica, reply: Reply): void {
  if (reply.is !== 'array') return;
  server.users = reply.items.flatMap((item) =>
    item.is === 'bulk' ? [latin1(item.bytes, 0, item.bytes.length)] : [],
  );
}

export function warnIfUnfit(state: State, replica: Replica): void {
  for (const problem of problemsOf(replica)) {
    state.event('warning', '+unfit-slave', replica, ` ${problem}`);
  }
}

function problemsOf(replica: Replica): string[] {
  const { primary } = replica;
  const problems: string[] = [];
  const [ofPrimary, ofReplica] = [primary, replica].map(({ info = '' }) => new Info(info));
  const memory = memoryShortfall(ofPrimary, ofReplica);
  if (memory !== undefined && primary.info !== undefined) {
    problems.push(
      `may evict keys or refuse writes: its maxmemory is ${memory.limit} with ${memory.used} ` +
        `bytes in use, and the master's is ${ofPrimary.number('maxmemory')}`,
    );
  }
  if (admitsTooFewClients(ofPrimary, ofReplica)) {
    const [limit, clients] = [
      ofReplica.number('maxclients'),
      ofPrimary.number('connected_clients'),
    ];
    problems.push(`has maxclients ${limit}, but the master has ${clients} clients`);
  }
  if (lacksAof(ofPrimary, ofReplica)) problems.push('has appendonly disabled, unlike the master');
  for (const name of diskFailures((field) => ofReplica.text(field))) {
    problems.push(`may refuse writes: its ${name} is err`);
  }
  const missing = primary.users && replica.users ? missingUsers(primary.users, replica.users) : [];
  if (missing.length > 0) problems.push(`lacks ACL users of the master: ${missing.join(', ')}`);
  return problems;
}
