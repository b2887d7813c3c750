/**
 * Takes over the commands that change the cluster's settings, on the leader of the client's shard.
 * It has the controller make each change, and replies when every reachable shard has committed it.
 * In a cluster of one shard, the commands run as in a plain group and are only counted.
 *
 * (1) A request to the controller names the version that it follows. One that is delayed until its
 *     client has given up therefore cannot undo a later change.
 * (2) A request is repeated only if it has not run.
 * (3) A change that may revoke access succeeds only if the unreachable shards have it too.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { Args, joinRequest } from '../../../database/engine/args.ts';
import type { Command } from '../../../database/engine/command.ts';
import { raftMembersMax } from '../../../database/engine/config/directives/raft.ts';
import { kept } from '../../../database/engine/gates/gate.ts';
import type { Session } from '../../../database/engine/session.ts';
import { isAccess, printable } from '../../raft/settings/names.ts';
import { type Dropped, reportName } from '../../raft/settings/removals.ts';
import type { SettingChange } from '../../raft/storage/record.ts';
import { eraOf, type ShardId } from '../map/shard-map.ts';
import type { ShardLeader } from '../shard-leader.ts';
import { errorOf, isClusterDirective, isClusterSetting } from './settings-copy.ts';
import { type Change, SettingsMaker } from './settings-maker.ts';

const retryMs = 20;
const editsPeriodMs = 1000;
/** A reply that holds the settings must fit into a link between shards. */
const wordBytesMax = 16 * 1024 * 1024;
const unknownOutcome = "ERR The change of the cluster's settings may or may not have been made";

const grantingRule = /^(?:[+~&%]|(?:on|nopass|allkeys|allchannels|allcommands)$)/i;

const refused = (why: string): string => `ERR Can't change the cluster's settings: ${why}`;

interface Job extends Change {
  readonly session?: Session;
  readonly mayRevoke: boolean;
  readonly deadlineMs: number;
  /** Takes the reply in RESP. */
  readonly done: (reply: string, isMade: boolean) => void;
}

export class SettingsChanges {
  readonly maker: SettingsMaker;
  readonly #leader: ShardLeader;
  /** The first job is under way. */
  readonly #jobs: Job[] = [];
  #editsDueMs = 0;
  #editsError: string | undefined;

  constructor(leader: ShardLeader) {
    this.#leader = leader;
    this.maker = new SettingsMaker(leader);
  }

  /** The last check before a command that may change settings runs or is queued. */
  intercept(session: Session, command: Command): string | undefined {
    const { server, state } = this.#leader.shard;
    const { args } = server.engine.context;
    const { name } = command;
    // Before it has joined, a group may need another password to do so.
    if (state?.map === undefined || session.isPrimary) return undefined;
    const scope = name === 'exec' ? this.#scopeOfQueue(session) : this.#scopeOf(name, args);
    if (scope === 'local' || this.#staysHere()) return undefined;
    if (this.#leader.shard.phase === 'removed')
      return refused('this shard was removed from the cluster');
    if (this.#leader.shard.admission.isClosed) return refused('this shard does not have them yet');
    if (scope === 'mixed') return refused('set local directives in a CONFIG SET of their own');
    if (session.transaction !== undefined || session.isScript) {
      return refused('a transaction or script cannot span shards');
    }
    for (let i = 0; i < args.count; i++)
      if (args.length(i) > wordBytesMax) return refused('an argument is longer than 16 MB');
    if (name !== 'acl|load') return this.#hold(session, command, args.texts(0));
    const { error, path, text } = this.#leader.raft.router.aclFiles.of(session);
    if (error !== '') return `ERR Error loading ACLs, opening file '${path}': ${error}`;
    return path === '' ? undefined : this.#hold(session, command, [path, text]);
  }

  #scopeOf(name: string, args: Args): 'local' | 'cluster' | 'mixed' {
    const { server } = this.#leader.shard;
    if (name === 'ft.config') return args.count > 1 && args.is(1, 'set') ? 'cluster' : 'local';
    if (name !== 'config|set') return 'cluster';
    const scopes = new Set<boolean>();
    for (let i = 2; i < args.count; i += 2) {
      const directive = args.length(i) > wordBytesMax ? '' : args.word(i);
      if (server.config.find(directive) === undefined) return 'local';
      scopes.add(isClusterDirective(server.config, directive));
    }
    return scopes.size > 1 ? 'mixed' : scopes.has(true) ? 'cluster' : 'local';
  }

  /** A shard may have joined since the commands were queued. */
  #scopeOfQueue({ transaction }: Session): 'local' | 'cluster' {
    const isShared = transaction?.queue.commands.some(({ name, traits }, i) => {
      if (!traits.includes('settings')) return false;
      const { bounds, bytes, count } = transaction.queue.at(i);
      const args = new Args();
      args.set(bytes, bounds, count);
      return this.#scopeOf(name, args) !== 'local';
    });
    return isShared === true ? 'cluster' : 'local';
  }

  /** If this is the only shard, counts the change that is about to be made and returns true. */
  #staysHere(): boolean {
    const { gossip, settings } = this.#leader;
    const isAlone = gossip.others.length === 0 && this.maker.isReady;
    if (isAlone) settings.count();
    return isAlone;
  }

