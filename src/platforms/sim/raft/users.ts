/**
 * Clients that change users and shared directives, and clients that log in as those users. Every
 * password is used in one change only. ACL WHOAMI runs on the leader, and so tells whether a login
 * counts.
 *
 *   U1  no login counts with a password whose replacement was acknowledged before the login
 *   U2  no connection outlives the acknowledged deletion of its user, even if that is created again
 *   U3  in the end, all members have the same users and directives, with the acknowledged changes
 */
import type { Prng } from '../../../common/base/prng.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Raft } from '../../../topologies/raft/raft.ts';
import type { Answer } from '../answer.ts';
import type { Stage } from '../harness/stage.ts';
import { PipelinedClient } from '../pipelined-client.ts';

const names = ['ada', 'bob'];
/** A member that has lost power does not close its connections. */
const silenceMsMax = 15_000;

interface Account {
  /** The passwords that were acknowledged, oldest first. All but the last are revoked. */
  readonly passwords: string[];
  /** The number of the latest deletion that was sent, and of the latest that was acknowledged. */
  deletionSent: number;
  deletionDone: number;
  /** True once a change has had no reply. It may take effect after any later one. */
  isUncertain: boolean;
  exists: boolean;
}

/** Sends a pipeline. The replies are undefined if the connection is lost. */
type Ask = (lines: readonly string[], replied: (answers: Answer[] | undefined) => void) => void;

export class UserClients {
  isStopped = false;
  readonly #accounts = new Map<string, Account>();
  readonly #stage: Stage;
  readonly #platform: Platform;
  readonly #random: Prng;
  readonly #route: (random: Prng) => string;
  #changes = 0;

  constructor(stage: Stage, route: (random: Prng) => string) {
    this.#stage = stage;
    this.#route = route;
    this.#platform = stage.world.addMachine('users').boot();
    this.#random = stage.world.forkRandom();
    for (const name of names) {
      const counts = { deletionSent: 0, deletionDone: 0 };
      const account = { passwords: [], ...counts, isUncertain: false, exists: false };
      this.#accounts.set(name, account);
      this.#connect((ask) => this.#change(ask, name, account));
      for (let i = 0; i < 2; i++) this.#connect((ask, end) => this.#logIn(ask, end, name, account));
    }
  }

  #change(ask: Ask, name: string, account: Account): void {
    const random = this.#random;
    const number = ++this.#changes;
    const deletes = random.chance(0.4);
    const sets = !deletes || random.chance(0.8);
    const lines = [`CONFIG SET tracking-table-max-keys ${1000 + number}`];
    if (deletes) lines.push(`ACL DELUSER ${name}`);
    if (sets) lines.push(`ACL SETUSER ${name} on resetpass >p${number} +acl|whoami`);
    if (deletes) account.deletionSent = number;
    const { isUncertain } = account;
    account.isUncertain = true;
    ask(lines, (answers) => {
      if (answers === undefined) return;
      account.isUncertain = isUncertain;
      if (deletes && typeof answers[1] === 'number') {
        account.deletionDone = number;
        account.exists = false;
      }
      if (sets && answers.at(-1) === 'OK') {
        account.passwords.push(`p${number}`);
        account.exists = true;
      }
      this.#stage.observer.count('changes of users', 1);
      this.#pause(1000, () => this.#change(ask, name, account));
    });
  }

  #logIn(ask: Ask, end: () => void, name: string, account: Account): void {
    const { observer } = this.#stage;
    const isRevoked = account.passwords.length > 1 && this.#random.chance(0.3);
    const password = account.passwords.at(isRevoked ? -2 : -1) ?? 'none';
    const stay = (deletionSent: number): void => {
      const isDeleted = account.deletionDone > deletionSent;
      ask(['ACL WHOAMI'], (answers) => {
        if (answers?.[0] === name && isDeleted) observer.report('U2', `${name} was deleted`);
        if (answers?.[0] === 'default') end();
        else if (answers !== undefined) this.#pause(1500, () => stay(deletionSent));
      });
    };
    ask([`AUTH ${name} ${password}`, 'ACL WHOAMI'], (answers) => {
      if (answers?.[1] !== name) {
        end();
        return;
      }
      if (isRevoked) observer.report('U1', `${name} logged in with ${password}`);
      observer.count('logins', 1);
      stay(account.deletionSent);
    });
  }

  #pause(msMax: number, next: () => void): void {
    this.#platform.clock.after(this.#random.below(msMax), () => {
      if (!this.isStopped) next();
    });
  }

  /** Runs `begin` on a new connection, and again whenever that has ended. */
  #connect(begin: (ask: Ask, end: () => void) => void): void {
    const { clock } = this.#platform;
    const client = PipelinedClient.open(this.#platform, this.#route(this.#random));
    let waiting: { count: number; replied: Parameters<Ask>[1] } | undefined;
    let [isBegun, isEnded] = [false, false];
    let timer = clock.after(silenceMsMax, () => end());
    const end = (): void => {
      if (isEnded) return;
      isEnded = true;
      timer.cancel();
      client.close();
      waiting?.replied(undefined);
      this.#pause(400, () => this.#connect(begin));
    };
    const ask: Ask = (lines, replied) => {
      waiting = { count: lines.length, replied };
      timer.cancel();
      if (isEnded) return;
      timer = clock.after(silenceMsMax, end);
      client.send(...lines.map((line) => line.split(' ')));
    };
    client.changed = () => {
      if (isEnded) return;
      if (waiting !== undefined && client.replies.length >= waiting.count) {
        const { replied } = waiting;
        waiting = undefined;
        replied(client.take());
      }
      if (client.isLost) end();
      else if (!isBegun) begin(ask, end);
      isBegun = true;
    };
  }

  check(members: readonly Raft[]): void {
    const { observer } = this.#stage;
    const texts = members.map(({ settings }) => JSON.stringify([...settings.configuration()]));
    if (new Set(texts).size > 1) observer.report('U3', 'the users or directives differ');
    for (const [name, { exists, isUncertain, passwords }] of this.#accounts) {
      const user = members[0].host.engine.acl.users.get(name);
      const password = Uint8Array.from(passwords.at(-1) ?? '', (letter) => letter.charCodeAt(0));
      const isRight = exists ? user?.knows(password) === true : user === undefined;
      if (!isRight && !isUncertain) observer.report('U3', `a change of ${name} was lost`);
    }
  }
}
