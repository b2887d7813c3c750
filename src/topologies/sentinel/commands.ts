/**
 * The SENTINEL, ROLE and PUBLISH commands in Sentinel mode.
 *
 * (1) A command's changes are saved to disk before the reply is sent. If saving fails, the reply is
 *     an error.
 */

import { asciiLower } from '../../common/base/ascii.ts';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { globMatch } from '../../common/base/glob.ts';
import type { ReplyWriter } from '../../common/resp/reply-writer.ts';
import { replyHelp } from '../../database/commands/help.ts';
import { pubsubRows } from '../../database/commands/pubsub/rows.ts';
import { type CommandDefinition, family } from '../../database/engine/command.ts';
import type { Context } from '../../database/engine/context.ts';
import { replyError } from '../../database/engine/execute.ts';
import { fail, replyErrors } from '../../database/engine/reply-error.ts';
import { isHost, isSameAddress } from './address.ts';
import { chooseReplica } from './choose-replica.ts';
import { configCommand, debugCommand } from './config-commands.ts';
import { startFailover } from './failover.ts';
import { type Field, fieldsOf } from './fields.ts';
import { helloChannel, isEpoch } from './hello.ts';
import { sentinelHelp } from './help.ts';
import {
  flushConfig,
  notSaved,
  primaryArgument,
  type SentinelMachine,
  saveAndReply,
} from './machine.ts';
import { addPrimary, type PrimaryPlan, removePrimary, resetPrimary } from './members.ts';
import { checkQuorum } from './quorum-check.ts';
import { sentinelRoleRow, sentinelRows } from './rows.ts';
import { setPrimary } from './set-command.ts';
import { requirePrimaryRoom } from './state-room.ts';
import type { AnyWatched } from './watched.ts';

const runIdBytesMax = 128;
const journalCountDefault = 10;
const unknownHost = 'ERR Invalid IP address or hostname specified';
type Handler = (ctx: Context, machine: SentinelMachine) => void;

export function sentinelFamily(machine: () => SentinelMachine): CommandDefinition[] {
  const on =
    (handler: Handler) =>
    (ctx: Context): void =>
      handler(ctx, machine());
  return [
    ...family(sentinelRows, {
      sentinel: {
        ckquorum: on(replyQuorum),
        config: on(configCommand),
        debug: on(debugCommand),
        failover: on(failOver),
        flushconfig: on(flushConfig),
        'get-master-addr-by-name': on(addressByName),
        'get-primary-addr-by-name': on(addressByName),
        help: (ctx) => replyHelp(ctx, sentinelHelp),
        'info-cache': on(infoCache),
        'is-master-down-by-addr': on(isPrimaryDown),
        'is-primary-down-by-addr': on(isPrimaryDown),
        journal: on(journal),
        master: on(replyPrimary),
        masters: on(replyPrimaries),
        monitor: on(monitor),
        myid: on(({ reply }, { sentinel }) => reply.bulkText(sentinel.state.myId)),
        'pending-scripts': on(pendingScripts),
        primaries: on(replyPrimaries),
        primary: on(replyPrimary),
        remove: on(remove),
        replicas: on(replyReplicas),
        reset: on(reset),
        sentinels: on(replySentinels),
        set: on(setPrimary),
        'simulate-failure': on(simulateFailure),
        slaves: on(replyReplicas),
      },
    }),
    ...family({ role: sentinelRoleRow }, { role: on(role) }),
    ...family({ publish: pubsubRows.publish }, { publish: on(publish) }),
  ];
}

// Queries.

function replyFields({ reply }: Context, { sentinel }: SentinelMachine, about: AnyWatched): void {
  writeFields(reply, fieldsOf(sentinel.state, about));
}

function writeFields(reply: ReplyWriter, fields: readonly Field[]): void {
  reply.map(fields.length);
  for (const [name, value] of fields) {
    reply.bulkText(name);
    if (typeof value === 'number') reply.bulkInteger(value);
    else reply.bulkText(value);
  }
}

function replyAll({ reply }: Context, { sentinel }: SentinelMachine, all: AnyWatched[]): void {
  reply.array(all.length);
  for (const about of all) writeFields(reply, fieldsOf(sentinel.state, about));
}

function replyPrimary(ctx: Context, machine: SentinelMachine): void {
  replyFields(ctx, machine, primaryArgument(ctx, machine));
}

function replyPrimaries(ctx: Context, machine: SentinelMachine): void {
  replyAll(ctx, machine, [...machine.sentinel.state.primaries.values()]);
}

