/**
 * Reads a server's log as an operator would, and checks the synchronizations that the log reports.
 * `Journal` also counts coverage marks, which record the rare branches of replication that a run
 * has reached. Ten times a second it samples blocked clients and replica acknowledgements. Labels
 * such as I5 name the invariants in docs/internals/simulation.md.
 */
import { marksOf } from './marks.ts';
import type { Member } from './member.ts';
import type { ReplicationStage } from './stage.ts';
import { positionOf } from './streams.ts';

const secondMs = 1000;
const asking = /\(request (\w+):(\d+)\)/;
const full = /Full resync from master: (\w+):(\d+)/;
const noPlace = 'Partial resynchronization not possible (no cached master)';
const backlogFreed = 'Replication backlog freed';
const waiting = 'Waiting for replicas before shutting down';
const inSync = 'replicas are in sync when shutting down';
/** Slightly less than `shutdown-timeout`. */
const shutdownUsMax = 9_900_000;
const transferLost = 'I/O error trying to sync with MASTER: connection lost';
const partial = 'Successful partial resynchronization with master';
const starting = 'Starling is starting';
/** A transfer that is missing fewer bytes than this counts as interrupted near its end. */
const lastBytes = 64;

export class Journal {
  readonly member: Member;
  /** The number of full syncs that the server has received. */
  fullSyncs = 0;
  readonly #stage: ReplicationStage;
  /** The replication ID and offset of the server's latest PSYNC. */
  #asked: readonly [id: string, offset: number] | undefined;
  /** The virtual time at which the server last had a replica or was a replica itself. */
  #followedUs = 0;
  #blockedBefore = false;
  /** True if the server has not synchronized since it was started. */
  #isFresh = false;
  #heard = 0;
  /** When the server began waiting for its replicas at shutdown. */
  #endsSinceUs = 0;

  constructor(member: Member, stage: ReplicationStage) {
    this.member = member;
    this.#stage = stage;
  }

  read(line: string): void {
    const { observer } = this.#stage;
    const { member } = this;
    for (const name of marksOf(line)) observer.mark(name);
    this.#mark(line);
    if (line.includes('(request ')) {
      const [, id = '', offset] = asking.exec(line) ?? [];
      const isAhead = Number(offset) - 1 > (member.follows?.server?.replication.offset ?? 0);
      // A replica that is ahead of its primary has diverged, so a full sync is expected.
      this.#asked = isAhead ? undefined : [id, Number(offset)];
    } else if (line.includes('Full resync from master: ')) {
      this.fullSyncs++;
      const [, id = '', offset] = full.exec(line) ?? [];
      if (this.#asked !== undefined) this.#verify(this.#asked, id, Number(offset));
    } else if (line.includes(noPlace)) {
      this.#asked = undefined;
      this.#checkForgotten();
    } else if (line.includes(waiting)) {
      this.#endsSinceUs = member.machine.world.nowUs;
    } else if (line.includes(inSync)) {
      this.#checkEnd(line);
    } else if (line.includes(backlogFreed)) {
      this.#checkFreed();
    } else if (line.includes('CRITICAL')) {
      observer.report('I1', `${member.name} cannot apply what its primary sends: ${line}`);
    }
  }

  /** Counts the coverage marks that cannot be recognized from a single log line. */
  #mark(line: string): void {
    const { observer } = this.#stage;
    const { transfer } = observer.lastSeenOf(this.member);
    if (line.includes(starting)) this.#isFresh = true;
    else if (line.includes('Finished with success')) this.#isFresh = false;
    else if (line.includes(partial)) {
      if (this.#isFresh) observer.mark('went on after a restart');
      this.#isFresh = false;
    } else if (line.includes(transferLost) && transfer !== undefined) {
      const missing = transfer.totalBytes - transfer.receivedBytes;
      if (missing >= 0 && missing < lastBytes) observer.mark('transfer cut in its last bytes');
    }
  }

  /** Checks that a full sync was necessary: the backlog did not hold all the missing data (I5). */
  #verify([id, first]: readonly [string, number], given: string, offset: number): void {
    const { members, observer } = this.#stage;
    const above = members.find(({ name }) => name === this.member.follows?.name);
    const stream = observer.streams.get(given);
    if (above?.server === undefined || stream === undefined) return;
    const seen = observer.lastSeenOf(above);
    const { config, replication } = above.server;
    if (seen.stream !== stream || replication.history.backlog === undefined) return;
    const known = observer.streams.get(id);
    const isKnown = id === given || (stream.owner === above.run && stream.parent?.stream === known);
    if (known === undefined || !isKnown) return;
    const had = first - 1;
    const isShared = positionOf(known, had).stream === positionOf(stream, had).stream;
    const missing = offset - had;
    const keptBytes = Math.min(above.backlogBytesMin, config.integer('repl-backlog-size'));
    const isKept = had >= seen.bornAt && missing <= keptBytes;
    if (!isShared || !isKept || missing < 0) return;
    observer.report('I5', `${this.member.name} misses ${missing} bytes but gets a full sync`);
  }

