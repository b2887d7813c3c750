/**
 * `starling-backup run`: backs up an existing server, Sentinel group or cluster, and keeps running
 * until the user stops it. It runs one replica in this process for each primary. After a failover,
 * it points that replica at the new primary.
 *
 * (1) A problem at start-up ends the program. A later problem is logged, and the failed operation
 *     is retried.
 */

import { rmSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { unicodeText } from '../../common/base/byte-text.ts';
import { absolutePath } from '../../common/base/paths.ts';
import { Failure } from '../../common/platform/failure.ts';
import { replyText } from '../cli/format.ts';
import { print } from '../cli/output.ts';
import { addressText } from '../client/address.ts';
import type { Deployment, Primary } from '../client/deployment.ts';
import { refusal } from '../client/refusal.ts';
import { BackupReplica } from './backup-replica.ts';
import { type Context, openDeployment, stopSignals, withScratch } from './context.ts';
import { matchShards } from './shard-matching.ts';

const pollMs = 1000;
const shardIdDigits = 12;

export async function run(given: Context): Promise<number> {
  const context = withAbsoluteDestination(given);
  const { options, report } = context;
  const deployment = await openDeployment(options.from, options);
  const stop = new AbortController();
  const stopped = (): void => stop.abort();
  for (const signal of stopSignals) process.on(signal, stopped);
  try {
    if (deployment.kind === 'cluster' && options.name !== '') {
      throw refusal('--name does not apply to a cluster, which needs a destination of its own');
    }
    const isComplete = await withScratch((scratch) =>
      new Supervisor(context, deployment, scratch).run(stop.signal),
    );
    return report.finish({}, isComplete ? undefined : 'The latest changes could not be uploaded');
  } finally {
    for (const signal of stopSignals) process.off(signal, stopped);
    deployment.close();
  }
}

/**
 * Makes the destination absolute, because the replicas have their own working directories. The
 * directory must exist, because a missing one may mean that a volume is not mounted.
 */
function withAbsoluteDestination(context: Context): Context {
  const { options, platform } = context;
  if (options.destination.startsWith('s3://')) return context;
  if (options.destination.includes('://')) {
    throw refusal('The destination must be a directory or s3://BUCKET/PREFIX');
  }
  const destination = absolutePath(platform.host.currentDirectory(), options.destination);
  const names = platform.disk.readDirectoryNow(destination);
  if (names instanceof Failure)
    throw refusal(`Cannot use the destination ${destination}: ${names.message}`);
  return { ...context, options: { ...options, destination } };
}

class Supervisor {
  readonly #context: Context;
  readonly #deployment: Deployment;
  readonly #scratch: string;
  readonly #replicas = new Set<BackupReplica>();
  #started = 0;
  #problem = '';

  constructor(context: Context, deployment: Deployment, scratch: string) {
    this.#context = context;
    this.#deployment = deployment;
    this.#scratch = scratch;
  }

  /** Runs until `stop` is aborted. Returns true if all remaining changes were then uploaded. */
  async run(stop: AbortSignal): Promise<boolean> {
    let closed: readonly boolean[];
    const requestSnapshots = (): void => {
      for (const replica of this.#replicas) replica.requestSnapshot();
    };
    process.on('SIGUSR2', requestSnapshots);
    try {
      await this.#reconcile();
      await [...this.#replicas][0].checkDestination();
      while (await delay(pollMs, true, { signal: stop }).catch(() => false)) {
        const dead = [...this.#replicas].find(({ isRunning }) => !isRunning);
        if (dead !== undefined) throw refusal(`The backup of ${dead.plan.name} has stopped`);
        await this.#poll();
      }
      log('Stopping: uploading the remaining changes');
    } finally {
      closed = await Promise.all([...this.#replicas].map((replica) => replica.close()));
      process.off('SIGUSR2', requestSnapshots);
    }
    return closed.every((isComplete) => isComplete);
  }

  async #poll(): Promise<void> {
    let problem = '';
    try {
      await this.#reconcile();
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      problem = error.message;
    }
    if (problem !== this.#problem) {
      log(
        problem === '' ? 'Tracking the primaries again' : `Cannot track the primaries: ${problem}`,
      );
    }
    this.#problem = problem;
    await Promise.all([...this.#replicas].map((replica) => replica.adjustAcks()));
  }

  async #reconcile(): Promise<void> {
    const primaries = await this.#deployment.primaries();
    const matches = matchShards([...this.#replicas], primaries);
    for (const [primary, replica] of matches) replica.replicateFrom(primary);
    const kept = new Set(matches.values());
    for (const replica of this.#replicas) if (!kept.has(replica)) await this.#retire(replica);
    for (const primary of primaries) if (!matches.has(primary)) await this.#start(primary);
  }

  async #start(primary: Primary): Promise<void> {
    const { options } = this.#context;
    const name = await this.#nameOf(primary);
    // Skip a former primary that has not yet rejoined its shard as a replica.
    if ([...this.#replicas].some(({ plan }) => plan.name === name)) return;
    const replica = await BackupReplica.start(this.#context, {
      name,
      primary,
      deployment: this.#deployment,
      directory: `${this.#scratch}/${this.#started++}`,
      httpPort: this.#freeHttpPort(),
      log: (line) => print(`[${name}] ${line}\n`),
    });
    this.#replicas.add(replica);
    log(`Backing up ${addressText(primary)} to ${options.destination.replace(/\/+$/, '')}/${name}`);
    replica.replicateFrom(primary);
  }

  async #retire(replica: BackupReplica): Promise<void> {
    log(`${replica.plan.name} is no longer a shard of the cluster`);
    this.#replicas.delete(replica);
    await replica.claim([]);
    await replica.close();
    rmSync(unicodeText(replica.plan.directory), { recursive: true, force: true });
  }

  /**
   * Returns the name of the primary's backup directory in the destination. The name stays the same
   * across failovers and restarts.
   */
  async #nameOf(primary: Primary): Promise<string> {
    const { group, kind, seeds } = this.#deployment;
    if (kind !== 'cluster') {
      const name = kind === 'sentinel' ? group : `${seeds[0].host}-${seeds[0].port}`;
      return (
        this.#context.options.name ||
        name.replace(/[^\w.-]/g, '-').replace(/^[_.-]+/, '') ||
        'default'
      );
    }
    const reply = await this.#deployment.ask(primary, 'CLUSTER', 'MYSHARDID');
    // Redis 7.0 has no shard ids, so the primary's node id is the fallback.
    const shardId = reply instanceof Failure ? undefined : replyText(reply);
    return `shard-${(shardId ?? primary.id).slice(0, shardIdDigits)}`;
  }

  #freeHttpPort(): number {
    const text = this.#context.options.directives['http-port'] ?? '0';
    if (!/^\d{1,5}$/.test(text)) throw refusal(`Invalid port '${text}' for --http-port`);
    const taken = new Set([...this.#replicas].map(({ plan }) => plan.httpPort));
    let port = Number(text);
    while (port !== 0 && taken.has(port)) port++;
    return port;
  }
}

function log(message: string): void {
  print(`${new Date().toISOString()} ${message}\n`);
}
