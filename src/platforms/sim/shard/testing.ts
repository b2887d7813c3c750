/**
 * A simulated primary with replicas, for tests of replication guarantees. Servers can be
 * partitioned, killed and promoted, and clients can connect to any of them.
 */
import { assert } from '../../../common/base/assert.ts';
import { failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { RequestWord } from '../../../common/resp/request-writer.ts';
import type { Server } from '../../../server/server.ts';
import { start } from '../../../server/startup.ts';
import type { Answer } from '../answer.ts';
import type { Machine } from '../machine.ts';
import { PipelinedClient } from '../pipelined-client.ts';
import { type DiskCall, FaultyDisk } from '../platform/faulty-disk.ts';
import { serverPort } from '../simulation.ts';
import { World } from '../world.ts';

const waitUsMax = 300_000_000;
const writing: readonly DiskCall[] = ['write', 'rename', 'unlink', 'mkdir', 'replace'];

export type Settings = readonly (readonly [name: string, value: string])[];

/** Sends a request and returns its reply. */
export function asked(
  shard: Shard,
  client: PipelinedClient,
  ...words: readonly RequestWord[]
): Answer {
  client.send(words);
  const replies: Answer[] = [];
  shard.until('there is a reply', () => {
    replies.push(...client.take());
    return replies.length > 0;
  });
  return replies[0];
}

export class Shard {
  readonly world: World;
  readonly machines: Machine[];
  readonly #servers = new Map<Machine, Server>();
  readonly #settings: Settings;
  /** Machines whose directories are read-only. */
  readonly sealed = new Set<Machine>();

  /**
   * Starts one server per name. The first server is the primary, and the others are its replicas.
   */
  constructor(seed: number, names: readonly string[], settings: Settings) {
    this.world = new World(seed);
    this.#settings = settings;
    this.machines = names.map((name) => this.world.addMachine(name));
    for (const machine of this.machines) this.boot(machine);
    const [primary, ...replicas] = this.machines;
    for (const replica of replicas) this.replicateFrom(replica, primary);
    this.until('replicas follow', () => replicas.every((replica) => this.isLinked(replica)));
  }

  /** Starts a server. `more` adds settings that apply only until the server stops. */
  boot(machine: Machine, ...more: Settings): void {
    const platform = this.#platformOf(machine);
    let isUp = false;
    start({
      platform,
      args: [
        ...['--bind', '0.0.0.0', '--port', String(serverPort), '--protected-mode', 'no'],
        ...['--save', '', '--repl-diskless-sync-delay', '0'],
        ...[...this.#settings, ...more].flatMap(([name, value]) => [`--${name}`, value]),
      ],
      reportError: (text) => platform.log.write(text),
      started: (server) => {
        this.#servers.set(machine, server);
        isUp = true;
      },
    });
    this.until('the server is up', () => isUp);
  }

  #platformOf(machine: Machine): Platform {
    const platform = machine.boot();
    const denied = { failure: failure('EACCES'), doneBytes: 0 };
    const disk = new FaultyDisk(platform.disk, (call, path) => {
      if (!this.sealed.has(machine)) return undefined;
      const writes = call === 'open' ? path.includes('temp-') : writing.includes(call);
      return writes ? denied : undefined;
    });
    return { ...platform, disk };
  }

  server(machine: Machine): Server {
    const server = this.#servers.get(machine);
    assert(server !== undefined, 'shard: the server runs');
    return server;
  }

  replicateFrom(machine: Machine, primary: Machine): void {
    const server = this.server(machine);
    server.event(() => server.replication.replicateFrom(primary.address, serverPort));
  }

  promote(machine: Machine): void {
    const server = this.server(machine);
    server.event(() => server.replication.promote());
  }

  isLinked(machine: Machine): boolean {
    return this.server(machine).replication.link?.state === 'connected';
  }

  connect(machine: Machine): PipelinedClient {
    const platform = this.world.addMachine(`client ${this.world.nowUs}`).boot();
    const client = PipelinedClient.open(platform, machine.address);
    this.until('the client is connected', () => client.connection !== undefined);
    return client;
  }

  /** Blocks all traffic from `from` to `to` until `heal`. */
  cut(from: Machine, to: Machine): void {
    this.world.wire.cut(from, to);
  }

  heal(from: Machine, to: Machine): void {
    this.world.wire.heal(from, to);
  }

  advance(ms: number): void {
    this.world.advance(ms);
  }

  until(what: string, isTrue: () => boolean): void {
    if (!this.world.runUntil(isTrue, waitUsMax))
      throw new Error(`shard: timed out waiting until ${what}`);
  }
}
