/**
 * CLIENT PAUSE as a shared setting, so that it outlasts a change of leader. Its text is the scope
 * and the deadline in Unix milliseconds, such as `write 1700000000000`.
 *
 * Only the leader's engine is paused, because a follower must keep applying the log. A follower
 * forwards what a pause applies to.
 */

import type { PauseScope } from '../../../database/engine/pause.ts';
import type { SettingOwner } from '../settings/shared-settings.ts';
import type { ClientsHost } from './host.ts';

const settingName = 'pause';

export class GroupPause implements SettingOwner {
  readonly #raft: ClientsHost;
  #period: { readonly scope: PauseScope; readonly untilMs: number } | undefined;

  constructor(raft: ClientsHost) {
    this.#raft = raft;
    raft.settings.own(settingName, this);
    raft.host.engine.pause.clientPauseChanged.add((period) => {
      if (!raft.isLeading) return;
      this.#period = period;
      raft.settings.changed(settingName);
    });
  }

  /** True during CLIENT PAUSE ALL. */
  get holdsReads(): boolean {
    const period = this.#period;
    return period?.scope === 'all' && period.untilMs > this.#raft.host.engine.keyspace.nowMs;
  }

  get text(): string | undefined {
    return this.#period && `${this.#period.scope} ${this.#period.untilMs}`;
  }

  restore(text: string | undefined): void {
    const [scope, untilMs] = text?.split(' ') ?? [];
    this.#period =
      scope === 'all' || scope === 'write' ? { scope, untilMs: Number(untilMs) } : undefined;
  }

  recorded(text: string | undefined): void {
    this.restore(text);
  }

  /** Called when this member becomes the leader, before it serves. */
  enforce(): void {
    const { engine } = this.#raft.host;
    const period = this.#period;
    if (period !== undefined && period.untilMs > engine.keyspace.nowMs) {
      engine.beginPause('client', period.scope, period.untilMs);
    }
  }
}
