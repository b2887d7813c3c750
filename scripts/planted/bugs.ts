/**
 * The bugs that `npm run plant` injects to check that the simulator detects them. They include
 * known Redis bugs, adapted to this code, and bugs that the simulator has found in Starling. Each
 * entry gives a fragment of source code (`text`) and its faulty replacement (`by`).
 *
 * (1) `text` occurs exactly once in the file; a space in it matches any white space. Update the
 *     entry when that code changes.
 * (2) `about` is the Redis issue or commit, or another reason for the entry.
 */

import { plantedGrowthBugs } from './growth-bugs.ts';
import { plantedMatrixBugs } from './matrix-bugs.ts';
import { plantedRaftBugs } from './raft-bugs.ts';
import { plantedRollbackBugs } from './rollback-bugs.ts';
import { plantedShardBugs } from './shard-bugs.ts';
import { plantedSliceBugs } from './slice-bugs.ts';
import { plantedSnapshotBugs } from './snapshot-bugs.ts';

export interface PlantedBug {
  readonly name: string;
  readonly about: string;
  /** Relative to `src/`. */
  readonly file: string;
  readonly text: string;
  readonly by: string;
  /** The simulation to run. The default is the replication simulation. */
  readonly world?: '--cluster' | '--maintenance' | '--raft' | '--sentinels' | '--shards';
  /** The kind of scenario. By default, each seed chooses one. */
  readonly profile?: string;
  /**
   * A test, relative to `src/`, that must fail when the bug is injected. If no test is named, the
   * simulator must fail for at least one seed.
   */
  readonly test?: string;
  /** A part of the command matrix that must fail instead, as regular expressions. */
  readonly matrix?: { readonly cases: string; readonly commands: string };
}

const history = 'topologies/replication/history.ts';
const stream = 'topologies/replication/replica/stream.ts';
const link = 'topologies/replication/replica/primary-link.ts';
const replication = 'topologies/replication/replication.ts';
const roleChange = 'topologies/replication/role-change.ts';
const replicas = 'topologies/replication/primary/replicas.ts';