function replyReplicas(ctx: Context, machine: SentinelMachine): void {
  const { replicas } = primaryArgument(ctx, machine);
  replyAll(
    ctx,
    machine,
    [...replicas.values()].filter(({ isAnnounced }) => isAnnounced),
  );
}

function replySentinels(ctx: Context, machine: SentinelMachine): void {
  replyAll(ctx, machine, [...primaryArgument(ctx, machine).peers.values()]);
}

function addressByName({ args, reply }: Context, { sentinel }: SentinelMachine): void {
  const { state } = sentinel;
  const primary = state.primaries.get(args.text(2));
  if (primary === undefined) {
    reply.nullArray();
    return;
  }
  const address = primary.currentAddress;
  reply.array(2);
  reply.bulkText(state.shown(address));
  reply.bulkInteger(address.port);
}

function infoCache({ args, reply }: Context, { sentinel }: SentinelMachine): void {
  const { state } = sentinel;
  const names = new Set(args.texts(2));
  const primaries = [...state.primaries.values()].filter(({ name }) => names.has(name));
  reply.array(primaries.length * 2);
  for (const primary of primaries) {
    const servers = [primary, ...primary.replicas.values()];
    reply.bulkText(primary.name);
    reply.array(servers.length);
    for (const { info, infoMs } of servers) {
      reply.array(2);
      reply.integer(infoMs === 0 ? 0 : state.nowMs - infoMs);
      if (info === undefined) reply.nullBulk();
      else reply.bulkText(info);
    }
  }
}

/** SENTINEL JOURNAL [count] */
function journal({ args, reply }: Context, { sentinel }: SentinelMachine): void {
  if (args.count > 3) fail(replyErrors.syntax);
  const error = 'ERR count should be greater than or equal to -1';
  const count =
    args.count === 2 ? journalCountDefault : args.integerIn(2, -1, Number.POSITIVE_INFINITY, error);
  const entries = sentinel.state.journal.latest(count < 0 ? Number.POSITIVE_INFINITY : count);
  reply.array(entries.length);
  for (const { atMs, detail, entryId, epoch, event, node } of entries) {
    writeFields(reply, [
      ['entry-id', entryId],
      ['timestamp-ms', atMs],
      ['event', event],
      ['primary', node],
      ['epoch', epoch],
      ['detail', detail],
    ]);
  }
}

function pendingScripts({ reply }: Context, { sentinel }: SentinelMachine): void {
  const { nowMs, scripts } = sentinel.state;
  reply.array(scripts.jobs.length);
  for (const { args, atMs, isRunning, pid, tries } of scripts.jobs) {
    reply.map(5);
    reply.bulkText('argv');
    reply.array(args.length);
    for (const word of args) reply.bulkText(word);
    reply.bulkText('flags');
    reply.bulkText(isRunning ? 'running' : 'scheduled');
    reply.bulkText('pid');
    reply.bulkInteger(pid);
    reply.bulkText(isRunning ? 'run-time' : 'run-delay');
    reply.bulkInteger(isRunning ? nowMs - atMs : Math.max(0, atMs - nowMs));
    reply.bulkText('retry-num');
    reply.bulkInteger(tries);
  }
}

function replyQuorum(ctx: Context, machine: SentinelMachine): void {
  const { isMet, message } = checkQuorum(primaryArgument(ctx, machine));
  if (!isMet) fail(message);
  ctx.reply.simple(message);
}

// Requests from other Sentinels.

function isPrimaryDown({ args, reply }: Context, machine: SentinelMachine): void {
  const port = args.integer(3);
  const epoch = args.integer(4);
  const runId = args.text(5);
  if (!isEpoch(epoch) || runId.length > runIdBytesMax) fail(replyErrors.notInteger);
  const report = machine.sentinel.isPrimaryDown(args.text(2), port, epoch, runId);
  // Report a vote only once it is saved. Otherwise we could vote twice after a restart.
  const isKept = report.leader === '' || machine.save();
  reply.array(3);
  reply.integer(report.isDown ? 1 : 0);
  reply.bulkText(isKept && report.leader !== '' ? report.leader : '*');
  reply.integer(isKept ? report.epoch : 0);
}

/** PUBLISH accepts only hello messages from other Sentinels. */
function publish({ args, reply }: Context, { sentinel }: SentinelMachine): void {
  if (args.text(1) !== helloChannel) {
    fail('ERR Only HELLO messages are accepted by Sentinel instances.');
  }
  sentinel.helloPublished(args.text(2));
  reply.integer(1);
}

