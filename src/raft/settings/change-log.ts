/** Writes each committed change of a user, a role or a shared directive to the server's log. */
import type { LocalMember } from '../local-member.ts';
import type { SettingChange } from '../storage/record.ts';
import { configPrefix, isConfiguration, labelOf, printable } from './names.ts';

export class ChangeLog {
  readonly #raft: LocalMember;
  /** The changes up to this entry have been logged, by this process or an earlier one. */
  #index: number;

  constructor(raft: LocalMember) {
    this.#raft = raft;
    this.#index = raft.consensus.commitIndex;
  }

  advance(commitIndex: number): void {
    const { host, log } = this.#raft;
    const entries = log.configurationEntries;
    const start = entries.findLastIndex(({ index }) => index <= this.#index) + 1;
    for (let i = start; i < entries.length && entries[i].index <= commitIndex; i++) {
      const { index, settings } = entries[i];
      for (const change of settings.filter(([name]) => isConfiguration(name))) {
        host.log.write('notice', `Raft entry ${index} ${this.#describe(change)}`);
      }
    }
    this.#index = commitIndex;
  }

  #describe([name, value, , origin = '']: SettingChange): string {
    const label = labelOf(name);
    const by = origin === '' ? '' : `, by order of ${printable(origin)}`;
    if (value === undefined) return `deletes ${label}${by}`;
    const isShown = name.startsWith(configPrefix) && !this.#raft.host.config.isSensitive(label);
    return isShown ? `sets ${label} to '${printable(value)}'${by}` : `changes ${label}${by}`;
  }
}
