/**
 * Executes the commands that scripts call. The commands run in a separate session, with the calling
 * client's permissions. They are nested in the command that runs the script, such as EVAL or FCALL
 * (engine/frame.ts).
 */

import { ReplyBuffers } from '../../common/resp/reply-buffers.ts';
import { ReplyWriter } from '../../common/resp/reply-writer.ts';
import { denialText } from '../engine/acl/acl.ts';
import { deniedInDryRun } from '../engine/acl/dry-run.ts';
import type { Command } from '../engine/command.ts';
import { commandFlags } from '../engine/command.ts';
import type { Engine } from '../engine/engine.ts';
import { countError } from '../engine/execute.ts';
import { callInside, type InnerRequest } from '../engine/frame.ts';
import { noCarrier } from '../engine/no-carrier.ts';
import { takes } from '../engine/registry/arity.ts';
import { replyErrors } from '../engine/reply-error.ts';
import { type Carrier, Session } from '../engine/session.ts';
import type { LuaValue } from '../lua/value.ts';
import { ScriptRequest, unknownSite } from './request.ts';
import { propagationTargets, type ScriptRun } from './run.ts';

const carrier: Carrier = { ...noCarrier, remoteAddress: 'lua' };

const noArguments = 'Please specify at least one argument for this redis lib call';
const argumentTypeError = 'Lua redis lib command arguments must be strings or integers';
/** These errors occur before a command is looked up, so the error statistics do not count them. */
export const argumentErrors: ReadonlySet<string> = new Set([noArguments, argumentTypeError]);

const nonLocalError = 'Script attempted to access a non local key in a cluster node';
const crossSlotError = 'Script attempted to access keys that do not hash to the same slot';

const writeOrReplicateFlags = commandFlags.write | commandFlags.mayReplicate;

export class ScriptCalls {
  readonly session: Session;
  readonly #engine: Engine;
  readonly #request = new ScriptRequest();

  constructor(engine: Engine) {
    this.#engine = engine;
    this.session = new Session(0, new ReplyWriter(new ReplyBuffers()), carrier, 0);
    this.session.isAuthenticated = true;
    this.session.isScript = true;
  }

  /** Prepares for a script, which starts in its client's database and with RESP2. */
  begin(caller: Session): void {
    const { session } = this;
    // Some commands check permissions themselves.
    if (session.user !== caller.user) session.user = caller.user;
    session.database = caller.database;
    session.reply.resp = 2;
    session.isAsking = caller.hasAsked;
    session.readsReplicas = caller.readsReplicas;
  }

  /**
   * Runs a command and returns its encoded reply, which is valid until the next call. If the
   * command is refused, returns the reason as a string.
   */
  call(run: ScriptRun, args: readonly LuaValue[], site = unknownSite): Uint8Array | string {
    if (args.length === 0) return noArguments;
    if (!this.#request.set(args, site)) return argumentTypeError;
    const command = site.command ?? this.#find(this.#request);
    if (site.command === undefined) site.found(command);
    return this.#execute(run, command, this.#request);
  }

  /** Like `call`, for a request that is already encoded and has at least one argument. */
  execute(run: ScriptRun, request: InnerRequest): Uint8Array | string {
    return this.#execute(run, this.#find(request), request);
  }

  #execute(
    run: ScriptRun,
    command: Command | undefined,
    request: InnerRequest,
  ): Uint8Array | string {
    const refusal =
      command === undefined
        ? 'Unknown Redis command called from script'
        : this.#refusal(run, command, request);
    if (refusal !== undefined || command === undefined) {
      this.#rejected(command, refusal ?? '');
      return refusal ?? '';
    }
    if (command.isWrite) run.hasWritten = true;
    this.#run(run, command, request);
    return this.#takeReply();
  }

  /** Returns whether ACL permits the command, or an error message if the arguments are invalid. */
  mayRun(run: ScriptRun, args: readonly LuaValue[]): boolean | string {
    if (args.length === 0) return noArguments;
    if (!this.#request.set(args)) return argumentTypeError;
    const command = this.#find(this.#request);
    if (command === undefined) return 'Invalid command passed to redis.acl_check_cmd()';
    const { database, user } = run.caller;
    if (user === undefined) return true;
    const request = this.#request;
    return deniedInDryRun(this.#engine, user, { command, request, database }) === undefined;
  }

  #find({ bounds, bytes, count }: InnerRequest): Command | undefined {
    return this.#engine.registry.findRequested(bytes, bounds, count);
  }

  /**
   * Returns the reason for refusing the command, or undefined. The checks are in the same order as
   * in Redis's `scriptCall`.
   */
  #refusal(run: ScriptRun, command: Command, request: InnerRequest): string | undefined {
    const engine = this.#engine;
    const { flags } = command;
    const { bytes, bounds, count } = request;
    if (!takes(command, request)) return 'Wrong number of args calling Redis command from script';
    if ((flags & commandFlags.noScript) !== 0 && !engine.switches.allowsDeniedInScripts) {
      return 'This Redis command is not allowed from script';
    }
    engine.context.args.set(bytes, bounds, count);
    const isStale = engine.role?.readRefusal !== undefined && (flags & commandFlags.stale) === 0;
    if (isStale && !run.caller.isPrimary) return 'Can not execute the command on a stale replica';
    return (
      this.#restriction(run, command) ??
      this.#denial(run, command) ??
      this.#writeRefusal(run, command) ??
      this.#redirection(run, command)
    );
  }

