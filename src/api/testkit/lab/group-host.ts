/** Runs the nodes of a group in the simulator, with one machine per node. */
import type { Machine } from '../../../platforms/sim/machine.ts';
import { sentinelPort } from '../../../platforms/sim/sentinel/group.ts';
import { serverPort } from '../../../platforms/sim/simulation.ts';
import {
  busPortDistance,
  type Endpoint,
  type Ends,
  type GroupHost,
  type GroupNode,
  type SentinelSpec,
  type ServerSpec,
} from '../groups/group-host.ts';
import { EventLog } from '../groups/timeline.ts';
import type { StartReplicasOptions } from '../index.ts';
import { GroupClock } from './group-clock.ts';
import { type Home, type SimNode, SimSentinel } from './nodes.ts';
import type { Run } from './run.ts';
import { type ServerPlan, SimServer } from './server.ts';

const idLength = 40;
/** Random faults are short, and Redis's default of 15 s would rarely let them cause a failover. */
const clusterDefaults = { 'cluster-node-timeout': 2000 };

export class SimGroupHost implements GroupHost {
  /** Random faults can last over a minute, so by default only the test's time limit applies. */
  readonly waitMsDefault = Number.POSITIVE_INFINITY;
  readonly clock: GroupClock;
  members: SimNode[] = [];
  servers: SimServer[] = [];
  readonly #run: Run;
  readonly #options: StartReplicasOptions;
  readonly #startServer: ServerPlan['startServer'];
  /** Keyed by the machine's address. */
  readonly #homes = new Map<string, Home>();
  readonly #events = new EventLog();

  /** `startServer` starts the forks of the group's servers. */
  constructor(run: Run, options: StartReplicasOptions, startServer: ServerPlan['startServer']) {
    this.#run = run;
    this.#options = options;
    this.#startServer = startServer;
    this.clock = new GroupClock(run, () => {
      for (const { isStarted, server } of this.servers) {
        if (isStarted) server.event(() => server.replication.wallClockChanged());
      }
    });
  }

  // Starting and closing.

  newId(kind: string, number: number): string {
    return Buffer.from(`${kind}${number + 1}`)
      .toString('hex')
      .padEnd(idLength, '0');
  }

  /** Gives each node a distinct port, as if all ran on one machine. */
  async addresses(kind: 'node' | 'sentinel', count: number): Promise<readonly Endpoint[]> {
    const { log, port: given } = this.#options;
    const first = given ? given + this.#homes.size : kind === 'node' ? serverPort : sentinelPort;
    return this.#run.addMachines(kind, count).map((machine, i) => {
      const port = first + i;
      const toLog = typeof log === 'function' ? (line: string) => log(line, port) : () => {};
      this.#homes.set(machine.address, {
        run: this.#run,
        machine,
        clock: this.clock,
        port,
        log: toLog,
      });
      return { host: machine.address, port };
    });
  }

  async clusterAddresses(count: number): ReturnType<GroupHost['clusterAddresses']> {
    const addresses = await this.addresses('node', count);
    return addresses.map((at) => ({ ...at, busPort: at.port + busPortDistance }));
  }

  async startServers(specs: readonly ServerSpec[]): Promise<readonly SimServer[]> {
    const shared = { modules: this.#options.modules, startServer: this.#startServer };
    const servers = specs.map(({ at, cluster, directives }) => {
      const plan = cluster
        ? { directives: { ...clusterDefaults, ...directives }, nodesText: cluster.nodesText }
        : { directives, isStandalone: this.#homes.size === 1 };
      return new SimServer(this.#homeAt(at), { ...plan, ...shared });
    });
    this.servers.push(...servers);
    this.members.push(...servers);
    return servers;
  }

  async startSentinels(specs: readonly SentinelSpec[]): Promise<readonly SimSentinel[]> {
    const sentinels = specs.map(
      ({ at, lines }) => new SimSentinel(this.#homeAt(at), `${lines.join('\n')}\n`),
    );
    this.members.push(...sentinels);
    return sentinels;
  }

  #homeAt({ host }: Endpoint): Home {
    return this.#homes.get(host) as Home;
  }

  /**
   * The load balancer only chooses the node, so faults between the application and that node affect
   * the connection as they would without it.
   */
  async openLoadBalancer(choose: () => Endpoint): Promise<Endpoint> {
    const host = this.#run.addMachines('load-balancer', 1)[0].address;
    const port = this.servers[0].port + this.servers.length;
    this.#run.loadBalancers.set(`${host}:${port}`, () => {
      const chosen = choose();
      return { host: chosen.host, port: chosen.port };
    });
    return { host, port };
  }

  async discard(nodes: readonly GroupNode[]): Promise<void> {
    this.members = this.members.filter((member) => !nodes.includes(member));
    this.servers = this.servers.filter((server) => !nodes.includes(server));
    await Promise.all(nodes.map((node) => node.close()));
  }

  async close(): Promise<void> {
    await Promise.all(this.members.map((member) => member.close()));
  }

  // Partitions.

  cut(near: Ends, far: Ends): void {
    this.#run.cut(this.#machinesOf(near), this.#machinesOf(far));
  }

  heal(near: Ends, far: Ends): void {
    this.#run.heal(this.#machinesOf(near), this.#machinesOf(far));
  }

  healAll(): void {
    this.#run.journal?.record('⚡ all partitions healed');
    this.#run.healAll();
  }

  #machinesOf(ends: Ends): readonly Machine[] {
    return ends.flatMap((end) =>
      end === 'clients' ? this.#run.programs : (end as SimNode).machine,
    );
  }

  // Time and events.

  /** Rejects if a new node cannot start, because the group would wait for it forever. */
  async until(isTrue: () => boolean, msMax: number, describe?: () => string): Promise<boolean> {
    const failed = (): SimNode | undefined => this.members.find((node) => node.firstStartError);
    const isMet = await this.#run.until(() => failed() !== undefined || isTrue(), msMax, describe);
    const node = failed();
    if (node === undefined) return isMet;
    await this.discard([node]);
    throw node.firstStartError;
  }

  resetTime(restore: () => Promise<void>): Promise<void> {
    // Nodes with a frozen clock would never reconnect.
    this.clock.reset();
    return restore();
  }

  journal(): string {
    return this.#events.text(this.members);
  }

  clearJournal(): void {
    this.#events.clear(this.members);
    for (const member of this.members) member.clearLog();
  }
}
