/** Fork, snapshot, restore and reset: operations that copy or replace all of a server's state. */
import { Prng } from '../../../common/base/prng.ts';
import { ServerConfig } from '../../../server/config-machine.ts';
import { imageOf, type ServerImage, takeImage } from '../../../server/image.ts';
import { OwnRequests } from '../../../server/own-requests.ts';
import type { Server } from '../../../server/server.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { Arena } from '../../../storage/memory/arena.ts';
import { isFollower } from '../groups/raft-members.ts';
import type { Snapshot, StartServerOptions } from '../index.ts';
import { fileDirectives } from '../live/launch.ts';
import { changed, type Holder, inEvent, keyspaceFor, settled } from './change.ts';

/** Directives that are specific to one server and are never copied. */
const ownDirectives = new Set([
  ...fileDirectives,
  ...['logfile', 'pidfile', 'unixsocket', 'replicaof', 'slaveof', 'raft-members'],
]);

export function optionsOfFork(
  parent: StartServerOptions,
  own: StartServerOptions,
): StartServerOptions {
  const directives = Object.entries(parent.directives ?? {});
  const shared = directives.filter(([name]) => !ownDirectives.has(name.toLowerCase()));
  return {
    ...(parent.log === undefined ? {} : { log: parent.log }),
    ...(parent.listen === false ? { listen: false } : {}),
    ...own,
    modules: own.modules ?? parent.modules,
    directives: { ...Object.fromEntries(shared), ...own.directives },
  };
}

/** The object that `snapshot` returns. */
class KeptImage implements Snapshot {
  readonly #image: ServerImage;

  constructor(image: ServerImage) {
    this.#image = image;
  }

  get keys(): number {
    return this.#image.keyspace.databases.reduce((sum, { size }) => sum + size, 0);
  }

  static of(snapshot: Snapshot): ServerImage {
    if (#image in snapshot) return snapshot.#image;
    throw new TypeError('restore: expected a value returned by snapshot()');
  }
}

/** Copies the state of `source` into a new server. */
export async function copyTo({ server }: Holder, source: Holder): Promise<void> {
  await settled(source);
  inEvent(server, () => takeImage(server, imageOf(source.server)));
}

export async function snapshotOf(holder: Holder): Promise<Snapshot> {
  await settled(holder);
  const { arenas, server } = holder;
  const keyspace = keyspaceFor(server, arenas.take());
  keyspace.become(server.engine.keyspace);
  return new KeptImage({ ...imageOf(server), keyspace });
}

export async function restoreTo(holder: Holder, snapshot: Snapshot): Promise<void> {
  const { server } = holder;
  const image = KeptImage.of(snapshot);
  const { databases, knowsSlots } = server.engine.keyspace;
  const { keyspace } = image;
  if (keyspace.databases.length !== databases.length || keyspace.knowsSlots !== knowsSlots) {
    throw new Error('restore: the snapshot has a different number of databases');
  }
  await changed(holder, () => takeImage(server, image));
}

/** Resets the server to its initial state. `users` holds the ACL users that it started with. */
export async function resetServer(holder: Holder, users: string): Promise<void> {
  const { server } = holder;
  if (isFollower(server)) {
    inEvent(server, () => resetReplica(server));
    return;
  }
  await changed(holder, () => {
    const { config, scripting } = server;
    takeImage(server, {
      keyspace: emptyKeyspaceFor(server),
      libraries: [],
      scripts: scripting.scripts.cache,
      settings: config.changes,
      users,
    });
    resetDiagnostics(server);
  });
}

/** Resets a replica's settings and statistics, but not its data, which comes from the primary. */
function resetReplica(server: Server): void {
  const { config } = server;
  const changes = [...config.changes].filter(([name, value]) => config.textOf(name) !== value);
  for (const change of changes) {
    if (!ownDirectives.has(change[0])) config.set([change], { isLocal: true, isLoading: false });
  }
  resetDiagnostics(server);
}

function resetDiagnostics(server: Server): void {
  const { engine } = server;
  engine.unpause('client');
  engine.logs.reset();
  engine.latency.reset(undefined);
  engine.acl.log.reset();
  new ServerConfig(() => server).resetStats();
}

/** Undoes a REPLICAOF that a client has sent. */
export function promote(server: Server): void {
  if (!server.replication.isReplica) return;
  inEvent(server, () => new OwnRequests(server).run('REPLICAOF', 'NO', 'ONE'));
}

/**
 * To reset a server, one of these empty keyspaces is copied into it. They are shared by all servers
 * of the process. They use a fixed seed, so that one server's random numbers do not depend on the
 * other servers.
 */
const emptyKeyspaces = new Map<string, Keyspace>();
const emptySeed = 1;

export function emptyKeyspaceFor(server: Server): Keyspace {
  const { databases, knowsSlots } = server.engine.keyspace;
  const name = `${databases.length} ${knowsSlots}`;
  const known = emptyKeyspaces.get(name) ?? keyspaceFor(server, new Arena(), new Prng(emptySeed));
  emptyKeyspaces.set(name, known);
  return known;
}
