/** A running simulated cluster of three shards, for tests that inject one specific fault. */
import { assert } from '../../../common/base/assert.ts';
import type { Words } from '../../../common/link/link.ts';
import { textOf } from '../answer.ts';
import { RequestClient } from '../request-client.ts';
import { World } from '../world.ts';
import { ClusterMember } from './member.ts';
import { bootCluster } from './nodes-files.ts';
import { ClusterObserver } from './observer.ts';

const shards = 3;
/** A key whose slot belongs to the first shard. */
export const firstShardKey = 'b';

/** `members` lists the three primaries first, then their replicas round-robin, then empty nodes. */
export class TestCluster {
  readonly world = new World(1);
  readonly members: readonly ClusterMember[];
  readonly #operator = this.world.addMachine('operator').boot();

  constructor(replicasEach: number, emptyNodes = 0, more: readonly string[] = []) {
    const { world } = this;
    const settings = { nodeTimeoutMs: 2000, appendsAlways: true, syncReplicas: 0 };
    this.members = Array.from({ length: shards * (1 + replicasEach) + emptyNodes }, (_, i) => {
      return new ClusterMember(world.addMachine(`n${i + 1}`), settings, more);
    });
    bootCluster(this.members, { shards, replicasEach }, world.forkRandom());
    this.settle();
    this.advance(1500);
  }

  /** Returns the text of the reply, or an empty string if the connection was closed instead. */
  ask({ machine }: ClusterMember, ...words: Words): string {
    let text: string | undefined;
    new RequestClient(this.#operator).ask(machine.address, words, (reply) => {
      text = textOf(reply);
    });
    this.until(() => text !== undefined);
    return text ?? '';
  }

  /** Returns a client that waits for a minute, which is longer than any pause. */
  patientClient(): RequestClient {
    return new RequestClient(this.#operator, { connectMsMax: 3000, replyMsMax: 60_000 });
  }

  /** Runs until all running nodes agree on the cluster's state and every replica is connected. */
  settle(): void {
    const observer = new ClusterObserver(this.members);
    const running = this.members.filter(({ machine }) => machine.isRunning);
    for (let i = 0; i < 300 && observer.convergenceProblem(running) !== undefined; i++)
      this.advance(100);
    const convergenceProblem = observer.convergenceProblem(running);
    if (convergenceProblem !== undefined) throw new Error(convergenceProblem);
  }

  /** Runs until the condition holds and returns the elapsed virtual milliseconds. */
  until(isTrue: () => boolean, limitMs = 30_000): number {
    const { world } = this;
    const sinceUs = world.nowUs;
    assert(world.runUntil(isTrue, limitMs * 1000), 'test cluster: the condition is met in time');
    return (world.nowUs - sinceUs) / 1000;
  }

  advance(ms: number): void {
    const endUs = this.world.nowUs + ms * 1000;
    this.until(() => this.world.nowUs >= endUs, 2 * ms);
  }
}

export function isPrimary({ cluster }: ClusterMember): boolean {
  return cluster?.myself.isPrimary === true;
}
