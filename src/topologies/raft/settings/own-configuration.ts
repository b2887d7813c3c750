/**
 * The shared settings in this member's own configuration. The group's settings override them,
 * except that a setting which an operator has edited since the last start becomes the group's.
 *
 * (1) Only what the configuration states can be an edit; removals.ts deals with omissions. Stating
 *     a setting again with its earlier value is no edit, unless the group has removed it.
 * (2) What CONFIG REWRITE or ACL SAVE wrote is not an edit. Otherwise a restart would undo the
 *     group's later changes, and could bring back a deleted user.
 * (3) Neither is a line for a user that the group has deleted. It may have the revoked password.
 */

import { latin1Bytes } from '../../../common/base/bytes.ts';
import { sha256Hex } from '../../../common/base/sha256.ts';
import type { Users } from '../../../database/engine/acl/users.ts';
import type { Config } from '../../../database/engine/config/config.ts';
import type { DirectiveName } from '../../../database/engine/config/directives/table.ts';
import { isVoter, type MemberId } from '../core/membership.ts';
import { FieldWriter } from '../storage/fields.ts';
import { type SettingChange, writeSettings } from '../storage/record.ts';
import type { MemberState } from '../storage/state-file.ts';
import type { Channel } from '../transport/channel.ts';
import { linesOf, subjectOf } from './access.ts';
import type { SettingsHost } from './host.ts';
import {
  configPrefix,
  createdPrefix,
  defaultUser,
  isAcl,
  labelOf,
  printable,
  requirePass,
  rolePrefix,
  tombstone,
  userPrefix,
} from './names.ts';
import { optionalSettings } from './shared-directives.ts';
import type { SharedSettings } from './shared-settings.ts';

/** What a member's configuration was at its last start. */
export type ConfigurationDigests = Pick<MemberState, 'configured' | 'written'>;

export class OwnConfiguration {
  /** Counts the changes of this member's digests. */
  revision = 0;
  /** The settings with which the server started, including the defaults. */
  readonly initial: ReadonlyMap<string, string>;
  /** Those that the configuration states. */
  readonly stated: ReadonlyMap<string, string>;
  readonly #raft: SettingsHost;
  readonly #settings: SharedSettings;
  #mayHaveEdits = true;
  #hasWritten = false;
  #refusal = '';

  constructor(raft: SettingsHost, settings: SharedSettings) {
    const { config, engine } = raft.host;
    const isStated = (name: string): boolean => {
      if (isAcl(name)) return name !== defaultUser || engine.acl.isDefaultUserDeclared;
      return config.isConfigured(name.slice(configPrefix.length) as DirectiveName);
    };
    this.#raft = raft;
    this.#settings = settings;
    this.initial = new Map([
      ...optionalSettings.map((name) => [name, ''] as const),
      ...settings.configuration(),
    ]);
    this.stated = new Map([...this.initial].filter(([name]) => isStated(name)));
  }

  get digests(): Record<string, string> {
    return digestsOf(this.initial);
  }

  /**
   * Called when the server has written its files, with what a restart would read; see (2).
   * `isOwn` is false for the settings that it has left as an operator wrote them.
   */
  written(
    { config, users }: { readonly config?: Config; readonly users?: Users },
    isOwn: (name: string) => boolean = () => true,
  ): void {
    const { state } = this.#raft;
    const saved = users === undefined ? new Map<string, string>() : linesOf(users);
    for (const name of this.initial.keys()) {
      if (config !== undefined && !isAcl(name)) saved.set(name, config.textOf(subjectOf(name)));
    }
    for (const name of saved.keys()) if (!isOwn(name)) saved.delete(name);
    state.written = { ...state.written, ...digestsOf(saved) };
    const isStated = (name: string): boolean => {
      if (isAcl(name)) return name !== defaultUser || users?.hasImpliedDefault === false;
      return config?.isConfigured(subjectOf(name) as DirectiveName) === true;
    };
    const isWritten = (name: string): boolean =>
      isOwn(name) && (isAcl(name) ? users : config) !== undefined;
    this.#settings.removals.written([...saved.keys()].filter(isStated), isWritten);
    this.#hasWritten = true;
    this.revision++;
    if (state.group !== '') this.#raft.saveState();
  }

