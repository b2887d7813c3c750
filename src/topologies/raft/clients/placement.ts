/**
 * Decides on which member a request runs.
 *
 *   member       on the client's own member: it is about that server, not the data
 *   group        where the client's commands run, because it reports on them: on the leader, unless
 *                there is none or the client may read stale data
 *   session      wherever the client's session is, so that a client can connect without a leader
 *   login        on the leader if there is one, which has the current users and lists the clients
 *   read         on the leader, unless the client may read stale data
 *   foreignScan  a scan with another member's cursor: on the leader if there is one. A scan starts
 *                again where its cursor is foreign, and would never end if it kept changing members
 *   leader       on the leader
 */

import { asciiLower } from '../../../common/base/ascii.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import { sha1OfText } from '../../../common/base/sha1.ts';
import type { RequestParser } from '../../../common/resp/request-parser.ts';
import { type Command, commandFlags } from '../../../database/engine/command.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import type { Trait } from '../../../database/engine/registry/traits.ts';
import { isForeignCursor } from '../../../storage/structures/scan-cursor.ts';
import type { RaftHost } from '../host.ts';
import { isSharedDirective } from '../settings/shared-directives.ts';

type PlacementEngine = Pick<Engine, 'cluster' | 'config' | 'gates' | 'keyspace' | 'registry'>;

export type Placement =
  'member' | 'group' | 'session' | 'login' | 'read' | 'foreignScan' | 'leader';

const byTrait: Readonly<Partial<Record<Trait, Placement>>> = {
  on_member: 'member',
  on_group: 'group',
  on_session: 'session',
  on_reader: 'read',
  on_leader: 'leader',
  login: 'login',
  cursor: 'foreignScan',
};

/** The sections of INFO that describe commands. */
const commandSections = new Set(['commandstats', 'errorstats', 'latencystats']);

/** Longer arguments are not the name of a directive or a subcommand. */
const nameBytesMax = 128;

export class Placements {
  readonly #engine: PlacementEngine;
  readonly #host: RaftHost;
  readonly #byId: Placement[] = [];

  constructor(host: RaftHost) {
    this.#engine = host.engine;
    this.#host = host;
  }

  /** Returns the command of the request that the parser holds, or undefined if it is unknown. */
  commandOf({ bounds, source }: RequestParser, count: number): Command | undefined {
    return this.#engine.registry.findRequested(source, bounds, count);
  }

  /** Returns the placement of the request that the parser holds. */
  ofRequest(command: Command | undefined, parser: RequestParser, count: number): Placement {
    if (command === undefined) return 'session';
    const { name } = command;
    const { config, gates, keyspace } = this.#engine;
    const placement = this.of(command);
    if (placement === 'foreignScan') {
      const index = command.parent === undefined ? 1 + command.keySpecs.length : 2;
      const cursor = index < count ? Number(wordOf(parser, index)) : 0;
      return isForeignCursor(keyspace.hasher, cursor) ? placement : 'read';
    }
    if (placement === 'read' && this.#engine.cluster !== undefined && spansShards(command))
      return 'leader';
    // A slow read-only script of a READONLY client runs on its follower.
    if (gates.busy !== undefined && command.has('kills_script')) return 'member';
    if (placement !== 'member' || count === 1) return placement;
    if (name === 'debug') return wordOf(parser, 1) === 'populate' ? 'leader' : 'member';
    for (let i = 2; name === 'config|set' && i < count; i += 2) {
      if (isSharedDirective(config, wordOf(parser, i))) return 'leader';
    }
    if (name !== 'info') return 'member';
    for (let i = 1; i < count; i++) if (!commandSections.has(wordOf(parser, i))) return 'member';
    return 'group';
  }

  /** True for EVAL_RO with a new script, which only the leader can add to the group's cache. */
  bringsScript(parser: RequestParser, count: number): boolean {
    if (count < 2 || this.commandOf(parser, count)?.name !== 'eval_ro') return false;
    const sha = sha1OfText(latin1(parser.source, parser.bounds[2], parser.bounds[3]));
    return this.#host.scripting.scripts.cache.find(sha) === undefined;
  }

  of(command: Command): Placement {
    this.#byId[command.id] ??= placementOf(command);
    return this.#byId[command.id];
  }
}

/** Only a leader contacts other shards, and so it also has the cursors of such queries. */
function spansShards({ group, keySpecs }: Command): boolean {
  return keySpecs.length === 0 && (group === 'search' || group === 'timeseries');
}

function wordOf({ bounds, source }: RequestParser, index: number): string {
  const start = bounds[2 * index];
  return asciiLower(latin1(source, start, Math.min(bounds[2 * index + 1], start + nameBytesMax)));
}

function placementOf({ flags, traits }: Command): Placement {
  const [placement] = traits.flatMap((trait) => byTrait[trait] ?? []);
  if (placement !== undefined) return placement;
  const isRead =
    (flags & (commandFlags.readonly | commandFlags.mayReplicate)) === commandFlags.readonly;
  return isRead ? 'read' : 'leader';
}
