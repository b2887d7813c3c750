/**
 * Checks the rollback rule, and which file is loaded. The checks use the servers' keys and what the
 * operator did, and none of the IDs and offsets by which the servers decide.
 *
 *   O1  a replica asks to replace its primary only if the primary has not synced since it started,
 *       and loaded nothing or an older state of the replica's data, from a file of its own
 *   O2  a replica waits for an operator only if the primary lacks semi-synchronous writes
 *   O3  a primary takes no write while a replica is waiting to replace it, if a failover can happen
 *   O4  a server starts with the data of the file that its configuration selects
 *   O6  if a replica gives up data for what its primary loaded, the primary's log says why
 */
import { latin1 } from '../../../common/base/bytes.ts';
import type { Server } from '../../../server/server.ts';
import { keyAt, keyLength } from '../../../storage/structures/record.ts';
import type { ServerMember } from '../harness/member.ts';
import { Observer } from '../harness/observer.ts';
import {
  canLack,
  canPrecede,
  type DataSet,
  dataInSnapshot,
  describeData,
  isSameData,
} from './data.ts';
import type { Operator } from './operator.ts';

/** One run of a server. */
interface Run {
  readonly startMs: number;
  readonly isRestored: boolean;
  /** What it must load, if that is certain. */
  readonly expected: DataSet | undefined;
  loaded?: DataSet;
  /** What it had when its link to the primary went down. */
  unlinked?: DataSet | undefined;
  unlinkedId?: string;
  /** Its `master_rollback`. */
  state?: string | undefined;
  /** Its request to replace its primary. `data` is what the primary had once it had to know. */
  request?:
    | {
        readonly primary: ServerMember;
        readonly run: string;
        readonly sinceMs: number;
        data?: DataSet;
      }
    | undefined;
}

/** The time for a replica's request to reach its primary. */
const noticeMs = 200;
/**
 * The time for the Sentinels to connect to a replica, and for the replica to repeat its request.
 */
const connectMs = 3000;
/** An operator has promoted a cluster node by force, which may discard data. */
const takeoverLine = /Taking over the master \(user request\)/;
const restoreLine = /The data files count as restored: /;
const olderDataLine = /The data files count as restored: |gives up any writes that this server/;

export class RuleObserver extends Observer<ServerMember> {
  readonly #operator: Operator;
  readonly #members: readonly ServerMember[];
  readonly #runs = new Map<ServerMember, Run>();
  #sentinelStartMs = 0;

  constructor(operator: Operator, members: readonly ServerMember[]) {
    super();
    this.#operator = operator;
    this.#members = members;
  }

  starting(machine: number): void {
    const { servers, settings, site } = this.#operator.deployment;
    if (machine >= servers.length) {
      this.#sentinelStartMs = site.nowMs;
      return;
    }
    const { files, hasAof } = servers[machine];
    const member = this.#members[machine];
    const { latest } = member;
    const isAofThere =
      site.read(machine, 'data/appendonlydir/appendonly.aof.manifest') !== undefined;
    const wasAofOn = files === 'own' && latest?.aof.log.state !== 'off';
    const loadsSnapshot = !isAofThere || !(hasAof || wasAofOn);
    const isAofComplete =
      wasAofOn && latest?.aof.log.state === 'on' && settings.appendfsync === 'always';
    let expected: DataSet | undefined;
    if (loadsSnapshot) expected = dataInSnapshot(site.read(machine, 'data/dump.rdb') ?? '');
    else if (hasAof && isAofComplete && !latest.replication.isReplica) expected = dataOf(latest);
    const isRestored = files === 'restored' && loadsSnapshot;
    this.#runs.set(member, { expected, isRestored, startMs: site.nowMs });
  }

