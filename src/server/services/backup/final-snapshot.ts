/**
 * Lets a server without a change log store its last snapshot after it has lost its peers. When a
 * whole group shuts down, the member with the last writes no longer leads, and a replica has lost
 * its primary.
 *
 * (1) Such a server cannot know whether others have gone on without it. Its snapshot is therefore
 *     dated by the last change that it saw while it was current, and never hides a later state.
 * (2) A former Raft leader stays responsible until it has attached to a successor.
 * (3) Without a majority, its last entries are never committed, so it first rolls them back.
 */
import type { BackupHost } from './host.ts';

export class FinalSnapshot {
  readonly #server: BackupHost;
  /** The time of the previous tick, if the server was current then. */
  #currentMs: number | undefined;
  #changes = 0;
  #changedMs: number | undefined;

  constructor(server: BackupHost) {
    this.#server = server;
  }

  /** Called on each tick while the server has data. `nowMs` is the time for a snapshot. */
  tick(nowMs: number): void {
    const { engine, replication } = this.#server;
    const { changes } = engine.stats;
    const isCurrent = replication.role.is === 'leader' || replication.link?.state === 'connected';
    const formerMs = this.#currentMs;
    const hasChanged = changes !== this.#changes;
    if (isCurrent && (hasChanged || formerMs === undefined)) this.#changedMs = nowMs;
    else if (hasChanged && formerMs !== undefined) this.#changedMs = formerMs + 1;
    else if (replication.role.is === 'primary' || this.#hasSuccessor) this.#changedMs = undefined;
    this.#currentMs = isCurrent ? nowMs : undefined;
    this.#changes = changes;
  }

  /** See (2). */
  get #hasSuccessor(): boolean {
    return this.#server.raft?.router.isCurrent === true;
  }

  /** See (3). Called while a shutdown waits for a snapshot. */
  prepare(): void {
    const { raft, replication } = this.#server;
    if (this.atMs === undefined || replication.role.is !== 'follower') return;
    if (raft?.applier.state === 'ready' && !raft.applier.isReadable) raft.applier.rollBack();
  }

  /** True until a rollback has brought back all committed entries. */
  get isPreparing(): boolean {
    const { raft } = this.#server;
    if (raft === undefined || this.atMs === undefined) return false;
    return (
      raft.applier.state !== 'broken' && raft.applier.appliedIndex < raft.consensus.commitIndex
    );
  }

  /** The time for such a snapshot; undefined unless the server shuts down in that state. */
  get atMs(): number | undefined {
    const { config, engine, replication } = this.#server;
    if (config.text('backup-to') === '') return undefined;
    if (!engine.pause.isFrozen || config.integer('backup-changes-every') > 0) return undefined;
    const hasPeer = this.#hasSuccessor || replication.link?.state === 'connected';
    return hasPeer ? undefined : this.#changedMs;
  }
}
