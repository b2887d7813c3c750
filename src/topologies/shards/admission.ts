/**
 * Keeps clients out while this member's users may not be the cluster's: in a new shard until it has
 * the cluster's settings, in a recovered one until it has heard from the others, and in a copy.
 *
 * (1) An operator can still log in, to inspect and repair the group. Such a connection is closed if
 *     its user turns out to be different in the cluster.
 */
import type { Command } from '../../database/engine/command.ts';
import { userPrefix } from '../raft/settings/names.ts';
import type { Shard } from './shard.ts';

export class Admission {
  isClosed = false;
  readonly #shard: Shard;
  /** While the shard is closed, its users and the version of the settings that they belong to. */
  #doubted: { readonly version: number; readonly lines: Map<string, string> } | undefined;

  constructor(shard: Shard) {
    this.#shard = shard;
  }

  /** Returns true if the command may run although the shard is closed. */
  allows(command: Command): boolean {
    if (command.has('full_sync')) return false;
    const placement = this.#shard.raft.router.placements.of(command);
    if (!['leader', 'read', 'foreignScan'].includes(placement)) return true;
    return command.group === 'connection' || command.has('repairs');
  }

  /** Must be called when the state or the leader has changed, and soon after RAFT RECOVER. */
  review(): void {
    const { isVerified, raft, server, state } = this.#shard;
    const version = state?.settings ?? 0;
    this.isClosed = state !== undefined && (version === 0 || !isVerified || !!state.isSuperseded);
    if (this.#doubted !== undefined && this.#doubted.version !== version) {
      const [before, after] = [this.#doubted.lines, raft.settings.access.lines];
      for (const session of [...server.engine.sessions.values()]) {
        const name = userPrefix + session.user?.name;
        const isLoggedIn = session.isAuthenticated && raft.router.routeOf(session) !== undefined;
        if (isLoggedIn && before.get(name) !== after.get(name)) session.carrier.close('now');
      }
      this.#doubted = undefined;
    }
    if (this.isClosed) this.#doubted ??= { version, lines: raft.settings.access.lines };
    else this.#doubted = undefined;
  }
}
