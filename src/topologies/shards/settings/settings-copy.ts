/**
 * The *settings* of a cluster as one text: its users, roles, shared directives and function
 * libraries. A shard takes over the whole text, so it does not matter which changes it has missed.
 */

import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { ReplyBuffers } from '../../../common/resp/reply-buffers.ts';
import { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { joinRequest } from '../../../database/engine/args.ts';
import type { Command } from '../../../database/engine/command.ts';
import type { Config } from '../../../database/engine/config/config.ts';
import { call } from '../../../database/engine/execute.ts';
import { noCarrier } from '../../../database/engine/no-carrier.ts';
import { takes } from '../../../database/engine/registry/arity.ts';
import { Session } from '../../../database/engine/session.ts';
import { encodeLibraries } from '../../../database/persistence/rdb/library-payload.ts';
import { isText, list, parseJson, where } from '../../raft/json-checks.ts';
import {
  configPrefix,
  createdPrefix,
  isAcl,
  rolePrefix,
  userPrefix,
} from '../../raft/settings/names.ts';
import { isSharedDirective } from '../../raft/settings/shared-directives.ts';
import type { SettingChange } from '../../raft/storage/record.ts';
import type { ShardHost } from '../host.ts';
import type { Shard } from '../shard.ts';

type Pairs = readonly (readonly [name: string, value: string])[];

const library = 'library';

export function settingsText(shard: Shard): string {
  const libraries = shard.server.scripting.functions.codes.toSorted();
  return JSON.stringify([...ownSettings(shard), ...libraries.map((code) => [library, code])]);
}

function ownSettings(shard: Shard): Map<string, string> {
  const { settings } = shard.raft;
  const all = [...settings.configuration(), ...settings.access.incarnations];
  return new Map(all.filter(([name]) => isClusterSetting(shard, name)));
}

export function isClusterSetting({ server }: Shard, name: string): boolean {
  if (!name.startsWith(configPrefix)) return isAcl(name) || name.startsWith(createdPrefix);
  return isClusterDirective(server.config, name.slice(configPrefix.length));
}

/** Each shard keeps its own name for Sentinel-aware clients. */
export function isClusterDirective(config: Config, name: string): boolean {
  return isSharedDirective(config, name) && name !== 'raft-group-name';
}

/** On the leader, replaces the group's settings. Returns an error message on failure. */
export function adoptSettings(shard: Shard, text: string): string | undefined {
  const { raft, server } = shard;
  const pairs = parsePairs(text);
  if (pairs === undefined) return 'they are invalid';
  const wanted = new Map(pairs.filter(([name]) => isClusterSetting(shard, name)));
  const lines = [...wanted].filter(([name]) => isAcl(name)).map(([, line]) => `${line}\n`);
  // The error of a rule may quote a password.
  if (typeof server.engine.acl.users.read(lines.join(''), '') === 'string') {
    return 'this release does not know a rule of a user or role';
  }
  const changes = changesTo(wanted, ownSettings(shard));
  const error = raft.settings.onBehalfOf('the cluster', () => raft.settings.adopt(changes));
  const codes = pairs.filter(([name]) => name === library).map(([, code]) => code);
  const own = new Set(server.scripting.functions.codes);
  if (error !== undefined || (own.size === codes.length && codes.every((one) => own.has(one)))) {
    return error;
  }
  const payload = encodeLibraries(codes);
  const words = ['FUNCTION', 'RESTORE', latin1(payload, 0, payload.length), 'FLUSH'];
  return errorOf(runCommand(server, 'function|restore', words));
}

/** The order is one in which a role exists whenever a user has it. */
function changesTo(wanted: Map<string, string>, own: Map<string, string>): SettingChange[] {
  const differs = (name: string): boolean => wanted.get(name) !== own.get(name);
  const names = [...new Set([...wanted.keys(), ...own.keys()])];
  const of = (prefix: string): string[] => names.filter((name) => name.startsWith(prefix));
  const isReplaced = (user: string): boolean => differs(user.replace(userPrefix, createdPrefix));
  return [
    ...of(createdPrefix).filter(differs),
    ...of(rolePrefix).filter((name) => differs(name) && wanted.has(name)),
    ...of(configPrefix).filter((name) => differs(name) && wanted.has(name)),
    ...of(userPrefix).filter((name) => differs(name) || isReplaced(name)),
    ...of(rolePrefix).filter((name) => !wanted.has(name)),
  ].map((name) => [name, wanted.get(name)]);
}

export function parsePairs(text: string): Pairs | undefined {
  const isPair = where(list(isText), ({ length }) => length === 2);
  return parseJson(text, list(isPair)) as Pairs | undefined;
}

/** Runs a command without its gates, and returns the reply in RESP. */
export function runCommand(server: ShardHost, name: string, words: readonly string[]): string {
  const { clients, engine } = server;
  const request = joinRequest(words.map((word) => latin1Bytes(word)));
  const command = commandNamed(server, name);
  if (command === undefined || !takes(command, request)) return '-ERR the change is invalid\r\n';
  const reply = new ReplyWriter(new ReplyBuffers());
  const session = new Session(clients.nextId(), reply, noCarrier, engine.keyspace.nowMs);
  session.isCounted = false;
  engine.context.args.during(request, () => call(engine, session, command, false));
  const bytes = reply.take();
  return latin1(bytes, 0, bytes.length);
}

/** `rename-command` does not change these names. */
export function commandNamed(
  { engine: { registry } }: ShardHost,
  name: string,
): Command | undefined {
  for (let id = 0; id < registry.idCount; id++) {
    if (registry.byId(id).name === name) return registry.byId(id);
  }
  return undefined;
}

export function errorOf(reply: string): string | undefined {
  return reply.startsWith('-') ? reply.slice(1, -2) : undefined;
}
