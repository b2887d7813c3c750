/** A primary with replicas, which an operator manages with FAILOVER and REPLICAOF. */
import type { Platform } from '../../../common/platform/platform.ts';
import type { Server } from '../../../server/server.ts';
import { ServerMember } from '../harness/member.ts';
import { worldOf } from '../harness/stage.ts';
import type { Machine } from '../machine.ts';
import { startServer } from '../server.ts';
import { serverPort } from '../simulation.ts';
import {
  argsOf,
  commonOrders,
  type DeploymentKind,
  eraseDataFiles,
  primaryAmong,
  replicationProblem,
} from './deployment.ts';

export const replicationDeployment: DeploymentKind = {
  majorOrders: [
    'primary: FAILOVER TIMEOUT 6000',
    `primary: FAILOVER TO $subject ${serverPort} TIMEOUT 6000`,
    'primary: FAILOVER TIMEOUT 20000',
    `primary: FAILOVER TO $subject ${serverPort} TIMEOUT 20000`,
    `subject: REPLICAOF $primary ${serverPort}`,
    'subject: SIGTERM',
    'primary: SIGTERM',
  ],
  minorOrders: commonOrders,
  create(scenario) {
    const world = worldOf(scenario);
    const servers = Array.from({ length: 1 + scenario.replicas }, (_, i) => {
      return new RoleKeeper(world.addMachine(`s${i + 1}`), argsOf(scenario), i === 0 ? '' : 's1');
    });
    return {
      world,
      servers,
      members: servers,
      get primary() {
        return primaryAmong(servers);
      },
      start() {
        for (const server of servers.slice(0, -1)) server.boot();
      },
      join: () => servers[scenario.replicas].boot(),
      erase: eraseDataFiles,
      nameOf: ({ machine }) => machine.address,
      problem: replicationProblem,
    };
  },
};

/** A server that restarts in the role that it last had, as it would after CONFIG REWRITE. */
class RoleKeeper extends ServerMember {
  readonly #args: readonly string[];
  /** The primary's host, or an empty string. */
  #follows: string;

  constructor(machine: Machine, args: readonly string[], follows: string) {
    super(machine);
    this.#args = args;
    this.#follows = follows;
  }

  override boot(): void {
    if (this.latest !== undefined) this.#follows = this.latest.replication.link?.host ?? '';
    super.boot();
  }

  protected override launch(platform: Platform, started: (server: Server) => void): void {
    const replicaOf = this.#follows === '' ? [] : ['--replicaof', this.#follows, `${serverPort}`];
    startServer(platform, started, [...this.#args, ...replicaOf]);
  }
}