  override check(member: ServerMember): void {
    const { name, server } = member;
    const run = this.#runs.get(member);
    if (server === undefined || run === undefined) return;
    if (run.loaded === undefined) {
      run.loaded = dataOf(server);
      const { expected = run.loaded } = run;
      if (!isSameData(run.loaded, expected)) {
        this.report(
          'O4',
          `${name} loaded ${describeData(run.loaded)}, not ${describeData(expected)}`,
        );
      }
    }
    this.#checkExplanation(member, server, run);
    const state = server.replication.link?.rollback.state;
    if (state === run.state) {
      const isExempt = !server.replication.rollback.isAsking && this.#mayLackQuorum(run);
      if (run.request !== undefined && isExempt) {
        const { primary, run: primaryRun } = run.request;
        run.request = { primary, run: primaryRun, sinceMs: this.#operator.deployment.site.nowMs };
      }
      this.#checkWrites(run);
      return;
    }
    run.state = state;
    run.request = undefined;
    if (state !== undefined) this.#checkDecision(name, server, run);
  }

  #checkExplanation(member: ServerMember, replica: Server, run: Run): void {
    const { link } = replica.replication;
    const kept = run.unlinked;
    if (link === undefined) run.unlinked = undefined;
    else if (link.state !== 'connected') {
      // Only a replica that was in sync is certain to tell its primary how far it had come. At
      // offset 0 it looks like a new one.
      const tells = member.syncState === 'synced' && replica.replication.history.offset > 0;
      const { id } = replica.replication.history;
      if (kept === undefined && tells) [run.unlinked, run.unlinkedId] = [dataOf(replica), id];
      // The replica has loaded the snapshot of a primary that died before the link came up.
      const isOrphaned = this.#primaryOf(replica)?.server === undefined;
      if (isOrphaned && id !== run.unlinkedId) run.unlinked = undefined;
    } else if (kept !== undefined) {
      run.unlinked = undefined;
      const primary = this.#primaryOf(replica);
      const { isRestored, loaded } = (primary && this.#runs.get(primary)) ?? {};
      if (primary?.server?.replication.isReplica !== false || loaded === undefined) return;
      if (primary.syncState === 'synced' || primary.hasLogged(takeoverLine)) return;
      const data = dataOf(replica);
      if (!kept.some((key) => !data.includes(key) && !loaded.includes(key))) return;
      this.count('older data');
      if (!primary.hasLogged(isRestored ? restoreLine : olderDataLine)) {
        this.report('O6', `${member.name} gave up ${describeData(kept)} for ${describeData(data)}`);
      }
    }
  }

  #primaryOf({ replication }: Server): ServerMember | undefined {
    return this.#members.find(({ machine }) => machine.address === replication.link?.host);
  }

  #mayLackQuorum({ startMs }: Run): boolean {
    const { sentinels, site } = this.#operator.deployment;
    const isEarly = site.nowMs < Math.max(startMs, this.#sentinelStartMs) + connectMs;
    return sentinels.some(({ machine }) => isEarly || !site.isRunning(machine));
  }

  #checkDecision(name: string, replica: Server, run: Run): void {
    const { deployment, flushes } = this.#operator;
    const primary = this.#primaryOf(replica);
    const { isRestored, loaded } = (primary && this.#runs.get(primary)) ?? {};
    if (primary?.server === undefined || loaded === undefined) return;
    const data = dataOf(replica);
    const [kept, offered] = [data, loaded].map(describeData);
    const facts = `${name} has ${kept}, and ${primary.name} loaded ${offered}`;
    if (run.state === 'refused') {
      this.count('refusals');
      if (!deployment.settings.isSemiSync || !canLack(loaded, data, flushes))
        this.report('O2', facts);
    } else if (run.state === 'failover') {
      this.count('rollbacks');
      run.request = { primary, run: primary.run, sinceMs: deployment.site.nowMs };
      if (isRestored) this.report('O1', `${facts} from a restored file`);
      else if (primary.syncState === 'synced') this.report('O1', `${facts}, but has synced since`);
      else if (!canPrecede(loaded, data, flushes)) this.report('O1', facts);
    }
  }

  #checkWrites({ request }: Run): void {
    if (request === undefined) return;
    const { name, run, server } = request.primary;
    if (server === undefined || run !== request.run || server.replication.isReplica) return;
    if (this.#operator.deployment.site.nowMs < request.sinceMs + noticeMs) return;
    const data = dataOf(server);
    request.data ??= data;
    if (!isSameData(data, request.data))
      this.report('O3', `${name} has changed to ${describeData(data)}`);
  }
}

function dataOf({ engine }: Server): DataSet {
  const { arena, databases } = engine.keyspace;
  const refs: number[] = [];
  for (let cursor = 0; cursor >= 0 && databases[0].size > 0;)
    cursor = databases[0].traversal.collect(cursor, refs);
  const keys = refs.map((ref) => {
    const start = arena.base(ref) + keyAt(arena, ref);
    return latin1(arena.bytes(ref), start, start + keyLength(arena, ref));
  });
  return keys.sort();
}