function role({ reply }: Context, { sentinel }: SentinelMachine): void {
  const names = [...sentinel.state.primaries.keys()];
  reply.array(2);
  reply.bulkText('sentinel');
  reply.array(names.length);
  for (const name of names) reply.bulkText(name);
}

// Administrative commands.

/** SENTINEL MONITOR name ip port quorum */
function monitor(ctx: Context, machine: SentinelMachine): void {
  const { args } = ctx;
  const { state } = machine.sentinel;
  const quorum = args.integer(5, 'ERR Invalid quorum');
  const port = args.integer(4, 'ERR Invalid port');
  if (quorum <= 0) fail('ERR Quorum must be 1 or greater.');
  const host = args.text(3);
  const address = state.addressOf(host, 0);
  if (address === undefined || !isHost(host)) fail(unknownHost);
  const name = args.text(2);
  checkName(name);
  requirePrimaryRoom(ctx, state, name);
  const plan = { name, host, port, quorum };
  if (address.ip === '') monitorNamed(ctx, machine, plan);
  else add(ctx, machine, plan);
}

function add(ctx: Context, machine: SentinelMachine, plan: PrimaryPlan): void {
  const { state } = machine.sentinel;
  const added = addPrimary(state, plan);
  if (typeof added === 'string') fail(`ERR ${added}`);
  state.event('warning', '+monitor', added, ` quorum ${plan.quorum}`);
  saveAndReply(ctx, machine);
}

/** Handles SENTINEL MONITOR with a host name. The client is blocked until the name is resolved. */
function monitorNamed(
  { engine, session }: Context,
  machine: SentinelMachine,
  plan: PrimaryPlan,
): void {
  session.carrier.setSuspended(true);
  machine.lookUp(plan.host, (isFound) => {
    const { state } = machine.sentinel;
    const added = isFound ? addPrimary(state, plan) : unknownHost.slice('ERR '.length);
    const isDone = typeof added !== 'string' && machine.save();
    if (typeof added !== 'string') {
      state.event('warning', '+monitor', added, ` quorum ${plan.quorum}`);
    }
    if (session.isClosed) return;
    if (isDone) session.reply.ok();
    else replyError(engine, session, `ERR ${typeof added === 'string' ? added : notSaved}`);
    session.carrier.setSuspended(false);
    session.carrier.wake();
  });
}

/**
 * Rejects a primary name that contains commas or spaces, because these separate the fields of hello
 * messages and events.
 */
function checkName(name: string): void {
  if (!/^[!-+\--~\x80-\xff]+$/.test(name)) fail('ERR Invalid master name specified');
}

function remove(ctx: Context, machine: SentinelMachine): void {
  const primary = primaryArgument(ctx, machine);
  const { state } = machine.sentinel;
  state.event('warning', '-monitor', primary);
  removePrimary(state, primary);
  saveAndReply(ctx, machine);
}

function reset({ args, reply }: Context, { sentinel }: SentinelMachine): void {
  const pattern = args.slice(2);
  const { state } = sentinel;
  const matching = [...state.primaries.values()].filter(({ name }) => {
    const bytes = latin1Bytes(name);
    return globMatch(pattern, 0, pattern.length, bytes, 0, bytes.length, false);
  });
  for (const primary of matching) {
    resetPrimary(state, primary, false);
    state.event('warning', '+reset-master', primary);
  }
  reply.integer(matching.length);
}

function failOver(ctx: Context, machine: SentinelMachine): void {
  const primary = primaryArgument(ctx, machine);
  const { state } = machine.sentinel;
  if (primary.isFailingOver) fail('INPROG Failover already in progress');
  const replica = chooseReplica(state, primary);
  if (replica === undefined || isSameAddress(replica.address, primary.address)) {
    fail('NOGOODSLAVE No suitable replica to promote');
  }
  state.log('notice', `Executing user requested FAILOVER of '${primary.name}'`);
  state.event('notice', '+failover-requested', primary, ` by ${ctx.session.carrier.remoteAddress}`);
  startFailover(state, primary, true);
  ctx.reply.ok();
}

function simulateFailure({ args, reply }: Context, { sentinel }: SentinelMachine): void {
  const { failures } = sentinel.state;
  const words = args.texts(2).map((word) => asciiLower(word));
  const choices = ['crash-after-election', 'crash-after-promotion'];
  if (words.includes('help')) {
    reply.array(choices.length);
    for (const choice of choices) reply.bulkText(choice);
    return;
  }
  if (words.some((word) => !choices.includes(word))) {
    fail('ERR Unknown failure simulation specified');
  }
  failures.afterElection = words.includes(choices[0]);
  failures.afterPromotion = words.includes(choices[1]);
  reply.ok();
}
