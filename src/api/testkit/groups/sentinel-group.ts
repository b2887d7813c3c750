/**
 * A primary, its replicas and the Sentinels that monitor them. Each Sentinel starts with a
 * configuration file that is written as if it had already discovered the other nodes.
 */
import { byteText } from '../../../common/base/byte-text.ts';
import { delayMsMax } from '../../../common/platform/clock.ts';
import { quote } from '../../../database/engine/config/split-args.ts';
import { checkNumber } from '../../../host/options/check.ts';
import type { RunningSentinelGroup, StartSentinelOptions } from '../index.ts';
import { milliseconds } from '../test-clock.ts';
import { electionMs } from './group.ts';
import { type GroupHost, type GroupSentinel, type GroupServer, portMax } from './group-host.ts';
import { isNamed, knowsAll, namedPrimary } from './members.ts';
import { ReplicaGroup, replicaCount, startPrimaryAndReplicas } from './replicas.ts';

const sentinelsMax = 99;
/** Redis's default for `down-after-milliseconds`, 30 s, is meant for real networks. */
const downAfterMsDefault = 1000;
/** The Sentinels' `failover-timeout`. After a split vote, they wait twice this long to retry. */
const failoverMsMax = 5000;

interface Watch {
  readonly name: string;
  readonly count: number;
  readonly quorum: number;
  readonly downAfterMs: number;
}

export async function sentinelGroup(
  host: GroupHost,
  options: StartSentinelOptions,
): Promise<SentinelGroup> {
  const watch = watchOf(options);
  const { count, downAfterMs, name, quorum } = watch;
  const nodes = await startPrimaryAndReplicas(host, options);
  const [primary, ...replicas] = nodes;
  const { password } = primary;
  const addresses = await host.addresses('sentinel', count);
  const peers = addresses.map((at, i) => ({ at, id: host.newId('sentinel', i) }));
  const specs = peers.map((own) => ({
    at: own.at,
    lines: [
      `port ${own.at.port}`,
      `sentinel myid ${own.id}`,
      `sentinel monitor ${name} ${primary.host} ${primary.port} ${quorum}`,
      `sentinel down-after-milliseconds ${name} ${downAfterMs}`,
      `sentinel failover-timeout ${name} ${failoverMsMax}`,
      ...(password === undefined
        ? []
        : [`sentinel auth-pass ${name} ${quote(byteText(password))}`]),
      ...replicas.map((node) => `sentinel known-replica ${name} ${node.host} ${node.port}`),
      ...peers
        .filter((peer) => peer !== own)
        .map(({ at, id }) => `sentinel known-sentinel ${name} ${at.host} ${at.port} ${id}`),
    ],
  }));
  return new SentinelGroup(host, nodes, await host.startSentinels(specs), watch);
}

function watchOf(options: StartSentinelOptions): Watch {
  const replicas = replicaCount(options);
  const count = options.sentinels ?? 3;
  const quorum = options.quorum ?? Math.floor(count / 2) + 1;
  const name = options.name ?? 'mymaster';
  checkNumber('sentinels', count, 1, sentinelsMax);
  checkNumber('quorum', quorum, 1, count);
  checkNumber('port', options.port ?? 0, 0, portMax - replicas - count);
  const downAfterMs = milliseconds('downAfter', options.downAfter ?? downAfterMsDefault);
  checkNumber('downAfter', downAfterMs, 1, delayMsMax);
  if (!/^[\w.-]+$/.test(name)) {
    throw new TypeError(`name may contain only letters, digits, '.', '-' and '_', got ${name}`);
  }
  return { name, count, quorum, downAfterMs };
}

class SentinelGroup extends ReplicaGroup implements RunningSentinelGroup {
  readonly name: string;
  readonly sentinels: readonly GroupSentinel[];
  readonly #downAfterMs: number;

  constructor(
    host: GroupHost,
    nodes: readonly GroupServer[],
    sentinels: readonly GroupSentinel[],
    { downAfterMs, name }: Watch,
  ) {
    super(host, nodes);
    this.name = name;
    this.sentinels = sentinels;
    this.#downAfterMs = downAfterMs;
  }

  protected override get isFormed(): boolean {
    return this.sentinels.every((sentinel) => knowsAll(sentinel, this.name));
  }

  override get failoverMs(): number | undefined {
    return this.nodes.length > 1 ? this.#downAfterMs + electionMs : undefined;
  }

  override get primary(): GroupServer {
    return namedPrimary(this.nodes, this.sentinels, this.name) ?? super.primary;
  }

  protected override get hasPrimary(): boolean {
    return super.hasPrimary && isNamed(this.primary, this.sentinels, this.name);
  }

  get ioredis(): RunningSentinelGroup['ioredis'] {
    const { password } = this.primary;
    const found = { sentinels: this.#addresses, name: this.name };
    return password === undefined ? found : { ...found, password };
  }

  get nodeRedis(): RunningSentinelGroup['nodeRedis'] {
    const { password } = this.primary;
    const found = { name: this.name, sentinelRootNodes: this.#addresses };
    return password === undefined ? found : { ...found, nodeClientOptions: { password } };
  }

  get #addresses(): { host: string; port: number }[] {
    return this.sentinels.map(({ host, port }) => ({ host, port }));
  }
}
