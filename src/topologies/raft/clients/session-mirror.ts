/**
 * Keeps three copies of a client's session in step: the `SessionState`, the session on the client's
 * own member, in which local commands run, and the session on the leader.
 */

import type { Command } from '../../../database/engine/command.ts';
import { replyError } from '../../../database/engine/execute.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { LocalMember } from '../local-member.ts';
import {
  applySettings,
  type ChangeWriter,
  credentialsOf,
  hasSettings,
  type Modes,
  recheckLogin,
  SessionState,
  type Settings,
  settingsOf,
} from './session-state.ts';

export class SessionMirror {
  readonly state: SessionState;
  /** False if the session here lacks the settings, because this member does not know the user. */
  isExact = true;
  readonly #member: LocalMember;
  readonly #session: Session;
  /** What the leader's copy has. */
  #sentSettings: Settings | undefined;
  #sentModes: Modes | undefined;
  /** The credentials of a login on a leader that may have been deposed already. */
  #unconfirmed: string | undefined;

  constructor(member: LocalMember, session: Session) {
    this.#member = member;
    this.#session = session;
    this.state = new SessionState(settingsOf(session, this.#acceptLogin()));
  }

  /** Returns what the leader must check about a login that was accepted here. */
  #acceptLogin(): string {
    const credentials = credentialsOf(this.#session);
    this.#unconfirmed = this.#member.isLeading ? credentials : undefined;
    return this.#member.isLeading ? '' : credentials;
  }

  /** The credentials of a login that no majority has confirmed, or empty. */
  get unconfirmed(): string {
    return this.#unconfirmed ?? this.state.settings.credentials;
  }

  /** Called when a majority has confirmed this member as the leader of the session. */
  confirmed(): void {
    this.#unconfirmed = undefined;
  }

  /** Adopts changes that were made on another member. */
  changedOnLeader(changes: Uint8Array): void {
    const { state } = this;
    const { modes, settings } = state;
    state.apply(changes);
    if (state.modes !== modes) this.#sentModes = state.modes;
    if (state.settings === settings) return;
    this.#sentSettings = state.settings;
    this.refresh();
  }

  /** Gives the state's settings to the session here. */
  refresh(): void {
    const { engine } = this.#member.host;
    this.isExact = applySettings(engine, this.#session, this.state.settings, false);
  }

  /** Adopts changes that were made to the session here, such as by SELECT or the REST service. */
  noteSettings(isLogin = false): void {
    const session = this.#session;
    if (this.#unconfirmed !== undefined && !this.#member.isLeading) {
      this.state.settings = { ...this.state.settings, credentials: this.#unconfirmed };
      this.#unconfirmed = undefined;
    }
    const { settings } = this.state;
    if (!this.isExact) this.refresh();
    if (this.isExact && !isLogin) recheckLogin(this.#member.host.engine, session, settings);
    if (!this.isExact || (!isLogin && hasSettings(session, settings))) return;
    const isSameLogin =
      session.user?.name === settings.user && session.isAuthenticated === settings.isAuthenticated;
    const keepsCredentials = isSameLogin && (!isLogin || settings.credentials === '');
    const credentials = keepsCredentials ? settings.credentials : this.#acceptLogin();
    this.state.settings = settingsOf(session, credentials);
  }

  /** Runs a request on this member, and adopts its effects on the session. */
  runHere(run: () => void): void {
    const { state } = this;
    const session = this.#session;
    const { isAuthenticated, user } = session;
    run();
    const command = session.lastCommand;
    const isLogin = session.user !== user || session.isAuthenticated !== isAuthenticated;
    this.noteSettings(isLogin || (command?.name === 'auth' && session.isAuthenticated));
    // CLIENT CACHING applies to the next command, wherever that runs.
    const { tracking } = state.modes;
    if (tracking?.isAfterClientCaching !== true || command?.parent?.name === 'client') return;
    state.modes = { ...state.modes, tracking: { ...tracking, isAfterClientCaching: false } };
  }

  /** Writes the whole state, for a leader that does not have the session. */
  writeAll(to: ChangeWriter): void {
    this.state.write(to);
    this.#sentSettings = this.state.settings;
    this.#sentModes = this.state.modes;
  }

  /** Writes what the leader's copy lacks. */
  writeChanges(to: ChangeWriter): void {
    const { modes, settings } = this.state;
    if (this.#sentSettings !== settings) to.settings(settings);
    if (this.#sentModes !== modes) to.modes(modes);
    this.#sentSettings = settings;
    this.#sentModes = modes;
  }

  /**
   * Answers a request that cannot run. No later part of its transaction may run either. Returns
   * false if only closing the connection can tell the client.
   */
  refuse(command: Command | undefined, text: string): boolean {
    const { engine } = this.#member.host;
    const { state } = this;
    const session = this.#session;
    const name = command?.name;
    const isInTransaction = state.modes.transaction !== 'none';
    if (command?.has('unrefusable') || state.isSubscribed) return false;
    if (name === 'multi' && !isInTransaction) {
      state.modes = { ...state.modes, transaction: 'aborted' };
      engine.replyOf(session).ok();
    } else if (isInTransaction && (name === 'exec' || name === 'discard')) {
      state.endTransaction();
      if (name === 'discard') engine.replyOf(session).ok();
      else replyError(engine, session, `EXECABORT Transaction discarded because of: ${text}`);
    } else {
      const transaction = isInTransaction ? 'aborted' : 'none';
      const isWatching = state.modes.isWatching || name === 'watch';
      state.modes = { ...state.modes, transaction, isWatching };
      replyError(engine, session, text);
    }
    if (session.replyMode !== 'on') engine.muteNext(session);
    this.noteSettings();
    return true;
  }
}