  /** Passes on the edits, until the group has them. */
  tick(): void {
    const { applier, consensus, log, router, state, transport } = this.#raft;
    const isCurrent = applier.isReadable && applier.appliedIndex >= consensus.commitIndex;
    if (!isCurrent || !(this.#raft.isLeading || router.isCurrent) || this.#raft.hasChanges) return;
    this.#settings.removals.tick();
    if (!this.#mayHaveEdits || !isVoter(log.membership, state.id) || this.#raft.hasChanges) return;
    // A directive that the group's version does not share has no value in the group.
    const edits = this.editsSince(state, this.#settings).filter(([name]) => {
      return (
        isAcl(name) || optionalSettings.includes(name) || this.#settings.get(name) !== undefined
      );
    });
    if (edits.length === 0 || this.#raft.sharding?.hasTakenEdits) this.#settle();
    else if (this.#raft.isLeading) this.accept(state.id, edits);
    else sendSettings(transport.inbound(consensus.leader ?? ''), edits);
  }

  /** On the leader, makes a member's edits the group's. */
  accept(from: MemberId, edits: readonly SettingChange[]): void {
    const { host, sharding, state, transport } = this.#raft;
    const runId = from === state.id ? host.runId : (transport.outbound(from)?.peer?.runId ?? '');
    const origin = `the configuration of ${this.#raft.nameOf(from)}`;
    if (!this.#raft.isLeading || sharding?.leader?.changes.takesEdits(edits, origin, runId)) return;
    const error = this.#settings.configure(edits, origin);
    if (error === undefined || error === this.#refusal) return;
    this.#refusal = error;
    host.log.write('warning', `Can't apply ${origin} to the Raft group: ${printable(error)}`);
  }

  /** Returns the edited settings that the group lacks. */
  editsSince(
    { configured, written = {} }: ConfigurationDigests,
    settings: { get(name: string): string | undefined },
  ): SettingChange[] {
    const edits = new Map<string, string>();
    for (const [name, value] of this.stated) {
      if (isDeleted(name, settings)) continue;
      if (optionalSettings.includes(name) && settings.get(name) === undefined) {
        if (value !== '') edits.set(name, value);
        continue;
      }
      // A directive that only one of two releases shares was not edited.
      const isShared = isAcl(name) || name in configured;
      const isEdited = ![configured[name], written[name]].includes(digestOf(value));
      if (isShared && isEdited && settings.get(name) !== value) edits.set(name, value);
    }
    // Release 0.8.0 stored `requirepass` without applying it if the member had an ACL file.
    const isIgnored =
      this.#raft.host.config.text('aclfile') !== '' &&
      Boolean(this.stated.get(requirePass)) &&
      this.stated.get(requirePass) === settings.get(requirePass) &&
      !this.stated.has(defaultUser) &&
      / nopass /.test(settings.get(defaultUser) ?? '');
    if ((edits.has(requirePass) || isIgnored) && !edits.has(defaultUser)) {
      edits.set(defaultUser, this.#defaultUserLine);
    }
    // An edited user may need a role that the group has deleted.
    const lines = [...edits].filter(([name]) => isAcl(name)).map(([, line]) => line);
    const roles = lines.flatMap((line) => / role=([^ ]+)$/.exec(line)?.[1].split(',') ?? []);
    const lacking = roles.map((role) => rolePrefix + role).filter((name) => !settings.get(name));
    return [...lacking.map((name): SettingChange => [name, this.stated.get(name)]), ...edits];
  }

  /** The group's default user after an edit of `requirepass`, which changes only its passwords. */
  get #defaultUserLine(): string {
    const { users } = this.#raft.host.engine.acl;
    const password = this.stated.get(requirePass);
    const isOverridden = this.stated.has(defaultUser);
    const rules = isOverridden ? [] : ['resetpass', password === '' ? 'nopass' : `>${password}`];
    const user = users.changed('default', rules);
    return `${defaultUser} ${(typeof user === 'string' ? users.default : user).text}`;
  }

  /** Records the configuration for the next start, and logs what the group overrides. */
  #settle(): void {
    const { host, state } = this.#raft;
    const before = JSON.stringify(state);
    const defaults = new Map([...this.initial].filter(([name]) => !isAcl(name)));
    this.#mayHaveEdits = false;
    for (const name of this.stated.keys()) {
      if (!isDeleted(name, this.#settings)) continue;
      const why = 'the Raft group has deleted it. ACL SETUSER creates it again';
      host.log.write('warning', `Ignoring the configured ${labelOf(name, host.engine)}: ${why}`);
    }
    state.configured = { ...digestsOf(defaults), ...state.configured, ...digestsOf(this.stated) };
    const written = Object.entries(state.written ?? {});
    state.written = Object.fromEntries(
      written.filter(([name]) => this.#hasWritten || !this.stated.has(name)),
    );
    if (JSON.stringify(state) !== before) {
      this.revision++;
      this.#raft.saveState();
    }
    const overridden = [...this.initial].filter(([name, value]) => {
      return (this.#settings.get(name) ?? (isAcl(name) ? '' : value)) !== value;
    });
    if (overridden.length === 0) return;
    const list = overridden.map(([name]) => labelOf(name, host.engine)).join(', ');
    host.log.write('notice', `The Raft group overrides this server's settings: ${list}`);
  }
}

export function sendSettings(to: Channel | undefined, settings: readonly SettingChange[]): void {
  const writer = new FieldWriter();
  writeSettings(writer, settings);
  to?.send({ type: 'configure', settings: writer.bytes.subarray(0, writer.length) });
}

function isDeleted(name: string, settings: Pick<SharedSettings, 'get'>): boolean {
  if (!name.startsWith(userPrefix)) return false;
  return settings.get(name.replace(userPrefix, createdPrefix)) === tombstone;
}

function digestsOf(settings: ReadonlyMap<string, string>): Record<string, string> {
  return Object.fromEntries([...settings].map(([name, value]) => [name, digestOf(value)]));
}

export function digestOf(value: string): string {
  return sha256Hex(latin1Bytes(value)).slice(0, 16);
}