export const plantedBugs: readonly PlantedBug[] = [
  {
    name: 'half a transaction is counted and forwarded',
    about: 'redis #3899',
    file: stream,
    text: 'if (this.#session.transaction === undefined) {',
    by: 'if (true) {',
  },
  {
    name: 'an interrupted transaction stays open',
    about: 'redis 6bc6bd4c3',
    file: stream,
    text: 'this.#engine.discard(this.#session);',
    by: '{}',
  },
  {
    name: 'half a command is left over from the last connection',
    about: 'redis 806905627',
    file: stream,
    text: 'this.#parser.forget(); this.#unitBytes = 0; this.#start = 0; this.#end = 0;',
    by: 'this.#parser.forget(); this.#unitBytes = 0;',
  },
  {
    name: 'a reconnecting replica requests an offset before its last PING',
    about: 'redis #7314',
    file: link,
    text: '{ id: history.id, offset: history.offset } : undefined',
    by: '{ id: history.id, offset: Math.max(0, history.offset - 14) } : undefined',
  },
  {
    name: 'sub-replicas keep their data when their primary gets a full sync',
    about: 'redis #2694',
    file: replication,
    text: 'ownKeys?.clear(); this.replicas.disconnectAll();',
    by: 'ownKeys?.clear();',
  },
  {
    name: 'a primary that starts from a file keeps the old replication ID',
    about: 'redis #4316',
    file: history,
    text: 'this.secondId = id; this.secondOffset = offset + 1;',
    by: 'this.id = id;',
  },
  {
    name: 'a resume point in the AOF is used although commands follow it',
    about: 'a primary that lost the end of its AOF must not continue its history',
    file: 'database/persistence/aof/replay.ts',
    text: 'this.resumePoints.point = undefined;',
    by: '',
    test: 'platforms/sim/persistence/aof-resume.test.ts',
  },
  {
    name: 'a replica that was restarted has forgotten the database of the stream',
    about: 'redis 2eca8aed1',
    file: replication,
    text: 'Math.max(0, this.savedPosition.origin.database)',
    by: '0',
  },
  {
    name: 'a sub-replica forgets the database of the stream',
    about: 'valkey #2188',
    file: replication,
    text: 'link.session.database = database;',
    by: '',
  },
  {
    name: 'a promoted replica counts the age of its backlog from its start',
    about: 'redis 8d9dff84c',
    file: roleChange,
    text: 'replication.replicas.noneSinceMs = engine.keyspace.nowMs;',
    by: '',
  },
  {
    name: 'a replica acknowledges the received offset instead of the applied one',
    about: 'redis #9448',
    file: link,
    text: '[0] : [offset,',
    by: '[0] : [this.readOffset,',
  },
  {
    name: 'an up-to-date replica gets a full sync',
    about: 'redis #1271',
    file: history,
    text: 'wanted - 1 > backlog.end',
    by: 'wanted - 1 >= backlog.end',
  },
  {
    name: 'a replica forgets its offset before the new data has arrived',
    about: 'redis #9398',
    file: link,
    text: "this.machine.state = 'transfer';",
    by: "this.machine.state = 'transfer'; this.machine.canResume = false;",
  },
  {
    name: 'a promoted replica writes under the id of its primary',
    about: 'redis 2ca217536',
    file: roleChange,
    text: 'replication.switchId(newId, history.offset);',
    by: '',
  },
  {
    name: 'the second replication ID is valid for one byte too many',
    about: 'redis, shiftReplicationId',
    file: history,
    text: 'this.secondId = this.id; this.secondOffset = this.offset + 1;',
    by: 'this.secondId = this.id; this.secondOffset = this.offset + 2;',
  },
  {
    name: 'the second replication ID is valid for one byte too few',
    about: 'redis, masterTryPartialResynchronization',
    file: history,
    text: 'wanted > this.secondOffset',
    by: 'wanted >= this.secondOffset',
  },
  {
    name: 'the second replication ID is valid at any offset',
    about: 'redis, masterTryPartialResynchronization',
    file: history,
    text: 'wanted > this.secondOffset',
    by: 'false',
  },
  {
    name: 'a partial resync is accepted from before the backlog',
    about: 'redis #5135',
    file: history,
    text: "if (wanted - 1 < backlog.start) return 'behindBacklog';",
    by: 'backlog.blockAt = ((at) => (o) => at.call(backlog, Math.max(o, backlog.start)))(backlog.blockAt);',
  },
  {
    name: 'expired keys are left out of a disk-based full sync',
    about: 'redis #4950',
    file: 'topologies/replication/replica/reception.ts',
    text: '...options, aux',
    by: '...options, aux, dropsExpired: isLive',
  },
  {
    name: 'a replica that is restarted leaves expired keys out',
    about: 'redis 0578157d5',
    file: 'server/persistence/data-loading.ts',
    text: 'dropsExpired: config.replicaOf() === undefined',
    by: 'dropsExpired: true',
  },
  {
    name: 'expiry times are propagated as relative times',
    about: 'redis #5171',
    file: 'database/commands/string/string.ts',
    text: 'if (ctx.isFed && ((flags & optionFlags.pxAt) === 0 || match !== 0)) {',
    by: 'if (false) {',
  },
  {
    name: 'a replica returns expired keys',
    about: 'redis #1768',
    file: replication,
    text: "? 'delete' : 'hide'",
    by: "? 'delete' : 'off'",
  },
  {
    name: 'a replica deletes keys by its own clock',
    about: 'redis #9572',
    file: replication,
    text: ' loading.expiryMode = this.expiryMode;',
    by: " loading.expiryMode = 'delete';",
  },
  {
    name: 'transactions are propagated as single commands',
    about: 'redis #8097',
    file: 'database/engine/feed.ts',
    text: 'if (commands === 1 || !isAtomic)',
    by: 'if (true)',
  },
  {
    name: 'a client stays blocked on a key when its server becomes a replica',
    about: 'redis #7526',
    file: 'topologies/replication/role.ts',
    text: "{ do: 'disconnectBlockedClients' },",
    by: '',
  },
  {
    name: 'WAIT is satisfied by an older write',
    about: 'redis #12220',
    file: 'topologies/replication/primary/waits.ts',
    text: 'offset: writer.writtenOffset',
    by: 'offset: writer.writtenOffset - 200',
  },
  {
    name: 'writes queued on a primary run after it has become a replica',
    about: 'redis #5667',
    file: 'database/engine/gates/gate.ts',
    text: 'return isWhole ? command.flags : command.flags | transaction.flags;',
    by: 'return command.flags;',
  },
  {
    name: 'a primary without live replicas accepts writes that min-replicas-to-write forbids',
    about: 'redis, N6 of asynchronous replication',
    file: replicas,
    text: 'this.lagSeconds(replica) <= lagMax',
    by: 'true',
  },
  {
    name: 'the hash of a key stays cached when its client blocks',
    about: 'found by the simulator',
    file: 'server/clients/request-runner.ts',
    text: 'engine.keyspace.hasher.forget();',
    by: 'if (at === position) engine.keyspace.hasher.forget();',
    test: 'server/request-batch.test.ts',
  },
  {
    name: 'writes paused by a shutdown run before it ends',
    about: 'found by the simulator',
    file: 'database/engine/engine.ts',
    text: 'this.pause.freeze();',
    by: '',
    test: 'platforms/sim/replication/replica.test.ts',
  },
  {
    name: 'WAIT counts a replica twice that has lost its power',
    about: 'found by the simulator',
    file: replicas,
    text: ' && !this.#isCounted(replica, counts)',
    by: '',
  },
  {
    name: 'replies are sent before the fsync of appendfsync always',
    about: 'redis 50571f573, #9678',
    file: 'server/runtime.ts',
    text: 'this.settleChanges(this.#flushing.length, turnEnd);',
    by: `this.barrier.submit = () => {};
      this.#flushing.drain((early) => early.flush(turnEnd));
      this.settleChanges(0, turnEnd);`,
    test: 'platforms/sim/persistence/append-only-crash.test.ts',
  },
  {
    name: 'votes of any epoch make a Sentinel the leader',
    about: 'redis #2230',
    file: 'topologies/sentinel/election.ts',
    text: 'vote.leader === state.myId && vote.leaderEpoch === epoch',
    by: 'vote.leader === state.myId',
    world: '--sentinels',
  },
  {
    name: 'a Sentinel votes again after a restart',
    about: 'redis #8229',
    file: 'topologies/sentinel/config-lines.ts',
    text: "lines.push(['leader-epoch', name, primary.leaderEpoch]);",
    by: '',
    test: 'platforms/sim/sentinel/commands.test.ts',
  },
  {
    name: 'the primary is saved as its own replica',
    about: 'redis c20218eb',
    file: 'topologies/sentinel/config-lines.ts',
    text: 'isPrimary ? primary.address : replica.address',
    by: 'replica.address',
    world: '--sentinels',
  },
  {
    name: 'an old hello message moves the primary',
    about: 'invariant I47',
    file: 'topologies/sentinel/hello.ts',
    text: 'hello.configEpoch > primary.configEpoch',
    by: 'hello.configEpoch >= primary.configEpoch',
    world: '--sentinels',
  },
  {
    name: 'a hello message of an earlier epoch moves the primary',
    about: 'invariant I47',
    file: 'topologies/sentinel/hello.ts',
    text: 'hello.configEpoch > primary.configEpoch',
    by: 'hello.configEpoch !== primary.configEpoch',
    world: '--sentinels',
  },
  {
    name: 'a Sentinel tries again at once',
    about: 'invariant I49',
    file: 'topologies/sentinel/failover.ts',
    text: 'failoverStartMs + attemptPeriods * timeoutMsOf(primary)',
    by: 'failoverStartMs',
    world: '--sentinels',
  },
  {
    name: 'a former primary is left alone when it comes back',
    about: 'redis, invariant I48',
    file: 'topologies/sentinel/reports.ts',
    text: "if (sendReplicaOf(state, replica, primary.address)) { state.event('notice', '+convert-to-slave', replica);",
    by: 'if (false) {',
    world: '--sentinels',
  },
  {
    name: 'a Sentinel continues a failover that a later one has superseded',
    about: 'redis #2370, found by the simulator',
    file: 'topologies/sentinel/hello.ts',
    text: 'const from = primary.currentAddress; if (state.isAt(from, host, port) && from === primary.address)',
    by: 'const from = primary.address; if (state.isAt(from, host, port))',
    test: 'platforms/sim/sentinel/failover.test.ts',
  },
  {
    name: 'a Sentinel sends no PING while it waits for INFO',
    about: 'redis #2819, 266e6423b',
    file: 'topologies/sentinel/health.ts',
    text: 'askInfo(state, about); const pingMs',
    by: "askInfo(state, about); if ('infoMs' in about && about.infoAskedMs > about.infoMs) return; const pingMs",
    test: 'platforms/sim/sentinel/failover.test.ts',
  },
  {
    name: 'a Sentinel makes a promoted replica replicate from itself',
    about: 'redis b9a153034',
    file: 'topologies/sentinel/reconfiguration.ts',
    text: 'let inProgress = replicas.filter(isInProgress).length;',
    by: "let inProgress = replicas.filter(isInProgress).length; if (inProgress === 0) state.ask(promoted, 'none', 'SLAVEOF', promoted.address.ip, promoted.address.port);",
    world: '--sentinels',
  },
  {
    name: 'a Sentinel that was replaced counts as a voter for ever',
    about: 'redis #9240, #6194, #5784',
    file: 'topologies/sentinel/hello.ts',
    text: 'replaceAt(state, primary, host, port);',
    by: '[];',
    world: '--sentinels',
  },
  {
    name: 'a Sentinel gives a vote that it could not save',
    about: 'redis #10151',
    file: 'topologies/sentinel/commands.ts',
    text: "report.leader === '' || machine.save()",
    by: 'true',
    test: 'platforms/sim/sentinel/commands.test.ts',
  },
  {
    name: 'a Sentinel replies OK although its file cannot be written',
    about: 'redis #8229, #10151',
    file: 'topologies/sentinel/machine.ts',
    text: 'if (!machine.save())',
    by: 'machine.save(); if (false)',
    test: 'platforms/sim/sentinel/commands.test.ts',
  },
  {
    name: 'a Sentinel writes a file with which it cannot start',
    about: 'redis #11775, #7760',
    file: 'topologies/sentinel/config-lines.ts',
    text: "lines.push(['config-epoch', name, primary.configEpoch]);",
    by: "lines.push(['config-epoch', primary.configEpoch, name]);",
    world: '--sentinels',
  },
  {
    name: 'a password injects lines into the file of a Sentinel',
    about: 'redis #14970',
    file: 'topologies/sentinel/config-lines.ts',
    text: 'quoteIfNeeded(String(word))',
    by: 'String(word)',
    test: 'platforms/sim/sentinel/commands.test.ts',
  },
  {
    name: 'a Sentinel acts in TILT',
    about: 'invariant I50',
    file: 'topologies/sentinel/sentinel.ts',
    text: 'if (state.isTilted) return; checkObjectivelyDown',
    by: 'checkObjectivelyDown',
    world: '--sentinels',
  },
  {
    name: 'a replica is promoted although its primary refuses to hand over now',
    about: 'two operators at once, invariant I53',
    file: 'topologies/sentinel/handover.ts',
    text: 'if (!hasAnswered(primary)) return wait; const hasFailed',
    by: "if (refusal !== '') return { do: 'skipHandover', reason: refusal }; if (!hasAnswered(primary)) return wait; const hasFailed",
    world: '--sentinels',
  },
  {
    name: 'a planned failover waits for a primary that hangs',
    about: 'found with real processes',
    file: 'topologies/sentinel/handover.ts',
    text: 'const silenceMsMin = 750;',
    by: 'const silenceMsMin = 20_000;',
    test: 'platforms/sim/sentinel/failover.test.ts',
  },
  {
    name: 'a primary hands over however late it reads the request',
    about: 'found with real processes',
    file: 'topologies/replication/primary/handover.ts',
    text: 'beforeMs !== undefined && nowMs > beforeMs',
    by: 'false',
    test: 'platforms/sim/sentinel/failover.test.ts',
  },
  {
    name: 'two primaries of one epoch stay',
    about: 'two operators while the primary hangs, invariant I48',
    file: 'topologies/sentinel/hello.ts',
    text: 'else if (winsEpochTie(state, primary, hello))',
    by: 'else if (false)',
    world: '--sentinels',
  },
  {
    name: 'Sentinels promote the replica with the least data',
    about: 'invariant I52',
    file: 'topologies/sentinel/choose-replica.ts',
    text: 'return other.offset - one.offset;',
    by: 'return one.offset - other.offset;',
    world: '--sentinels',
  },
  {
    name: 'Sentinels treat a host name and its address as two servers',
    about: 'redis #10146, #11590, #8300',
    file: 'topologies/sentinel/state.ts',
    text: 'return ip !== undefined && ip === address.ip;',
    by: 'return false;',
    test: 'platforms/sim/sentinel/failover.test.ts',
  },
  {
    name: 'a Sentinel treats a loading primary as available',
    about: 'redis #9438',
    file: 'topologies/sentinel/health.ts',
    text: 'return isRebooting && nowMs - rebootedMs > rebootDownAfterMs;',
    by: 'return false;',
    test: 'platforms/sim/sentinel/failover.test.ts',
  },
  {
    name: 'a primary votes twice in an epoch when its power failed',
    about: 'redis 9176f4b94',
    file: 'topologies/cluster/cluster.ts',
    text: 'isSynced: this.#isUnsynced }',
    by: 'isSynced: false }',
    world: '--cluster',
  },
  {
    name: 'a candidate is not told why its epoch is refused',
    about: 'valkey #2178',
    file: 'topologies/cluster/election/voter.ts',
    text: 'reception.update(candidate, owner);',
    by: '',
    world: '--cluster',
  },
  {
    name: 'shards that fail together request votes at once, and a loser waits four node timeouts',
    about: 'valkey #1018 and #1009; Starling 0.7.0',
    file: 'topologies/cluster/election/election.ts',
    text: 'if (cluster.manual.mayStart) return Math.max(startMs, retryMs);',
    by: `if (cluster.manual.mayStart) return Math.max(startMs, retryMs);
      if (rounds >= 0) return latest ? latest.startMs + 2 * electionMs(cluster) : startMs;`,
    world: '--cluster',
    profile: 'zones',
  },
  {
    name: 'a voter refuses the replica that it has just voted for',
    about: 'valkey #1305 and #1356; Starling 0.7.0',
    file: 'topologies/cluster/election/voter.ts',
    text: 'vote.candidate === candidate ||',
    by: '',
    test: 'topologies/cluster/election/election.test.ts',
  },
  {
    name: 'a voter grants the request of a sibling while the first candidate may have won',
    about: 'valkey #2683',
    file: 'topologies/cluster/election/voter.ts',
    text: 'if (leftMs > 0) return',
    by: 'if (leftMs < 0) return',
    test: 'topologies/cluster/election/election.test.ts',
  },
  {
    name: 'a replica leaves its primary to one that has none of its data',
    about: 'found by the simulator',
    file: 'topologies/cluster/replica-migration.ts',
    text: 'replica.offset > 0 || isEmpty',
    by: 'true',
    test: 'topologies/cluster/scenarios.test.ts',
  },
  {
    name: 'a takeover does not bump the epoch',
    about: 'redis #10798',
    file: 'topologies/cluster/manual-failover.ts',
    text: 'cluster.bumpEpoch();',
    by: '',
    world: '--cluster',
  },
  {
    name: 'primaries without slots decide who has failed',
    about: 'valkey #634',
    file: 'topologies/cluster/failures.ts',
    text: 'reports.keys()].filter(({ isVoter }) => isVoter)',
    by: 'reports.keys()]',
    world: '--cluster',
  },
  {
    name: 'a slot that was given up stays bound to its former owner',
    about: 'redis #12336',
    file: 'topologies/cluster/slot-map.ts',
    text: 'owner === undefined || this.unclaimed.has(slot)',
    by: 'owner === undefined',
    world: '--cluster',
  },
  {
    name: 'primaries with the same epoch both keep it',
    about: 'redis #1799',
    file: 'topologies/cluster/roles.ts',
    text: 'if (other.configEpoch !== myself.configEpoch || other.id <= myself.id)',
    by: 'if (true)',
    test: 'topologies/cluster/scenarios.test.ts',
  },
  {
    name: 'a primary that cannot reach the majority keeps serving',
    about: 'invariant I31',
    file: 'topologies/cluster/health.ts',
    text: 'const isOk = !isMinority &&',
    by: 'const isOk =',
    world: '--cluster',
  },
  {
    name: 'maintenance: CLUSTER FAILOVER promotes a new replica before its first sync',
    about: 'a bug of 0.1.0',
    file: 'topologies/cluster/manual-failover.ts',
    text: '!this.awaitsData || !isLinkUp ||',
    by: '!this.awaitsData ||',
    world: '--maintenance',
    profile: 'cluster',
  },
  {
    name: 'maintenance: SENTINEL FAILOVER promotes a replica that waits for a full sync',
    about: 'a bug of 0.2.0',
    file: 'topologies/sentinel/handover.ts',
    text: "return isLate ? { do: 'abort', reason: 'no-good-slave' } : wait;",
    // `isForced` is cleared because the selection has a second check for requested failovers.
    by: "if (!isLate) return wait; primary.isForced = false; return { do: 'skipHandover', reason: '' };",
    world: '--maintenance',
    profile: 'sentinels',
  },
  {
    name: 'maintenance: SIGTERM is dropped during the initial AOF rewrite',
    about: 'a bug of 0.2.0',
    file: 'server/shutdown.ts',
    text: 'if (!this.#waitsForAof(options)) this.run(options, () => {});',
    by: 'this.run(options, () => {}); this.#asked = undefined;',
    world: '--maintenance',
    profile: 'replication',
  },
  {
    name: 'maintenance: a full sync cancels the final save of a replica',
    about: 'found by the simulator',
    file: 'server/shutdown.ts',
    text: 'link?.drop();',
    by: '{}',
    world: '--maintenance',
    profile: 'replication',
  },
  {
    name: 'a slot migration loses what scripts write to undeclared keys',
    about: 'a bug of 0.6.0',
    file: 'database/engine/waiting/moving-keys.ts',
    text: "const isProgram = command.group === 'scripting' || command.group === 'module';",
    // Three mechanisms prevent the loss, and the bug turns them all off.
    by: `const isProgram = false;
      this.#engine.keyspace.observers.remove(this);
      this.isNamedBy = () => false;
      if (positions.count > 0) return MovingKeys.prototype.isNamedBy.call(this, command, request);`,
    world: '--cluster',
    profile: 'moves',
  },
  ...plantedRaftBugs,
  ...plantedRollbackBugs,
  ...plantedShardBugs,
  ...plantedSliceBugs,
  ...plantedSnapshotBugs,
  ...plantedMatrixBugs,
  ...plantedGrowthBugs,
];
