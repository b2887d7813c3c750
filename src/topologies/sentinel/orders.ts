/** The commands with which a Sentinel changes a server's role and disconnects its clients. */
import { type Address, isSameAddress } from './address.ts';
import type { State } from './state.ts';
import { belongsToRaftGroup, type Primary, type Replica, takesCommands } from './watched.ts';

/**
 * Makes `server` a replica of `address`. Returns false if `address` is the server's own address or
 * the server is disconnected or has moved to a Raft group.
 */
export function sendReplicaOf(state: State, server: Primary | Replica, address: Address): boolean {
  if (isSameAddress(server.address, address) || !takesCommands(server)) return false;
  if (belongsToRaftGroup(server)) return false;
  sendTransaction(state, server, [state.shown(address), address.port], 'none');
  return true;
}

/**
 * In one transaction, changes a server's primary, rewrites its configuration file and disconnects
 * its clients, so that they look up the primary again.
 */
export function sendTransaction(
  state: State,
  server: Primary | Replica,
  to: readonly (string | number)[],
  question: 'promotion' | 'none',
): void {
  state.ask(server, 'none', 'MULTI');
  state.ask(server, 'none', 'SLAVEOF', ...to);
  state.ask(server, 'none', 'CONFIG', 'REWRITE');
  state.ask(server, 'none', 'CLIENT', 'KILL', 'TYPE', 'normal');
  state.ask(server, 'none', 'CLIENT', 'KILL', 'TYPE', 'pubsub');
  state.ask(server, question, 'EXEC');
}

export function dropClients(state: State, server: Primary | Replica): void {
  if (!takesCommands(server)) return;
  state.ask(server, 'none', 'CONFIG', 'REWRITE');
  state.ask(server, 'none', 'CLIENT', 'KILL', 'TYPE', 'normal');
  state.ask(server, 'none', 'CLIENT', 'KILL', 'TYPE', 'pubsub');
}
