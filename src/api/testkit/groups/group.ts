/**
 * The base class of all topologies. The nodes of a group share a clock and a network, start and
 * close together, and can be partitioned from each other.
 */
import { checkOptions } from '../../../host/options/check.ts';
import type {
  LoadOptions,
  LoadSource,
  RunningGroup,
  Side,
  TestClock,
  WaitOptions,
  WithNumericStrings,
} from '../index.ts';
import { addMethodHints } from '../method-hints.ts';
import { waitOptions } from '../option-tables.ts';
import { milliseconds } from '../test-clock.ts';
import type { Directives, Ends, GroupHost, GroupServer } from './group-host.ts';
import { layoutOf, restoreNodes } from './group-reset.ts';
import { stateText } from './state-text.ts';

const recoveryMsMax = 60_000;
/** The time allowed between the detection of a failure and the promotion of a replica. */
export const electionMs = 4000;

export abstract class Group implements RunningGroup {
  readonly nodes: GroupServer[];
  readonly close: () => Promise<void>;
  readonly #host: GroupHost;
  /** A description of the nodes' initial roles and slots, which `reset` restores. */
  #layout = '';

  constructor(host: GroupHost, nodes: readonly GroupServer[]) {
    this.#host = host;
    this.nodes = [...nodes];
    this.close = () => host.close();
  }

  /** True if the nodes have found each other. The replication links are checked separately. */
  protected abstract readonly isFormed: boolean;

  /** How long a primary must be down before it is replaced. Undefined if it never is. */
  abstract readonly failoverMs: number | undefined;

  abstract waitForReplicas(options?: WaitOptions): Promise<void>;

  get clock(): TestClock {
    return this.#host.clock;
  }

  /** Waits until clients can use the group, and the group can tolerate the loss of a node. */
  async becomeReady(): Promise<void> {
    const { members } = this.#host;
    let isPinged = false;
    const isReady = (): boolean => {
      if (!members.every(({ isStarted }) => isStarted)) return false;
      const servers = this.nodes.map(({ server }) => server).filter(({ raft }) => !raft);
      const replicas = servers.map(({ replication }) => replication).filter(({ link }) => link);
      if (replicas.some(({ link }) => link?.state !== 'connected')) return false;
      if (!isPinged) {
        // A replica at offset 0 is never promoted or listed to clients. A ping from its primary
        // advances the offset, but the next regular ping may be 10 s away, so send one now.
        for (const server of servers) server.event(() => server.replication.producer.ping());
        isPinged = true;
      }
      return replicas.every(({ history }) => history.offset > 0) && this.isFormed;
    };
    await this.until(isReady, 'the group is not ready');
    this.#layout ||= layoutOf(members);
  }

  // Data.

  /** The servers through which the group's data is changed. */
  protected get writers(): readonly GroupServer[] {
    return this.nodes.filter(({ isStarted, server }) => isStarted && !server.replication.isReplica);
  }

  async reset(): Promise<void> {
    const host = this.#host;
    await this.heal();
    await host.resetTime(() =>
      restoreNodes({
        nodes: host.members,
        layout: this.#layout,
        until: (isTrue) => host.until(isTrue, recoveryMsMax),
        becomeReady: () => this.becomeReady(),
      }),
    );
    const { writers } = this;
    await Promise.all(writers.map((primary) => primary.resetData()));
    for (const node of this.nodes) {
      if (node.isStarted && !writers.includes(node)) await node.resetData();
    }
    host.clearJournal();
  }

  async load(source: LoadSource, options?: WithNumericStrings<LoadOptions>): Promise<void> {
    await Promise.all(this.writers.map((primary) => primary.load(source, options)));
  }

  // Partitions.

  async cut(one: Side, other?: Side): Promise<void> {
    const [near, far] = this.#sides(one, other);
    if (far.some((end) => near.includes(end))) {
      throw new TypeError('cut: a node cannot be cut off from itself');
    }
    this.#host.cut(near, far);
  }

  async heal(one?: Side, other?: Side): Promise<void> {
    if (one === undefined) this.#host.healAll();
    else this.#host.heal(...this.#sides(one, other));
  }

  #sides(one: Side, other: Side | undefined): readonly [near: Ends, far: Ends] {
    const near = this.#endsOf(one);
    if (other !== undefined) return [near, this.#endsOf(other)];
    return [near, this.#host.members.filter((member) => !near.includes(member))];
  }

  #endsOf(side: Side): Ends {
    return [side].flat().map((node) => {
      const end = node === 'clients' ? node : this.#host.members.find((member) => member === node);
      if (end === undefined) throw new TypeError("cut: expected nodes of this group or 'clients'");
      return end;
    });
  }

  // Waiting.

  /** Waits until the condition holds. On a timeout, the error message starts with `what`. */
  protected async until(
    isTrue: () => boolean,
    what: string,
    options: WaitOptions = {},
  ): Promise<void> {
    const host = this.#host;
    const timeout = checkOptions(waitOptions, options).timeout ?? undefined;
    const ms = timeout === undefined ? host.waitMsDefault : milliseconds('timeout', timeout);
    const details = (): string => {
      const happened = this.journal();
      return `${this.state()}${happened === '' ? '' : `\n\nEvent log:\n${happened}`}`;
    };
    if (await host.until(isTrue, ms, () => `${what}:\n${details()}`)) return;
    throw new Error(`${what} after ${ms} ms of server time:\n${details()}`);
  }

  state(): string {
    return stateText(this.#host.members);
  }

  journal(): string {
    return this.#host.journal();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

addMethodHints(Group, 'ofGroups');

/**
 * Returns the directives for the servers of a group. All servers have the same `requirepass`, so
 * `masterauth` defaults to that password.
 */
export function withPrimaryPassword(directives: Directives = {}): Directives {
  const names = Object.entries(directives ?? {});
  const password = names.find(([name]) => name.toLowerCase() === 'requirepass')?.[1];
  return password === undefined ? directives : { masterauth: password, ...directives };
}
