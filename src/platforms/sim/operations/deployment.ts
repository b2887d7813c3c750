/**
 * A deployment as its operator sees it: processes, files, and the replies to ordinary commands.
 * Nothing here looks inside a server, so it works with Redis too.
 */
import type { Answer } from '../answer.ts';
import {
  driftOf,
  nodesLines,
  password,
  primaryName,
  sentinelLines,
  serverLines,
} from './configuration.ts';
import type { DataSet } from './data.ts';
import type { Release, Settings } from './sequence.ts';
import type { Command, Site, Task } from './site.ts';

export type Fields = Readonly<Record<string, string | undefined>>;

export interface Instance {
  readonly machine: number;
  readonly name: string;
  release: Release;
  /** Whether the operator expects it to be running. */
  isUp: boolean;
  /** The value of `appendonly` in its configuration file. */
  hasAof: boolean;
  /** The server from which it last replicated, if it was a replica. */
  upstream: Instance | undefined;
  /** What the operator did to its files since it last stopped. */
  files: 'own' | 'wiped' | 'restored';
  /** Its INFO in the latest survey, or nothing if it did not answer. */
  info: ReadonlyMap<string, string>;
}

/** Longer than any wait that a server ends by itself. */
const waitMsMax = 100_000;
const pauseMsMax = 400;
/** Shorter periods save time. A loaded host must not cause TILT mode. */
const sentinelPeriods = 'info-period 500 ping-period 500 publish-period 500 tilt-trigger 600000';

export class Deployment {
  readonly settings: Settings;
  readonly site: Site;
  readonly servers: readonly Instance[];
  readonly sentinels: readonly Instance[];
  /** The servers by rank. */
  readonly ranks: Instance[];
  #epoch = 0;

  constructor(settings: Settings, site: Site) {
    const { release, sentinels, servers } = settings;
    this.settings = settings;
    this.site = site;
    const all = Array.from({ length: servers + sentinels }, (_, machine): Instance => {
      const name = `${machine < servers ? 'server' : 'sentinel'}${machine}`;
      const hasAof = settings.hasAof && driftOf(settings, machine) !== 'no-persistence';
      return {
        machine,
        name,
        release,
        hasAof,
        isUp: false,
        upstream: undefined,
        files: 'wiped',
        info: new Map(),
      };
    });
    this.servers = all.slice(0, servers);
    this.sentinels = all.slice(servers);
    this.ranks = [...this.servers];
    for (let i = 1; i < servers; i++)
      all[i].upstream = all[settings.layout === 'chain' ? i - 1 : 0];
  }

  get primary(): Instance {
    return this.ranks[0];
  }

  get running(): Instance[] {
    return this.servers.filter(({ isUp }) => isUp);
  }

  /** True if Sentinel or Cluster assigns the roles. */
  get isManaged(): boolean {
    return this.settings.layout === 'sentinel' || this.settings.layout === 'cluster';
  }

  *create(): Task {
    const { settings, site } = this;
    for (const server of this.servers) {
      if (settings.layout === 'cluster') {
        this.#writeLines(server, 'data/nodes.conf', nodesLines(settings, site, server.machine));
      }
      yield* this.start(server);
    }
    for (const sentinel of this.sentinels) {
      this.#writeLines(sentinel, 'config', sentinelLines(settings, site, sentinel.machine));
      yield* this.start(sentinel);
    }
  }

  /** A server gets a new file each time, so CONFIG REWRITE affects only its role. */
  *start(instance: Instance): Task {
    const { settings, site } = this;
    const { hasAof, machine, upstream } = instance;
    if (instance.isUp) return;
    const isServer = this.servers.includes(instance);
    if (isServer) {
      const lines = [
        ...serverLines(settings, site, machine),
        `appendonly ${hasAof ? 'yes' : 'no'}`,
      ];
      if (upstream !== undefined && settings.layout !== 'cluster') {
        lines.push(`replicaof ${site.addressOf(upstream.machine).join(' ')}`);
      }
      this.#writeLines(instance, 'config', lines);
    }
    instance.isUp = true;
    site.start(machine, instance.release);
    if (site.kind === 'simulator') return;
    const debug = ['SENTINEL', 'DEBUG', ...sentinelPeriods.split(' ')];
    yield* this.order(instance, ...(isServer ? ['DBSIZE'] : debug));
  }

  *stop(instance: Instance, signal: 'SIGTERM' | 'SIGKILL'): Task {
    if (!instance.isUp) return;
    instance.isUp = false;
    instance.info = new Map();
    const sinceMs = this.site.nowMs;
    this.site.signal(instance.machine, signal);
    while (this.site.isRunning(instance.machine)) {
      yield* this.retry(sinceMs, `${instance.name} does not exit`);
    }
    instance.files = 'own';
  }

