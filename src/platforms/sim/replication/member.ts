/** A server in a replication scenario. */

import type { Platform } from '../../../common/platform/platform.ts';
import type { Server } from '../../../server/server.ts';
import { ServerMember } from '../harness/member.ts';
import { imageArgs } from '../images.ts';
import type { Machine } from '../machine.ts';
import { startServer } from '../server.ts';
import { serverPort } from '../simulation.ts';
import type { ServerPlan } from './scenario.ts';

export class Member extends ServerMember {
  readonly plan: ServerPlan;
  /**
   * The primary that the simulated operator has assigned to this server; undefined for a primary.
   */
  follows: Member | undefined;
  /** The smallest backlog size that has been configured since the server started. */
  backlogBytesMin = 0;
  /** If set, the next RDB transfer to this server is interrupted when this many bytes remain. */
  tearsAt: number | undefined;
  /** How long the next RDB transfer to this server stalls, or 0 for no stall. */
  stallsForMs = 0;
  /** When the server last heard from one of its replicas. */
  heardUs = 0;
  /** When the server's wall clock last jumped. */
  clockSetUs = 0;

  constructor(machine: Machine, plan: ServerPlan) {
    super(machine);
    this.plan = plan;
    machine.clockSkewMs = plan.skewMs;
  }

  /** The server's replication ID. */
  get id(): string | undefined {
    return this.server?.replication.history.id;
  }

  protected override launch(platform: Platform, started: (server: Server) => void): void {
    const { follows, plan } = this;
    const replicaOf = follows ? ['--replicaof', follows.machine.address, String(serverPort)] : [];
    const ready = (server: Server): void => {
      started(server);
      this.backlogBytesMin = server.config.integer('repl-backlog-size');
      this.heardUs = this.machine.world.nowUs;
      // The operator may have assigned another primary while the server was loading.
      if (this.follows !== follows) this.replicateFrom(this.follows);
    };
    const images = this.machine.world.environment.keepsImages ? imageArgs : [];
    startServer(platform, ready, [...plan.args, ...images, ...replicaOf]);
  }

  replicateFrom(primary: Member | undefined): void {
    this.follows = primary;
    const { server } = this;
    server?.event(() => {
      const { replication } = server;
      const address = primary?.machine.address;
      // REPLICAOF is refused while a failover is in progress.
      replication.handover.abort('the operator decides otherwise');
      if (address === undefined) replication.promote();
      else if (replication.link?.host !== address) replication.replicateFrom(address, serverPort);
    });
  }

  configure(name: string, value: string): void {
    const { server } = this;
    server?.event(() => server.config.set([[name, value]], { isLocal: true, isLoading: false }));
    const backlogBytes = server?.config.integer('repl-backlog-size') ?? 0;
    this.backlogBytesMin = Math.min(this.backlogBytesMin, backlogBytes);
  }

  /**
   * Returns true if the server has reached `offset` and is running in its assigned role. A replica
   * must also be connected to its assigned primary.
   */
  hasReached(offset: number): boolean {
    const { server } = this;
    if (server === undefined || server.replication.offset < offset) return false;
    const { link } = server.replication;
    if (this.follows === undefined) return link === undefined;
    return link?.state === 'connected' && link.host === this.follows.machine.address;
  }
}
