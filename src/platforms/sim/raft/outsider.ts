/** A server outside a simulated Raft group: its source, its replica, or a restored backup. */

import type { Platform } from '../../../common/platform/platform.ts';
import type { RequestWord } from '../../../common/resp/request-writer.ts';
import { Digester } from '../../../database/engine/digest.ts';
import type { Server } from '../../../server/server.ts';
import type { Answer } from '../answer.ts';
import { ServerMember } from '../harness/member.ts';
import type { PipelinedClient } from '../pipelined-client.ts';
import type { Group } from './group.ts';
import { RaftMember } from './member.ts';

export class Outsider extends ServerMember {
  readonly client: PipelinedClient;
  readonly #group: Group;
  /** The group's helpers need only a member's machine. */
  readonly #target: RaftMember;
  readonly #equip: (platform: Platform) => Platform;

  constructor(
    group: Group,
    name: string,
    args: readonly string[],
    equip = (platform: Platform): Platform => platform,
  ) {
    super(group.world.addMachine(name), args);
    this.#group = group;
    this.#target = new RaftMember(this.machine, []);
    this.#equip = equip;
    this.boot();
    group.until(`${name} has started`, () => this.server?.engine.isLoading === false);
    this.client = group.connect(this.#target);
  }

  protected override launch(platform: Platform, started: (server: Server) => void): void {
    super.launch(this.#equip(platform), started);
  }

  ask(...words: readonly RequestWord[]): Answer | undefined {
    return this.#group.ask(this.client, ...words);
  }

  connect(): PipelinedClient {
    return this.#group.connect(this.#target);
  }

  /** Like `ask`, but on a new connection. */
  askAlone(...words: readonly RequestWord[]): Answer | undefined {
    return this.#group.ask(this.#target, ...words);
  }
}

export function digestOn({ server }: ServerMember): string {
  return server === undefined ? 'stopped' : new Digester(server.engine.keyspace).dataSet();
}

/** Returns the fields of INFO. */
export function infoOf(group: Group, member: RaftMember): Record<string, string> {
  const lines = String(group.ask(member, 'INFO')).split('\r\n');
  return Object.fromEntries(lines.map((line) => line.split(/:(.*)/, 2)));
}