  #hold(session: Session, command: Command, words: readonly string[]): string {
    const { engine } = this.#leader.server;
    const origin = `client ${session.carrier.remoteAddress} (${session.user?.name})`;
    let result: Uint8Array = new Uint8Array(0);
    // The slow log gets only the name, because the arguments may hold passwords.
    const name = joinRequest(command.name.split('|').map((word) => latin1Bytes(word)));
    engine.blocking.blockWithoutKeys(session, {
      command: { command, ...name },
      deadlineMs: 0,
      ignoresClientUnblock: true,
      ended: () => engine.replyOf(session).raw(result, 0, result.length),
    });
    const { blocked } = session;
    const done = (reply: string): void => {
      result = latin1Bytes(reply);
      if (session.blocked === blocked) engine.unblock(session, errorOf(reply));
    };
    const mayRevoke = this.#mayRevoke(command.name, words);
    this.#add({ kind: command.name, words, origin, session, mayRevoke, done });
    return kept;
  }

  /** Judges the request instead of its effect, so that a repetition gets the same error. */
  #mayRevoke(name: string, words: readonly string[]): boolean {
    const { server, settings } = this.#leader;
    const { users } = server.engine.acl;
    if (name === 'config|set') return words.some((word) => /^requirepass$/i.test(word));
    if (name !== 'acl|setuser' && name !== 'acl|setrole') return name.startsWith('acl|');
    const isNew = (name === 'acl|setuser' ? users : users.roles).get(words[2]) === undefined;
    return (!isNew || settings.lags) && !words.slice(3).every((rule) => grantingRule.test(rule));
  }

  /** A member sends its edits again and again, until the group's state says that they were made. */
  takesEdits(edits: readonly SettingChange[], origin: string, runId: string): boolean {
    const { nowMs, shard } = this.#leader;
    if (shard.state?.map === undefined) return false;
    const own = edits.filter(([name]) => !isClusterSetting(shard, name));
    const others = edits.filter(
      ([name, value]) => value !== undefined && isClusterSetting(shard, name),
    );
    shard.raft.settings.configure(own, origin);
    if (nowMs < this.#editsDueMs || others.length === 0) return true;
    if (shard.admission.isClosed || shard.phase === 'removed') return true;
    if (runId === '' || shard.state.edited?.includes(runId)) return true;
    const done = (reply: string, isMade: boolean): void => {
      const { state } = this.#leader;
      const edited = [...(state.edited ?? []), runId].slice(-raftMembersMax);
      if (isMade) shard.change({ ...state, edited });
      const error = errorOf(reply);
      if (error !== undefined && error !== this.#editsError) {
        this.#leader.log('warning', `Can't apply ${origin} to the cluster: ${printable(error)}`);
      }
      this.#editsError = error;
      this.#editsDueMs = this.#leader.nowMs + editsPeriodMs;
    };
    this.#editsDueMs = Number.POSITIVE_INFINITY;
    const words = [JSON.stringify(others.map(([name, value]) => [name, value]))];
    const mayRevoke = others.some(([name]) => isAccess(name));
    this.#add({ kind: 'edits', words, origin, mayRevoke, done });
    return true;
  }

  passOnRemovals(dropped: Dropped): Dropped {
    const { shard } = this.#leader;
    if (shard.state?.map === undefined) return {};
    const entries = Object.entries(dropped);
    const shared = entries.filter(([name]) => isClusterSetting(shard, name));
    const isMember = !shard.admission.isClosed && shard.phase !== 'removed';
    if (shared.length > 0 && isMember && this.#jobs.length === 0) {
      const report = { shard: shard.state.id, dropped: Object.fromEntries(shared) };
      const words = [JSON.stringify([[reportName, JSON.stringify(report)]])];
      this.#add({ kind: 'edits', words, origin: reportName, mayRevoke: false, done() {} });
    }
    return Object.fromEntries(entries.filter((entry) => !shared.includes(entry)));
  }

  #add(job: Omit<Job, 'deadlineMs'>): void {
    this.#jobs.push({ ...job, deadlineMs: this.#deadlineMs });
    if (this.#jobs.length === 1) this.#leader.after(0, () => this.#submit());
  }

  get #deadlineMs(): number {
    return this.#leader.nowMs + this.#leader.server.config.integer('raft-wait-timeout');
  }

  #submit(): void {
    const { gossip, map, settings, state } = this.#leader;
    const [job] = this.#jobs;
    const { controller } = map.plan;
    const unready = `the controller, shard ${controller}, is waiting for other shards`;
    if (job.session?.isClosed) this.#fail(refused('the client has gone'));
    else if (settings.isController) {
      const reply = this.maker.make(job);
      if (reply === undefined) this.#retry(unready);
      else this.#spread(reply, this.#leader.state.settings);
    } else if (state.unreachable.includes(controller)) {
      this.#fail(refused(`the controller, shard ${controller}, is unreachable`));
    } else {
      const change = [`${map.settings}`, job.origin, job.kind, ...job.words];
      gossip
        .linkTo(controller)
        .ask(['SHARDLINK', 'CHANGE', ...change, gossip.mapText], (reply, outcome) => {
          const parts = settings.partsOf(controller, reply);
          if (typeof parts !== 'string') {
            if (parts.text === '') this.#retry(unready);
            else this.#spread(parts.text, parts.version);
          } else if (reply.is === 'error' && outcome !== 'unknown') {
            this.#retry(`the controller is unavailable. ${parts}`);
          } else this.#fail(`${unknownOutcome}. ${parts}`);
        });
    }
  }

  #retry(why: string): void {
    if (this.#leader.nowMs >= this.#jobs[0].deadlineMs) this.#fail(refused(why));
    else this.#leader.after(retryMs, () => this.#submit());
  }

  /** Replies once this shard and all reachable ones have the version. */
  #spread(reply: string, version: number): void {
    const leader = this.#leader;
    const { gossip, settings, shard } = leader;
    const deadlineMs = this.#deadlineMs;
    const asked = new Set<ShardId>();
    /** The versions that the shards had at their latest answers. */
    const versions = new Map<ShardId, number | undefined>();
    const advance = (): void => {
      const { id: own, unreachable } = leader.state;
      versions.set(own, shard.committed?.settings);
      const awaited = [own, ...gossip.others].filter((id) => {
        return !unreachable.includes(id) && (versions.get(id) ?? 0) < version;
      });
      if (eraOf(leader.map.settings) !== eraOf(version)) {
        this.#fail(`${unknownOutcome}. The controller was replaced by force`);
      } else if (awaited.length === 0 || leader.nowMs >= deadlineMs) {
        const late = awaited.find((id) => versions.get(id) !== undefined);
        const silent = leader.map.plan.shards.find((id) => (versions.get(id) ?? 0) < version);
        const partly = (why: string): void =>
          this.#fail(`ERR The change was made, but shard ${why}; see SHARD STATUS`, true);
        if (late !== undefined) partly(`${late} lacks it`);
        else if (silent === undefined || !this.#jobs[0].mayRevoke) this.#finish(reply);
        else partly(`${silent} is unreachable and may still allow the earlier access`);
      } else {
        const isHere = !awaited.includes(own);
        if (settings.lags && !settings.isController) settings.fetch(leader.map.plan.controller);
        for (const id of isHere ? awaited.filter((one) => !asked.has(one)) : []) {
          asked.add(id);
          settings.exchange(id, (theirs) => {
            asked.delete(id);
            versions.set(id, theirs);
          });
        }
        leader.after(retryMs, advance);
      }
    };
    if (errorOf(reply) === undefined) advance();
    else this.#finish(reply);
  }

  #fail(error: string, isMade = false): void {
    this.#finish(`-${error}\r\n`, isMade);
  }

  #finish(reply: string, isMade = errorOf(reply) === undefined): void {
    const job = this.#jobs.shift();
    if (this.#jobs.length > 0) this.#leader.after(0, () => this.#submit());
    job?.done(reply, isMade);
  }

  /** As after any write whose outcome is unknown, the clients are disconnected. */
  close(): void {
    for (const { session } of this.#jobs.splice(0)) session?.carrier.close('now');
  }
}
