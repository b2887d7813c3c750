/**
 * Removes the users, roles and directives that the members' configurations have stated, once none
 * states them any longer. A member that has dropped such a line reports it every second. The leader
 * then asks the others what they state, and acts only when every member has answered.
 *
 * (1) A directive returns to its default, unless a command has changed it since.
 * (2) An omission never removes a password: credentials stay, and so does the default user unless
 *     `requirepass` protects it.
 * (3) A removed user leaves no tombstone, so restoring its line restores the user.
 * (4) A line that only CONFIG REWRITE or ACL SAVE has put there counts once every member has
 *     dropped it. Configuration management may overwrite one member's file with its original.
 */

import type { DirectiveName } from '../../../database/engine/config/directives/table.ts';
import type { MemberId } from '../core/membership.ts';
import { type Checked, isText, list, parseJson, record, shape } from '../json-checks.ts';
import { subjectOf } from './access.ts';
import type { SettingsHost } from './host.ts';
import {
  configPrefix,
  createdPrefix,
  defaultUser,
  isAcl,
  requirePass,
  rolePrefix,
  userPrefix,
} from './names.ts';
import { digestOf, sendSettings } from './own-configuration.ts';
import type { SharedSettings } from './shared-settings.ts';

/** The name under which a `configure` message has a report, or asks for one if it has no value. */
export const reportName = 'removals';
export const reportPeriodMs = 1000;

/** The values that the dropped settings have without their lines. */
export const isDropped = record(isText);
export type Dropped = Checked<typeof isDropped>;

const isReport = shape({ stated: list(isText), dropped: isDropped, copied: list(isText) });
type Report = Checked<typeof isReport>;

export class Removals {
  readonly #raft: SettingsHost;
  readonly #settings: SharedSettings;
  /** What this member's files state now. */
  #stated: Set<string>;
  /** On the leader, the reports of the current period. */
  readonly #reports = new Map<MemberId, Report>();
  #isAsked = false;
  #dueMs = 0;

  constructor(raft: SettingsHost, settings: SharedSettings) {
    this.#raft = raft;
    this.#settings = settings;
    this.#stated = new Set(settings.ownConfiguration.stated.keys());
  }

