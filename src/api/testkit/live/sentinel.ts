/** An in-process Sentinel. */
import type { SentinelNode } from '../../../server/sentinel/node.ts';
import { startSentinel } from '../../../server/sentinel/startup.ts';
import { live, type NodeEnvironment, type NodeRun, type Plan } from './launch.ts';
import { type Disk, LiveNode } from './node.ts';
import type { World } from './world.ts';

const configFile = 'sentinel.conf';

type Begin = (
  environment: Omit<NodeEnvironment, 'port'>,
  isAgain: boolean,
) => Promise<NodeRun<SentinelNode>>;

/** `lines` are the Sentinel's configuration file. */
export async function startLiveSentinel(
  world: World,
  plan: Pick<Plan, 'keepsFiles' | 'keepsProcess' | 'log'>,
  lines: readonly string[],
): Promise<LiveNode<SentinelNode>> {
  // A jump in the time of day would put a Sentinel into TILT mode for 30 s.
  const begin: Begin = (environment, isAgain) =>
    live<SentinelNode>(plan, { ...environment, hasEvenDay: true }, (options, started) => {
      if (!isAgain) options.platform.disk.replaceTextNow(configFile, `${lines.join('\n')}\n`);
      startSentinel({ ...options, args: [configFile, '--sentinel'] }, started);
    });
  return new LiveSentinel(world, await begin({ world }, false), begin);
}

class LiveSentinel extends LiveNode<SentinelNode> {
  readonly #begin: Begin;

  constructor(world: World, nodeRun: NodeRun<SentinelNode>, begin: Begin) {
    super(world, nodeRun);
    this.#begin = begin;
  }

  protected begin(environment: NodeEnvironment, disk: Disk): Promise<NodeRun<SentinelNode>> {
    return this.#begin(environment, disk === 'whole');
  }

  /** Nothing to save: a Sentinel rewrites its configuration on every change. */
  protected async leave(): Promise<void> {}

  protected over(): void {}
}