  /** Sends a pipeline once. */
  *ask(instance: Instance, commands: readonly Command[]): Task<Answer[]> {
    const needsLogin = this.settings.login !== 'none' && this.servers.includes(instance);
    // Redis omits the error of a failed AUTH if an earlier reply is still pending.
    const logsIn = this.site.kind === 'redis' && commands[0][0] === 'AUTH';
    const login = needsLogin && !logsIn ? [['AUTH', 'default', password]] : [];
    let answers: Answer[] = [];
    if (!instance.isUp) return answers;
    yield (resume) =>
      this.site.ask(instance.machine, [...login, ...commands], (all) => {
        answers = all.slice(login.length);
        resume();
      });
    if (!this.site.isRunning(instance.machine)) throw new Error(`${instance.name} has exited`);
    return answers;
  }

  /** Repeats a command until the server runs it. Returns null if the server is stopped. */
  *order(instance: Instance, ...command: Command): Task<Answer> {
    for (const sinceMs = this.site.nowMs; instance.isUp;) {
      const [answer] = yield* this.ask(instance, [command]);
      if (answer !== undefined && !`${answer}`.startsWith('-LOADING')) return answer;
      yield* this.retry(sinceMs, `${instance.name} does not answer ${command[0]}`);
    }
    return null;
  }

  *dataOf(server: Instance): Task<DataSet> {
    const keys = yield* this.order(server, 'KEYS', '{k}*');
    if (!Array.isArray(keys)) throw new Error(`${server.name} answers KEYS with ${keys}`);
    return keys.map(String).sort();
  }

  /** Returns what a Sentinel knows about the primary, and then about each replica. */
  *viewOf(sentinel: Instance): Task<Fields[]> {
    const commands = ['MASTER', 'REPLICAS'].map((word) => ['SENTINEL', word, primaryName]);
    const [primary, replicas] = yield* this.ask(sentinel, commands);
    return Array.isArray(replicas) ? [primary, ...replicas].map(fieldsOfList) : [];
  }

  /** Reads the state of all servers, and finds out whether another one has become the primary. */
  *survey(): Task {
    const commands = [['INFO', 'server', 'replication', 'persistence']];
    // The epoch comes first, because a primary that is demoted in between reports its successor's.
    if (this.settings.layout === 'cluster') commands.unshift(['CLUSTER', 'INFO']);
    for (const server of this.running) {
      const lines = (yield* this.ask(server, commands)).join('\r\n').split('\r\n');
      const info = new Map(lines.map((line) => line.split(':', 2) as [string, string]));
      server.info = info;
      if (info.get('loading') !== '0') continue;
      server.upstream = this.serverAt(info.get('master_host'), info.get('master_port'));
      if (info.get('role') === 'master') this.#claim(server, info.get('cluster_my_epoch'));
    }
    for (const sentinel of this.sentinels) {
      const [view] = yield* this.viewOf(sentinel);
      if (view === undefined || view.flags?.includes('failover_in_progress')) continue;
      this.#claim(this.serverAt(view.ip, view.port), view['config-epoch']);
    }
  }

  serverAt(host: string | undefined, port: string | undefined): Instance | undefined {
    return this.servers.find(
      ({ machine }) => `${this.site.addressOf(machine)}` === `${host},${port}`,
    );
  }

  setPrimary(server: Instance): void {
    this.ranks[this.ranks.indexOf(server)] = this.primary;
    this.ranks[0] = server;
  }

  *sleep(ms: number): Task {
    yield (resume) => this.site.after(ms, resume);
  }

  /** Pauses before another attempt, or throws `problem` if it has lasted too long. */
  *retry(sinceMs: number, problem: string): Task {
    const waitedMs = this.site.nowMs - sinceMs;
    if (waitedMs > waitMsMax) throw new Error(problem);
    yield* this.sleep(Math.min(40 + Math.floor(waitedMs / 2), pauseMsMax));
  }

  #claim(server: Instance | undefined, epoch = '0'): void {
    if (server === undefined || Number(epoch) <= this.#epoch) return;
    this.#epoch = Number(epoch);
    this.setPrimary(server);
  }

  #writeLines({ machine }: Instance, path: string, lines: readonly string[]): void {
    this.site.write(machine, path, `${lines.join('\n')}\n`);
  }
}

export function isLinked({ info }: Instance): boolean {
  return info.get('master_link_status') === 'up';
}

function fieldsOfList(list: readonly Answer[]): Fields {
  return Object.fromEntries(list.flatMap((it, i) => (i % 2 === 0 ? [[it, list[i + 1]]] : [])));
}