  /** Called when the server has written these settings as the only ones of their kinds. */
  written(names: readonly string[], isReplaced: (name: string) => boolean): void {
    const kept = (name: string): boolean => !isReplaced(name);
    const added = names.filter((name) => !this.#stated.has(name) || this.#copied.includes(name));
    this.#raft.state.copied = [...this.#copied.filter(kept), ...added];
    this.#stated = new Set([...[...this.#stated].filter(kept), ...names]);
    this.#raft.state.stated = [...this.#recorded.filter(kept), ...names];
  }

  /** Called with this member's ACL file for ACL LOAD. */
  loading(text: string): void {
    for (const [, name] of text.matchAll(/^[ \t]*((?:user|role) [^ \r\n]+)/gm)) {
      this.#stated.add(name);
    }
    this.#dueMs = 0;
  }

  received(from: MemberId, text: string | undefined): void {
    const report = parseJson(text ?? '', isReport);
    if (text === undefined) this.#isAsked = true;
    else if (report !== undefined && this.#raft.isLeading) this.#reports.set(from, report);
  }

  /** Called while this member has the group's latest settings. */
  tick(): void {
    const { consensus, isLeading, transport } = this.#raft;
    if (consensus.nowMs < this.#dueMs && !this.#isAsked) return;
    const dropped = this.#review();
    const copied = Object.keys(dropped).filter((name) => this.#copied.includes(name));
    const report = { stated: [...this.#stated], dropped, copied };
    if (isLeading) this.#decide(report);
    else if (this.#isAsked || Object.keys(report.dropped).length > 0) {
      sendSettings(transport.inbound(consensus.leader ?? ''), [
        [reportName, JSON.stringify(report)],
      ]);
    }
    if (!isLeading) this.#reports.clear();
    this.#isAsked = false;
    this.#dueMs = consensus.nowMs + reportPeriodMs;
  }

  /** On the leader, makes the removals. */
  apply(dropped: Dropped): void {
    const settings = this.#settings;
    const { users } = this.#raft.host.engine.acl;
    const origin = 'the configurations of all members';
    // Users sort after their roles.
    for (const name of Object.keys(dropped).sort().reverse()) {
      if (settings.get(name) === undefined) continue;
      if (name.startsWith(rolePrefix) && users.withRole(subjectOf(name)).length > 0) continue;
      if (!isDeletable(name)) settings.configure([[name, dropped[name]]], origin);
      else settings.onBehalfOf(origin, () => this.#delete(name));
    }
  }

  #delete(name: string): void {
    const { access } = this.#settings;
    access.put(name, undefined);
    const created = createdPrefix + subjectOf(name);
    if (!name.startsWith(userPrefix)) return;
    access.note([created, undefined]);
    this.#settings.set(created, undefined);
  }

  #decide(own: Report): void {
    const { log, sharding, state, transport } = this.#raft;
    const others = log.membership.members.filter(({ id }) => id !== state.id);
    const reports = [own, ...others.flatMap(({ id }) => this.#reports.get(id) ?? [])];
    this.#reports.clear();
    const stated = new Set(reports.flatMap((report) => report.stated));
    const unstated = reports
      .flatMap(({ dropped }) => Object.entries(dropped))
      .filter(([name]) => !stated.has(name));
    if (unstated.length === 0) return;
    if (reports.length <= others.length) {
      for (const { id } of others) sendSettings(transport.outbound(id), [[reportName, undefined]]);
      return;
    }
    const isMeant = ([name]: readonly string[]): boolean =>
      reports.every(({ dropped }) => name in dropped) ||
      reports.some(({ copied, dropped }) => name in dropped && !copied.includes(name));
    if (!unstated.some(isMeant)) return;
    const dropped = Object.fromEntries(unstated.filter(isMeant));
    this.apply(sharding?.leader?.changes.passOnRemovals(dropped) ?? dropped);
  }

  /** A directory of release 0.8.0 has only digests, which tell stated users but not directives. */
  get #recorded(): readonly string[] {
    const { configured, stated, written } = this.#raft.state;
    return stated ?? Object.keys({ ...configured, ...written }).filter(isDeletable);
  }

  /** Returns the dropped settings that the group still has, and forgets the others. */
  #review(): Dropped {
    const { initial } = this.#settings.ownConfiguration;
    const recorded = this.#recorded;
    const omitted = recorded.filter((name) => !this.#stated.has(name));
    const dropped = omitted.filter((name) => this.#isLeftOver(name));
    const stated = [...this.#stated, ...dropped];
    if (stated.toSorted().join('\n') !== recorded.toSorted().join('\n')) {
      const configured = { ...this.#raft.state.configured };
      const written = { ...this.#raft.state.written };
      // Stating a removed setting again is an edit.
      for (const name of omitted) {
        const value = initial.get(name);
        if (this.#settings.get(name) !== value) continue;
        delete written[name];
        if (value === undefined) delete configured[name];
        else configured[name] = digestOf(value);
      }
      const copied = this.#copied.filter((name) => stated.includes(name));
      this.#raft.saveState({ configured, copied, stated, written });
      this.#settings.ownConfiguration.revision++;
    }
    return Object.fromEntries(dropped.map((name) => [name, initial.get(name) ?? '']));
  }

  /** See (4). */
  get #copied(): readonly string[] {
    return this.#raft.state.copied ?? [];
  }

  #isLeftOver(name: string): boolean {
    const { host, state } = this.#raft;
    const { initial } = this.#settings.ownConfiguration;
    const value = this.#settings.get(name);
    if (value === undefined || isDeletable(name)) return value !== undefined;
    const password = initial.get(requirePass);
    const directive = name.slice(configPrefix.length) as DirectiveName;
    const isSafe =
      name === defaultUser
        ? password !== '' && password === this.#settings.get(requirePass)
        : !host.config.isSensitive(directive) && directive !== 'masteruser';
    const isConfigured = [state.configured[name], state.written?.[name]].includes(digestOf(value));
    return isSafe && isConfigured && initial.has(name) && value !== initial.get(name);
  }
}

function isDeletable(name: string): boolean {
  return isAcl(name) && name !== defaultUser;
}