  #restriction({ caller }: ScriptRun, command: Command): string | undefined {
    const { args } = this.#engine.context;
    const error = caller.scriptRestriction?.(command, args.count > 1 ? args.shown(1, 32) : '');
    return error && `-${error}`;
  }

  #denial({ caller }: ScriptRun, command: Command): string | undefined {
    const { acl, context } = this.#engine;
    const { user } = caller;
    if (user === undefined || user.isFree) return undefined;
    const denied = acl.denied(user, command, context.args, this.session.database);
    if (denied === undefined) return undefined;
    acl.note(this.#engine, caller, denied, { context: 'lua' });
    return `ACL failure in script: ${denialText(user, denied).replace('NOPERM ', '')}`;
  }

  #writeRefusal(run: ScriptRun, { flags }: Command): string | undefined {
    if (run.isReadOnly && (flags & writeOrReplicateFlags) !== 0) {
      return 'Write commands are not allowed from read-only scripts.';
    }
    if ((flags & commandFlags.write) === 0 || run.hasWritten) return undefined;
    if (run.isOutOfMemory && (flags & commandFlags.denyOom) !== 0) return `-${replyErrors.oom}`;
    const { gates, role, writeRefusal } = this.#engine;
    const mayAdd = (flags & commandFlags.denyOom) !== 0 && !run.caller.isPrimary;
    if (mayAdd && gates.noSpace !== undefined) return `-${gates.noSpace}`;
    const refusal = (run.caller.isPrimary ? undefined : role?.writeRefusal) ?? writeRefusal;
    return refusal === undefined ? undefined : `-${refusal}`;
  }

  #redirection(run: ScriptRun, command: Command): string | undefined {
    const { cluster, context, gates, moving } = this.#engine;
    if (cluster === undefined || run.caller.isPrimary) return undefined;
    // The script cannot wait for MIGRATE, and it would get this error afterwards.
    const mayMove = command.isWrite && gates.isOn('moving');
    if (mayMove && moving.isNamedBy(command, context.args)) return nonLocalError;
    const redirection = cluster.redirect(this.session, command);
    if (redirection === undefined) {
      const slot = run.slot === undefined ? -1 : cluster.slotOf(command);
      if (slot < 0 || slot === run.slot) return undefined;
      if (run.slot !== -1) return crossSlotError;
      run.slot = slot;
      const { transaction } = run.caller;
      if (transaction !== undefined) transaction.slot = slot;
      return undefined;
    }
    if (redirection.startsWith('ERR ')) return redirection.slice('ERR '.length);
    if (!redirection.startsWith('CLUSTERDOWN The cluster is down')) return nonLocalError;
    return redirection.includes('read')
      ? 'Script attempted to execute a write command while the cluster is down and readonly'
      : 'Script attempted to execute a command while the cluster is down';
  }

  #rejected(command: Command | undefined, reason: string): void {
    const { stats } = this.#engine;
    if (command !== undefined) stats.commands.rejected[command.id]++;
    countError(this.#engine, reason.startsWith('-') ? reason.slice(1) : `ERR ${reason}`);
    // Keep this error from counting as a failure of the command that runs the script, because the
    // script can still succeed.
    stats.errorsAttributed = stats.errorReplies;
  }

  #run(run: ScriptRun, command: Command, request: InnerRequest): void {
    const engine = this.#engine;
    const { feed } = engine;
    // A write that exact replicas do not get would vanish at the next failover.
    const followers = engine.mode.hasExactReplicas ? propagationTargets.all : run.followers;
    if (followers === propagationTargets.all) {
      callInside(engine, this.session, command, request);
      return;
    }
    if (followers !== propagationTargets.log && command.isWrite) engine.propagation.omissions++;
    if (followers === propagationTargets.none) engine.feed = undefined;
    else engine.feed = feed?.part(followers === propagationTargets.log ? 'log' : 'replicas');
    try {
      callInside(engine, this.session, command, request);
    } finally {
      engine.feed = feed;
    }
  }

  #takeReply(): Uint8Array {
    const { reply } = this.session;
    const { length } = reply;
    // The reply is usually in a single buffer and can be read in place.
    if (reply.roomFor(0) !== length) return reply.take();
    const bytes = reply.roomBytes;
    reply.startOver();
    return bytes;
  }
}
