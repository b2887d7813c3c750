/**
 * What a backup holds of a group besides its data, and how a new group takes it over: the users,
 * the shared directives, and the group's origin, which names the history of its backup.
 *
 * (1) For the founder's configuration, a restore is like a restart: the backup's settings override
 *     it, except for those that an operator has edited since; see own-configuration.ts.
 * (2) The founder keeps the settings in a file until the group exists. If it is interrupted after
 *     the data was restored, it would otherwise found the group without them.
 * (3) Directives that hold a password in clear text are left out. Users have only digests.
 * (4) The RDB file that a restore creates is deleted once the group has its own snapshot. A later
 *     founder would take it for the group's data, and not restore the backup.
 */

import { Failure } from '../../../common/platform/failure.ts';
import { pathIn } from '../../../database/persistence/rdb-file.ts';
import { type Checked, isCount, isText, parseJson, record, shape } from '../json-checks.ts';
import type { SettingChange } from '../storage/record.ts';
import { formatVersion } from '../storage/state-file.ts';
import type { SettingsHost } from './host.ts';
import { configPrefix, isAcl, isConfiguration, requirePass } from './names.ts';
import { isSharedDirective } from './shared-directives.ts';
import type { SettingOwner, SharedSettings } from './shared-settings.ts';

const setting = 'origin';
const keptName = 'restored-settings';
const tagDigits = 8;

const isTexts = record(isText);
const isSaved = shape({
  version: isCount,
  settings: isTexts,
  configured: isTexts,
  written: isTexts,
});
type Saved = Checked<typeof isSaved>;

export class GroupBackup implements SettingOwner {
  /** The group's origin. */
  text: string | undefined;
  readonly #raft: SettingsHost;
  readonly #settings: SharedSettings;
  /** What the group is being founded with: `data`, or how its backup's history begins. */
  #source: string | undefined;
  #isRestoring = false;

  constructor(raft: SettingsHost, settings: SharedSettings) {
    this.#raft = raft;
    this.#settings = settings;
    this.#settings.own(setting, this);
  }

  restore(text: string | undefined): void {
    this.text = text;
  }

  // Making backups.

  get loggedTag(): string | undefined {
    return this.#settings.get(setting)?.slice(0, tagDigits);
  }

  /** Undefined until a log of version 1 has moved up. */
  get origin(): { tag: string; source: string } | undefined {
    const [tag, , source] = this.#ownOrigin(this.#settings.get(setting))?.split(' ') ?? [];
    return tag === undefined ? undefined : { tag, source };
  }