  /** Reports a replica that requests a full sync although it should still know its offset (I5). */
  #checkForgotten(): void {
    const { backlog } = this.member.latest?.replication.history ?? {};
    if (backlog === undefined || this.#isFresh) return;
    this.#stage.observer.report('I5', `${this.member.name} has lost its replication offset`);
  }

  /**
   * At shutdown, a primary waits up to `shutdown-timeout` for its replicas to catch up. The wait
   * ends early once they have all done so, and this method then checks that they are still in sync.
   * If one is behind, the primary must have written more data after the replicas caught up (I17).
   */
  #checkEnd(line: string): void {
    const [, synced, all] = /(\d+) of (\d+) replicas are in sync/.exec(line) ?? [];
    const waitedUs = this.member.machine.world.nowUs - this.#endsSinceUs;
    const hasWaited = this.#endsSinceUs > 0 && waitedUs < shutdownUsMax;
    this.#endsSinceUs = 0;
    if (!hasWaited || synced === all || !this.#stage.hasTrueClocks) return;
    this.#stage.observer.report('I17', `${this.member.name} exits ahead of its replicas`);
  }

  /** Checks that the backlog was kept for `repl-backlog-ttl` after the last replica left (I5). */
  #checkFreed(): void {
    const { machine, server } = this.member;
    const ttlMs = (server?.config.integer('repl-backlog-ttl') ?? 0) * secondMs;
    const sinceMs = (machine.world.nowUs - this.#followedUs) / 1000;
    if (sinceMs + 2 * secondMs >= ttlMs || !this.#stage.hasTrueClocks) return;
    const text = `frees its backlog ${Math.floor(sinceMs)} ms after it was last used`;
    this.#stage.observer.report('I5', `${this.member.name} ${text}`);
  }

  // State that the log does not show.

  sample(): void {
    const { machine, server } = this.member;
    if (server === undefined) return;
    const { isReplica, replicas } = server.replication;
    if (isReplica || replicas.count > 0) this.#followedUs = machine.world.nowUs;
    let heard = 0;
    for (const { ackMs, isOnline } of replicas.all()) if (isOnline) heard = Math.max(heard, ackMs);
    if (heard !== this.#heard) this.member.heardUs = machine.world.nowUs;
    this.#heard = heard;
    let isBlocked = false;
    if (isReplica) {
      for (const { blocked, isPrimary } of server.engine.sessions.values()) {
        // Clients paused by a shutdown or by FAILOVER do not count as blocked on data.
        const hasEnd = blocked?.ended !== undefined && blocked.ignoresClientUnblock !== true;
        const isHeldBack = blocked?.type === undefined && !hasEnd;
        isBlocked ||= !isHeldBack && !isPrimary;
      }
    }
    // A client blocked on data must be unblocked when the server becomes a replica (I11).
    if (isBlocked && this.#blockedBefore) {
      this.#stage.observer.report('I11', `a client waits at ${this.member.name}, a replica`);
    }
    this.#blockedBefore = isBlocked;
  }
}
