/**
 * The state that is the same on all members but is not in the replication stream: ACL users, cached
 * scripts, shared directives and the group's own affairs. It is a map from names to texts, and
 * entries carry its changes. The map follows the applied entries, and the server follows the map:
 *
 *   directives                    at their place in the stream, because commands depend on them
 *   users, roles, `requirepass`   as soon as they are committed; see access.ts
 *   scripts, and owned settings   once the member has caught up
 *
 * (1) A setting that cannot be applied is a failed entry, like a command that cannot be run.
 * (2) What changes on a member that does not serve as the leader is undone.
 * (3) The group's settings override a member's configuration; but see own-configuration.ts.
 */

import { assert } from '../../../common/base/assert.ts';
import type { DirectiveName } from '../../../database/engine/config/directives/table.ts';
import { ReplyError } from '../../../database/engine/reply-error.ts';
import type { MemberId } from '../core/membership.ts';
import type { SettingChange } from '../storage/record.ts';
import { formatVersion } from '../storage/state-file.ts';
import { Access } from './access.ts';
import { logChanges } from './change-log.ts';
import { GroupBackup } from './group-backup.ts';
import type { SettingsHost } from './host.ts';
import {
  configPrefix,
  isAccess,
  isAcl,
  isConfiguration,
  labelOf,
  requirePass,
  scriptPrefix,
  versionSetting,
  withoutBrokenRules,
} from './names.ts';
import { OwnConfiguration } from './own-configuration.ts';
import { Removals, reportName } from './removals.ts';
import {
  isSharedDirective,
  optionalSettings,
  shapesData,
  sharedDirectives,
} from './shared-directives.ts';

/** The part of the server that keeps one setting. It calls `changed` when the leader changes it. */
export interface SettingOwner {
  /** The value that the server has now. */
  readonly text: string | undefined;
  /** Makes the server take this value. */
  restore(text: string | undefined): void;
  /** If present, is called with each value in log order, which the owner must then take at once. */
  recorded?(text: string | undefined): void;
}

const caller = { isLocal: true, isLoading: false };

export class SharedSettings {
  readonly access: Access;
  readonly ownConfiguration: OwnConfiguration;
  readonly removals: Removals;
  readonly backup: GroupBackup;
  /** Counts the changes of users, roles and directives in the map. */
  revision = 0;
  readonly #raft: SettingsHost;
  /** The server's log has the changes up to this entry, from this process or an earlier one. */
  #loggedIndex: number;
  readonly #values = new Map<string, string>();
  readonly #owners = new Map<string, SettingOwner>();
  /** The scripts and owned settings for which the server may differ from the map. */
  readonly #differing = new Set<string>();
  /** The other changes that are in no entry yet, in order. */
  #pending: SettingChange[] = [];
  #isApplying = false;
  /** Who makes the changes, if it is not a client. */
  #origin: string | undefined;

  constructor(raft: SettingsHost) {
    const { config, engine, scripting } = raft.host;
    this.#raft = raft;
    this.access = new Access(raft);
    this.#loggedIndex = raft.consensus.commitIndex;
    this.ownConfiguration = new OwnConfiguration(raft, this);
    this.removals = new Removals(raft, this);
    this.backup = new GroupBackup(raft, this);
    engine.acl.changed = (name) => this.#aclChanged(name);
    engine.acl.killed = (user) => {
      for (const [name, value] of this.access.takeKill(user)) this.set(name, value);
    };
    scripting.scripts.cache.changed = (sha) => this.changed(scriptPrefix + sha);
    for (const name of sharedDirectives(config)) {
      config.onApply([name as DirectiveName], () => {
        this.#directiveChanged(name);
        return undefined;
      });
    }
  }

