/**
 * Performs the actions of a sequence on a deployment. An action that has become impossible, such as
 * a write while the primary is down, does nothing.
 */
import type { Answer } from '../answer.ts';
import { password, replicaLogin } from './configuration.ts';
import { ballastKey, contentOf, type DataSet, keyOf } from './data.ts';
import { type Deployment, type Instance, isLinked } from './deployment.ts';
import { failOver, repoint } from './failover.ts';
import type { Action } from './sequence.ts';
import type { Command, Task } from './site.ts';

/** Long enough for a PING to advance the replication offset. */
const idleMs = 1200;
const messagesPerUnit = 16;
const confirmationMs = { starling: '10000', simulator: '5000' };

export class Operator {
  readonly deployment: Deployment;
  /** The numbers of the changes that deleted all keys. */
  readonly flushes: number[] = [];
  /** The codes of the errors with which servers answered the latest action. */
  errors: string[] = [];
  /** The data that each real server had when it was last stopped. */
  readonly lastData = new Map<Instance, DataSet>();
  readonly #items: string[] = [];
  #changes = 0;
  #backup: string | undefined;

  constructor(deployment: Deployment) {
    this.deployment = deployment;
  }

  *perform(action: Action): Task {
    const { deployment } = this;
    const { primary, sentinels, site } = deployment;
    this.errors = [];
    if ('rank' in action) return yield* this.#maintain(action, this.subjectOf(action));
    switch (action.is) {
      case 'idle':
        return yield* deployment.sleep(idleMs);
      case 'publish':
        // More than the backlog holds.
        for (let i = 0; i < 3 * messagesPerUnit; i++) {
          yield* deployment.ask(primary, [
            ['PUBLISH', 'news', '.'.repeat(site.unitBytes / messagesPerUnit)],
          ]);
        }
        return;
      case 'backup':
        yield* this.#order(primary, 'SAVE');
        this.#backup = site.read(primary.machine, 'data/dump.rdb');
        return;
      case 'stop-sentinels':
      case 'start-sentinels':
      case 'upgrade-sentinels':
        for (const sentinel of sentinels) {
          if (action.is !== 'start-sentinels') yield* deployment.stop(sentinel, 'SIGTERM');
          sentinel.release = 'current';
          if (action.is !== 'stop-sentinels') yield* deployment.start(sentinel);
        }
        return;
      default:
        return yield* this.#change(
          action.is,
          deployment.running.some((it) => it.upstream === primary && isLinked(it)),
        );
    }
  }

  /** If a failover has not gone as the sequence assumed, another server is the stopped one. */
  subjectOf({ is, rank }: Extract<Action, { rank: number }>): Instance {
    const { ranks } = this.deployment;
    if (is !== 'start' || !ranks[rank].isUp) return ranks[rank];
    return ranks.find(({ isUp }) => !isUp) ?? ranks[rank];
  }

  *#maintain(action: Extract<Action, { rank: number }>, server: Instance): Task {
    const { deployment } = this;
    switch (action.is) {
      case 'save':
        return yield* this.#order(server, 'SAVE');
      case 'rewrite':
        return yield* this.#order(server, 'BGREWRITEAOF');
      case 'switch-aof': {
        const enables = server.info.get('aof_enabled') !== '1';
        if (action.isKept) server.hasAof = enables;
        return yield* this.#order(server, 'CONFIG', 'SET', 'appendonly', enables ? 'yes' : 'no');
      }
      case 'edit-aof':
        server.hasAof = !server.hasAof;
        return;
      case 'stop':
      case 'kill':
        return yield* this.#stop(
          server,
          action.is === 'stop' ? 'SIGTERM' : 'SIGKILL',
          action.isAhead,
        );
      case 'start':
        return yield* this.#start(server, action.isRepointed);
      case 'upgrade':
        yield* this.#stop(server, 'SIGTERM', false);
        server.release = 'current';
        return yield* deployment.start(server);
      case 'wipe':
        if (server.isUp) return;
        server.files = 'wiped';
        return deployment.site.remove(server.machine, /^(?!nodes\.conf$)/);
      case 'restore':
        return this.#restore(server, action.removesAof);
      case 'failover':
        return yield* failOver(deployment, server);
      case 'repoint':
        return yield* this.#repoint(server);
    }
  }

  *#change(kind: 'write' | 'delete' | 'flush' | 'delete-all', hasReplica: boolean): Task {
    const { deployment } = this;
    const { primary, settings, site } = deployment;
    if (!primary.isUp) return;
    const commands = this.#commandsFor(kind);
    if (settings.isSemiSync && site.kind !== 'redis') {
      const timeoutMs = hasReplica ? confirmationMs[site.kind] : '100';
      yield* deployment.order(primary, 'CONFIG', 'SET', 'repl-sync-timeout-ms', timeoutMs);
    }
    const login = settings.login.endsWith('acl') ? [['AUTH', 'app', password]] : [];
    for (const command of login) yield* this.#order(primary, ...command);
    if (this.errors.length > 0) return;
    let answers = yield* deployment.ask(primary, [...login, ...commands]);
    // Each Sentinel may disconnect the clients twice after a failover.
    const retries = site.kind === 'simulator' ? 0 : 2 * deployment.sentinels.length;
    for (let i = 0; i < retries && answers.length === 0; i++) {
      answers = yield* deployment.ask(primary, [...login, ...commands]);
    }
    this.#note(answers.length === 0 ? ['-DISCONNECTED'] : answers);
    // The write was applied, and on Redis, WAIT would time out too.
    if (!hasReplica) this.errors = this.errors.filter((code) => code !== 'UNCONFIRMED');
  }

  #commandsFor(kind: 'write' | 'delete' | 'flush' | 'delete-all'): Command[] {
    const { settings, site } = this.deployment;
    const change = ++this.#changes;
    if (kind === 'flush' || kind === 'delete-all') {
      this.flushes.push(change);
      const keys = Array.from({ length: change }, (_, i) => [keyOf('change', i), keyOf('item', i)]);
      return [kind === 'flush' ? ['FLUSHALL'] : ['DEL', ...keys.flat()]];
    }
    const set = (key: string): Command => ['SETNX', key, contentOf(key, site.unitBytes)];
    const item = keyOf('item', change);
    if (kind === 'write') this.#items.push(item);
    return [
      ['MULTI'],
      set(keyOf('change', change)),
      kind === 'write' ? set(item) : ['DEL', this.#items.pop() ?? item],
      ...(settings.volume === undefined ? [] : [set(ballastKey)]),
      ['EXEC'],
    ];
  }

  *#stop(server: Instance, signal: 'SIGTERM' | 'SIGKILL', isAhead: boolean): Task {
    const { deployment } = this;
    const replicas = deployment.running.filter((it) => isAhead && it.upstream === server);
    // A wrong login keeps the replicas from reconnecting.
    for (const replica of replicas) yield* this.#setLogin(replica, ['unknown', password]);
    if (isAhead) {
      yield* deployment.order(server, 'CLIENT', 'KILL', 'TYPE', 'replica');
      yield* this.#change('write', false);
      yield* this.#awaitAof(server, 'aof_buffer_length');
    }
    // Like Redis, a server ignores SIGTERM while it writes its initial AOF.
    if (signal === 'SIGTERM') yield* this.#awaitAof(server, 'aof_rewrite_(in_progress|scheduled)');
    if (server.isUp && deployment.site.kind !== 'simulator')
      this.lastData.set(server, yield* deployment.dataOf(server));
    yield* deployment.stop(server, signal);
    for (const replica of replicas) {
      yield* this.#setLogin(replica, replicaLogin(deployment.settings, replica.machine));
    }
  }

  *#awaitAof(server: Instance, field: string): Task {
    const { deployment } = this;
    const sinceMs = deployment.site.nowMs;
    while (
      new RegExp(`${field}:[1-9]`).test(`${yield* deployment.order(server, 'INFO', 'persistence')}`)
    ) {
      yield* deployment.retry(sinceMs, `${server.name} does not write its AOF`);
    }
  }

  *#start(server: Instance, isRepointed: boolean): Task {
    const { deployment } = this;
    const { isManaged, primary } = deployment;
    if (server.isUp) return;
    const isChained = !isManaged && server.upstream?.upstream === primary;
    const isStale = server !== primary && server.upstream !== primary && !isChained;
    if (isStale && isRepointed) server.upstream = primary;
    yield* deployment.start(server);
    if (isStale && !isRepointed && !isManaged) yield* repoint(deployment, server, primary);
  }

  #restore(server: Instance, removesAof: boolean): void {
    const { site } = this.deployment;
    if (server.isUp || this.#backup === undefined) return;
    if (removesAof) site.remove(server.machine, /^appendonlydir$/);
    else server.hasAof = false;
    site.write(server.machine, 'data/dump.rdb', this.#backup);
    server.files = 'restored';
  }

  /** Moves a replica behind another one or back, or else detaches and reattaches it. */
  *#repoint(server: Instance): Task {
    const { deployment } = this;
    const { isManaged, primary, running } = deployment;
    if (server.upstream !== primary || isManaged)
      return yield* repoint(deployment, server, primary);
    const sibling = running.find((it) => it !== server && it.upstream === primary);
    if (sibling === undefined) yield* deployment.order(server, 'REPLICAOF', 'NO', 'ONE');
    yield* repoint(deployment, server, sibling ?? primary);
  }

  *#setLogin(replica: Instance, [user, secret]: readonly [string, string]): Task {
    yield* this.#order(replica, 'CONFIG', 'SET', 'masteruser', user, 'masterauth', secret);
  }

  *#order(server: Instance, ...command: Command): Task {
    this.#note([yield* this.deployment.order(server, ...command)]);
  }

  #note(answers: readonly Answer[]): void {
    for (const answer of answers.flat())
      this.errors.push(...(/(?<=^-)\w+/.exec(`${answer}`) ?? []));
  }
}
