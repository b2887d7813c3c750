/** The cluster directives, read from the live configuration on every access. */

import type { Config } from '../../database/engine/config/config.ts';
import { nameText } from './bus/packet.ts';
import type { Settings } from './effect.ts';

const busPortDistance = 10_000;
const secondMs = 1000;

/**
 * Returns the port on which the cluster bus listens after a start. A node that has both client
 * ports keeps the `saved` bus port that belongs to either, because the other nodes know only that.
 */
export function busPort(config: Config, saved = 0): number {
  const ports = [config.integer('port'), config.integer('tls-port')].filter((port) => port !== 0);
  if (config.bool('tls-cluster')) ports.reverse();
  const port = ports.find((one) => one + busPortDistance === saved) ?? ports.at(0) ?? 0;
  return config.integer('cluster-port') || port + busPortDistance;
}

export class ClusterSettings implements Settings {
  /** The port of the bus, which stays when CONFIG SET changes a client port. */
  listeningPort: number;
  readonly #config: Config;

  constructor(config: Config) {
    this.#config = config;
    this.listeningPort = busPort(config);
  }

  get nodeTimeoutMs(): number {
    return this.#config.integer('cluster-node-timeout');
  }

  get manualFailoverMs(): number {
    return this.#config.integer('cluster-manual-failover-timeout');
  }

  get pingIntervalMs(): number {
    return this.#config.integer('cluster-ping-interval');
  }

  get replicaValidityFactor(): number {
    return this.#config.integer('cluster-replica-validity-factor');
  }

  get migrationBarrier(): number {
    return this.#config.integer('cluster-migration-barrier');
  }

  get allowsReplicaMigration(): boolean {
    return this.#config.bool('cluster-allow-replica-migration');
  }

  get requiresFullCoverage(): boolean {
    return this.#config.bool('cluster-require-full-coverage');
  }

  get neverFailsOver(): boolean {
    return this.#config.bool('cluster-replica-no-failover');
  }

  get isSemiSync(): boolean {
    return this.#config.integer('repl-sync-replicas') > 0;
  }

  get replicationPingMs(): number {
    return this.#config.integer('repl-ping-replica-period') * secondMs;
  }

  get replicationTimeoutMs(): number {
    return this.#config.integer('repl-timeout') * secondMs;
  }

  get hasTls(): boolean {
    return this.#config.bool('tls-cluster');
  }

  get announcedHost(): string {
    return this.#config.text('cluster-announce-ip');
  }

  get port(): number {
    return this.#config.integer('cluster-announce-port') || this.#config.integer('port');
  }

  get tlsPort(): number {
    return this.#config.integer('cluster-announce-tls-port') || this.#config.integer('tls-port');
  }

  get busPort(): number {
    return this.#config.integer('cluster-announce-bus-port') || this.listeningPort;
  }

  get hostname(): string {
    return this.#config.text('cluster-announce-hostname');
  }

  get views(): string {
    return this.#config.text('cluster-announce-views');
  }

  get humanName(): string {
    return nameText(this.#config.text('cluster-announce-human-nodename'));
  }
}