  own(name: string, owner: SettingOwner): void {
    assert(!this.#owners.has(name), 'raft: a setting has one owner');
    this.#owners.set(name, owner);
  }

  /** Returns the directives and users as the server has them now. */
  configuration(): Map<string, string> {
    const { config } = this.#raft.host;
    const directives = sharedDirectives(config)
      .map((name) => [configPrefix + name, config.textOf(name)] as const)
      .filter(
        ([name, value]) =>
          value !== '' || !optionalSettings.includes(name) || this.#values.has(name),
      );
    return new Map([...directives, ...this.access.lines]);
  }

  get(name: string): string | undefined {
    return this.#values.get(name);
  }

  /** The log's format version as of the applied entries. */
  get version(): number {
    return Number(this.get(versionSetting) ?? 1);
  }

  get all(): SettingChange[] {
    return [...this.#values];
  }

  /** Takes a `configure` message. */
  received(from: MemberId, settings: readonly SettingChange[]): void {
    if (settings[0]?.[0] === reportName) this.removals.received(from, settings[0][1]);
    else this.ownConfiguration.accept(from, settings);
  }

  // Changes of the server.

  /** Called when a script or an owned setting has changed. */
  changed(name: string): void {
    if (this.#isApplying) return;
    this.#differing.add(name);
    this.#noteWriter();
  }

  #directiveChanged(directive: string): void {
    const { config, engine, replication } = this.#raft.host;
    const name = configPrefix + directive;
    if (this.#isApplying) return;
    // Followers can change a directive only between two transactions.
    if (this.#raft.isLeading && shapesData(directive)) {
      const hasFed = replication.producer.stream.unitEnds(true);
      if (hasFed && engine.running !== undefined) engine.fed.notify(engine.running);
    }
    this.set(name, config.textOf(directive));
    if (name !== requirePass) return;
    this.access.note([name, config.textOf(directive)]);
    this.#aclChanged(undefined);
  }

  #aclChanged(name: string | undefined): void {
    if (this.#isApplying) return;
    for (const [changed, value] of this.access.takeChanges(name)) this.set(changed, value);
  }

  /** Puts a value that the server has into this turn's entry, after the commands so far. */
  set(name: string, value: string | undefined): void {
    const { host } = this.#raft;
    const { running } = host.engine;
    const { history, producer } = host.replication;
    const client = running && `client ${running.carrier.remoteAddress} (${running.user?.name})`;
    if (this.#raft.isLeading) producer.flush();
    this.#pending.push([name, value, history.offset, this.#origin ?? client ?? 'the leader']);
    this.#noteWriter();
  }

  #noteWriter(): void {
    const { host, leader } = this.#raft;
    if (host.engine.running !== undefined) leader?.wrote(host.engine.running);
  }

  // On the leader.

  /** True if commands may have changed settings. */
  get hasChanges(): boolean {
    return this.#differing.size + this.#pending.length > 0;
  }

  /** About how much room those settings need in an entry. */
  get changedBytes(): number {
    let bytes = 0;
    for (const name of this.#differing) bytes += this.#current(name)?.length ?? 0;
    for (const [name, value = '', , origin = ''] of this.#pending) {
      bytes += name.length + value.length + origin.length + 32;
    }
    return bytes;
  }

  /** Returns the changes that commands have made, and records them. */
  takeChanges(): SettingChange[] {
    const { log } = this.#raft;
    const changes = this.#pending.splice(0);
    for (const name of this.#differing) {
      const value = this.#current(name);
      if (value !== this.#values.get(name)) changes.push([name, value]);
    }
    this.record(changes);
    this.#differing.clear();
    this.access.index = log.lastIndex + 1;
    return changes;
  }

  /** Changes users, roles and directives as commands would. Returns the first error. */
  configure(changes: readonly SettingChange[], origin: string): string | undefined {
    const { host } = this.#raft;
    const apply = ([name, value]: SettingChange): string | undefined => {
      const directive = name.slice(configPrefix.length);
      if (value === undefined || !isConfiguration(name)) return undefined;
      if (isAcl(name)) return this.access.put(name, value);
      if (!isSharedDirective(host.config, directive)) return undefined;
      return host.config.set([[directive, value]], caller);
    };
    const errors = this.onBehalfOf(origin, () => changes.map(apply));
    return errors.find((error) => error !== undefined);
  }

  /** Runs `work`, and records its changes as those of `origin`. */
  onBehalfOf<Result>(origin: string, work: () => Result): Result {
    const outer = this.#origin;
    this.#origin = origin;
    try {
      return work();
    } finally {
      this.#origin = outer;
    }
  }

  /** Makes another group's changes here, in the way in which the followers will apply them. */
  adopt(changes: readonly SettingChange[]): string | undefined {
    this.#raft.host.replication.producer.stream.unitEnds(true);
    const error = this.setDirectives(changes);
    if (error !== undefined) return error;
    for (const [name, value] of changes) this.set(name, value);
    return this.#applying(() => this.access.take(changes));
  }

  /** Moves a log of version 1 up. The directives that it lacks get this member's values. */
  moveUp(): void {
    if (this.version === formatVersion) return;
    this.set(versionSetting, String(formatVersion));
    for (const [name, value] of this.configuration()) {
      if (!isAcl(name) && !this.#values.has(name)) this.set(name, value);
    }
  }

  #current(name: string): string | undefined {
    if (!name.startsWith(scriptPrefix)) return this.#owners.get(name)?.text;
    const { cache } = this.#raft.host.scripting.scripts;
    const script = cache.find(name.slice(scriptPrefix.length));
    return script && `${cache.isEvictable(script) ? 'e' : 'k'}${script.text}`;
  }

  // On a follower. The methods that return a text return an error; see (1).

  /** Returns the first of an entry's or a snapshot's settings that is from a later release. */
  unknownIn(changes: readonly SettingChange[], isSnapshot = false): string | undefined {
    const stated = changes.findLast(([name]) => name === versionSetting)?.[1];
    const current = stated === undefined ? (isSnapshot ? 1 : this.version) : Number(stated);
    if (!(current >= 1 && current <= formatVersion))
      return `version ${labelOf(stated ?? '', this.#raft.host.engine)}`;
    // In version 1, a line break in an ACL rule made the rest of the line look like a setting.
    const unknown = current > 1 ? changes.find(([name]) => !this.#isKnown(name)) : undefined;
    return unknown && `'${labelOf(unknown[0], this.#raft.host.engine)}'`;
  }

  #isKnown(name: string): boolean {
    if (name.startsWith(configPrefix)) {
      return this.#raft.host.config.find(name.slice(configPrefix.length)) !== undefined;
    }
    const isPlain = name === versionSetting || isAccess(name) || name.startsWith(scriptPrefix);
    return isPlain || this.#owners.has(name);
  }

  record(changes: readonly SettingChange[]): void {
    for (const [name, value] of changes) {
      if (!this.#isKnown(name)) continue;
      const owner = this.#owners.get(name);
      if (isConfiguration(name)) this.revision++;
      if (value === undefined) this.#values.delete(name);
      else this.#values.set(name, isAcl(name) ? withoutBrokenRules(value) : value);
      if (owner?.recorded !== undefined) owner.recorded(value);
      else if (owner !== undefined || name.startsWith(scriptPrefix)) this.#differing.add(name);
    }
  }

  /** Applies the directives among the changes, all at once. */
  setDirectives(changes: readonly SettingChange[]): string | undefined {
    const { config } = this.#raft.host;
    const values = new Map<string, string>();
    for (const [name, given] of changes) {
      const directive = name.slice(configPrefix.length);
      const value = given ?? (optionalSettings.includes(name) ? '' : undefined);
      if (!name.startsWith(configPrefix) || name === requirePass || value === undefined) continue;
      if (isSharedDirective(config, directive)) values.set(directive, value);
    }
    const pairs = [...values].filter(([directive, value]) => config.textOf(directive) !== value);
    return pairs.length === 0 ? undefined : this.#applying(() => config.set(pairs, caller));
  }

  /** Applies and logs what has been committed of the users; see access.ts. */
  committed(index: number): string | undefined {
    if (index > this.#loggedIndex) logChanges(this.#raft, this.#loggedIndex, index);
    this.#loggedIndex = index;
    if (index <= this.access.index) return undefined;
    return this.#applying(() => this.access.advance(index));
  }

  /** Starts again from a snapshot's settings. */
  reset(settings: readonly SettingChange[]): string | undefined {
    const { commitIndex } = this.#raft.consensus;
    const cleared = [...this.#values.keys()].map((name): SettingChange => [name, undefined]);
    this.record(cleared);
    this.#pending = [];
    this.record(settings);
    return (
      this.#applying(() => this.access.rebuild(commitIndex)) ??
      this.setDirectives([...cleared, ...settings])
    );
  }

  /** Makes the server match the map. A leader's differences are changes, so they are kept. */
  sync(): string | undefined {
    if (!this.hasChanges || this.#raft.isLeading) return undefined;
    const undone = this.#pending.splice(0).map(([name]): SettingChange => [name, this.get(name)]);
    const names = [...this.#differing];
    this.#differing.clear();
    const { access } = this;
    const error = this.setDirectives(undone);
    return this.#applying(() => {
      const errors = [error];
      if (undone.some(([name]) => isAccess(name))) errors.push(access.rebuild(access.index));
      // Remove scripts first, so that adding the others evicts none.
      for (const name of names) if (!this.#values.has(name)) errors.push(this.#restore(name));
      for (const name of names) if (this.#values.has(name)) errors.push(this.#restore(name));
      return errors.find((one) => one !== undefined);
    });
  }

  #applying(work: () => string | undefined): string | undefined {
    this.#isApplying = true;
    const error = work();
    this.#isApplying = false;
    return error;
  }

  #restore(name: string): string | undefined {
    const { scripts } = this.#raft.host.scripting;
    const value = this.#values.get(name);
    this.#owners.get(name)?.restore(value);
    if (!name.startsWith(scriptPrefix) || this.#current(name) === value) return undefined;
    scripts.cache.remove(name.slice(scriptPrefix.length));
    try {
      if (value?.startsWith('k') === true) scripts.load(value.slice(1));
      else if (value !== undefined) scripts.take(value.slice(1));
    } catch (error) {
      if (!(error instanceof ReplyError)) throw error;
      return `${labelOf(name, this.#raft.host.engine)}: ${error.text}`;
    }
    return undefined;
  }
}
