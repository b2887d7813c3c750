/**
 * A server image is the state that clients have created since start-up. It can be restored into the
 * same server or another one.
 *
 *   keyspace    all databases
 *   libraries   function libraries
 *   scripts     the EVALSHA cache
 *   settings    values changed by CONFIG SET
 *   users       ACL users and their rules
 *
 * (1) Clients, their subscriptions and their transactions are not included.
 * (2) A restore notifies clients that watch, block on or cache keys.
 * (3) The keyspace is copied directly if the server has no replica, AOF or other consumer to which
 *     it propagates changes. Otherwise each key is restored by a command, so that the key is
 *     propagated too.
 */

import { PayloadWriter } from '../database/persistence/rdb/payload.ts';
import { ScriptCache } from '../database/scripting/script-cache.ts';
import type { Keyspace } from '../storage/keyspace/keyspace.ts';
import { keyAt, keyLength } from '../storage/structures/record.ts';
import { exactExpiryOf, expires, isNoEvict } from '../storage/values/value.ts';
import { OwnRequests } from './own-requests.ts';
import type { Server } from './server.ts';

export interface ServerImage {
  readonly keyspace: Keyspace;
  readonly libraries: readonly string[];
  readonly scripts: ScriptCache;
  /** The current values of all directives that have been changed. */
  readonly settings: ReadonlyMap<string, string>;
  /** In `aclfile` format. */
  readonly users: string;
}

/** These settings are not restored, because they determine the server's addresses and files. */
const ownSettings = new Set(['port', 'tls-port', 'bind', 'dir', 'dbfilename', 'appendonly']);
const caller = { isLocal: true, isLoading: false };

/**
 * Returns the current image. It refers to the live keyspace, so a caller that keeps the image must
 * copy the keyspace.
 */
export function imageOf({ config, engine, scripting }: Server): ServerImage {
  const scripts = new ScriptCache();
  scripts.become(scripting.scripts.cache);
  return {
    keyspace: engine.keyspace,
    libraries: scripting.functions.codes,
    scripts,
    settings: new Map([...config.changes.keys()].map((name) => [name, config.textOf(name)])),
    users: engine.acl.users.text,
  };
}

/**
 * Restores an image. This function and those below must be called within a server event
 * (`server.event`).
 */
export function takeImage(server: Server, image: ServerImage): void {
  takeSettings(server, image.settings);
  takeUsers(server, image.users);
  takeLibraries(server, image.libraries);
  server.scripting.scripts.cache.become(image.scripts);
  takeKeys(server, image.keyspace);
}

/** Replaces all of the server's keys with those of `keyspace`. */
export function takeKeys(server: Server, keyspace: Keyspace): void {
  const { engine } = server;
  if (engine.feed === undefined) {
    become(server, keyspace);
    return;
  }
  new OwnRequests(server).run('FLUSHALL');
  addKeys(server, keyspace);
}

/**
 * Adds the keys of `keyspace`, overwriting keys with the same names. Existing search indexes are
 * kept.
 */
export function addKeys(server: Server, keyspace: Keyspace): void {
  const { engine } = server;
  const { auxiliary, databases } = engine.keyspace;
  const isEmpty = databases.every(({ size }) => size === 0) && auxiliary.commands().length === 0;
  // During a full sync, the arena can hold keys that are in no database yet.
  if (isEmpty && engine.feed === undefined && server.replication.link?.isSyncing !== true) {
    become(server, keyspace);
    return;
  }
  const { arena } = keyspace;
  const requests = new OwnRequests(server);
  for (const [name, ...words] of keyspace.auxiliary.commands()) requests.run(name, ...words);
  const payload = new PayloadWriter(keyspace);
  const found: number[] = [];
  for (const db of keyspace.databases) {
    if (db.size > 0) requests.run('SELECT', db.index);
    for (let cursor = db.size > 0 ? 0 : -1; cursor >= 0;) {
      found.length = 0;
      cursor = db.traversal.collect(cursor, found);
      for (const ref of found) {
        const start = arena.base(ref) + keyAt(arena, ref);
        const key = arena.bytes(ref).slice(start, start + keyLength(arena, ref));
        payload.write(ref, false);
        const atMs = expires(arena, ref) ? String(exactExpiryOf(arena, ref)) : '0';
        const value = payload.bytes.subarray(0, payload.length);
        requests.run('RESTORE', key, atMs, value, 'REPLACE', 'ABSTTL');
        if (isNoEvict(arena, ref)) requests.run('BLESS', 'SET', key, 'NO-EVICT');
      }
    }
  }
}

function become(server: Server, keyspace: Keyspace): void {
  const { engine, snapshots } = server;
  const { databases } = engine.keyspace;
  for (const db of databases) engine.reads.replacing(db);
  engine.flushing?.begins();
  snapshots.cancel();
  if (engine.tracking.isOn) engine.tracking.emptied();
  for (const db of databases) {
    engine.watched.databaseChanges(db, undefined);
    engine.blocking.beforeDatabaseRemoved(db.index);
  }
  engine.keyspace.become(keyspace);
  for (const db of databases) {
    engine.watched.databaseChanges(db, db);
    engine.swapped(db.index, db.index);
  }
  if (engine.blocking.hasReady) engine.blocking.serve();
}

function takeLibraries(server: Server, libraries: readonly string[]): void {
  const { codes } = server.scripting.functions;
  if (codes.join('\0') === libraries.join('\0')) return;
  const requests = new OwnRequests(server);
  requests.run('FUNCTION', 'FLUSH');
  for (const code of libraries) requests.run('FUNCTION', 'LOAD', code);
}

/**
 * Applies the image's settings. Any other setting that CONFIG SET has changed is reset to its
 * start-up value.
 */
function takeSettings({ config }: Server, settings: ReadonlyMap<string, string>): void {
  const wanted = new Map([...config.changes, ...settings]);
  const pairs = [...wanted].filter(
    ([name, value]) => !ownSettings.has(name) && config.textOf(name) !== value,
  );
  const wrong = pairs.length === 0 ? undefined : config.set(pairs, caller);
  if (wrong !== undefined) throw new Error(wrong);
}

function takeUsers({ engine }: Server, text: string): void {
  const { acl, sessions } = engine;
  if (acl.users.text === text) return;
  const users = acl.users.read(text, 'image');
  if (typeof users === 'string') throw new Error(users);
  for (const user of acl.users.replaceAll(users)) acl.expel(sessions, user, undefined);
  acl.refresh(sessions);
  acl.changed?.();
}