  /**
   * A recovered group begins a new history, like a restored one, because the other members may
   * return. That of a clone is unrelated. Its origin ends with the original group's ID.
   */
  #ownOrigin(text: string | undefined): string | undefined {
    const { clone, formerTag, group } = this.#raft.state;
    if (formerTag !== undefined && text?.startsWith(formerTag)) {
      const [, foundedMs, , ...rest] = text.split(' ');
      return [group.slice(0, tagDigits), foundedMs, formerTag, ...rest].join(' ');
    }
    if (!clone?.from || text === undefined || text.endsWith(clone.from)) return text;
    const { nowMs } = this.#raft.host.engine.keyspace;
    return `${group.slice(0, tagDigits)} ${nowMs} empty ${clone.from}`;
  }

  get directory(): string {
    return this.#raft.storage.snapshots.pathOf('');
  }

  get term(): number {
    return this.#raft.consensus.term;
  }

  /** Changes whenever `settingsText` may have to be stored again. */
  get revision(): string {
    return `${this.term} ${this.#settings.revision} ${this.#settings.ownConfiguration.revision}`;
  }

  get settingsText(): string {
    const { host, state } = this.#raft;
    const isSecret = (name: string): boolean =>
      !isAcl(name) && host.config.isSensitive(name.slice(configPrefix.length));
    const kept = this.#settings.all.filter(([name]) => isConfiguration(name) && !isSecret(name));
    const saved: Saved = {
      version: formatVersion,
      settings: Object.fromEntries(kept.map(([name, value = '']) => [name, value])),
      configured: state.configured,
      written: state.written ?? {},
    };
    return JSON.stringify(saved);
  }

  /** Gives an origin to a group that has moved up from version 1, or was cloned or recovered. */
  tick(): void {
    const { state } = this.#raft;
    if (!this.#raft.isLeading) return;
    const text = this.#ownOrigin(this.text ?? `${state.group.slice(0, tagDigits)} 0 data`);
    if (text === this.text) return;
    this.text = text;
    this.#settings.changed(setting);
  }

  // Founding a group.

  /**
   * Called before a backup's data is restored, with its settings if it has any. `source` says how
   * the new group's history begins. Returns an error message on failure.
   */
  restoring(source: string, text = ''): string | undefined {
    const { disk } = this.#raft.host.platform;
    this.#isRestoring = true;
    const kept = `${source}\n${text}`;
    return disk.replaceTextNow(this.#keptPath, kept)?.message ?? this.#take(kept);
  }

  /** Called instead if the founder has data files; see (2). Returns an error message on failure. */
  loading(): string | undefined {
    const { config, platform } = this.#raft.host;
    const kept =
      config.text('restore-from') === '' ? 'data\n' : platform.disk.loadTextNow(this.#keptPath);
    if (!(kept instanceof Failure)) return this.#take(kept);
    return kept.code === 'ENOENT' ? this.#take('data\n') : kept.message;
  }

  /** Returns the origin of the group that is being founded. */
  newOrigin(): SettingChange {
    const { host } = this.#raft;
    const tag = host.randomId().slice(0, tagDigits);
    const known = this.#source === 'data' ? host.backups.provenance.groupSource : undefined;
    return [setting, `${tag} ${host.engine.keyspace.nowMs} ${known ?? this.#source ?? 'empty'}`];
  }

  founded(): void {
    const { config, platform } = this.#raft.host;
    const { disk, host } = platform;
    // See (4).
    if (this.#isRestoring)
      disk.unlinkNow(pathIn(host.currentDirectory(), config.text('dbfilename')));
    if (this.#source !== undefined) disk.unlinkNow(this.#keptPath);
  }

  get #keptPath(): string {
    return this.#raft.storage.snapshots.pathOf(keptName);
  }

  #take(kept: string): string | undefined {
    const [source, text] = kept.split('\n');
    this.#source = source;
    if (!text) return undefined;
    const saved = parseJson(text, isSaved);
    if (saved === undefined) return "the group's settings are damaged";
    if (saved.version > formatVersion) return "the group's settings are from a later release";
    return this.#apply(saved);
  }

  #apply(saved: Saved): string | undefined {
    const { applier, host } = this.#raft;
    const { acl, sessions } = host.engine;
    const all = Object.entries(saved.settings);
    const lines = all.filter(([name]) => isAcl(name)).map(([, line]) => `${line}\n`);
    const users = acl.users.read(lines.join(''), "the backup's users");
    if (typeof users === 'string') return users;
    const unknown = all.find(([name]) => {
      return !isAcl(name) && !isSharedDirective(host.config, name.slice(configPrefix.length));
    });
    if (unknown !== undefined) return "the group's settings have an unknown directive";
    const error = this.#settings.setDirectives(all);
    if (error !== undefined) return error;
    acl.replaceAll(sessions, users, applier.session);
    host.log.write(
      'notice',
      `Restored the group's shared directives and ${users.users.size} users`,
    );
    const restored = this.#settings.configuration();
    // The server has its own `requirepass`, but the default user is the backup's.
    restored.delete(requirePass);
    const edits = this.#settings.ownConfiguration.editsSince(saved, restored);
    return (
      this.#settings.setDirectives(edits) ?? this.#settings.configure(edits, 'the configuration')
    );
  }
}
