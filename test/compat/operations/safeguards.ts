/**
 * Checks what Starling promises beyond Redis. A safeguard that fails to act leaves the same data as
 * on Redis, so the comparison alone would accept it.
 */
import assert from 'node:assert/strict';
import { type DataSet, describeData } from '../../../src/platforms/sim/operations/data.ts';
import { type Instance, isLinked } from '../../../src/platforms/sim/operations/deployment.ts';
import type { Task } from '../../../src/platforms/sim/operations/site.ts';
import type { HostOperator } from './host-operator.ts';
import type { Processes } from './processes.ts';
import { type Traffic, trafficPrefix } from './traffic.ts';
import type { Step } from './variations.ts';

/** After any other step between a crash and the restart, a failover is not certain. */
const harmless: readonly Step['is'][] = [
  'touch',
  'move',
  'save',
  'rewrite',
  'idle',
  'copy-back',
  'relocate',
];

export class Safeguards {
  readonly #operator: HostOperator;
  readonly #site: Processes;
  /** A primary that was killed, and the data that its replicas had. */
  #crash: { readonly server: Instance; readonly data: DataSet } | undefined;
  #primaryBefore: Instance | undefined;

  constructor(operator: HostOperator, site: Processes) {
    this.#operator = operator;
    this.#site = site;
  }

  *before(step: Step): Task {
    const { deployment } = this.#operator;
    const { isManaged, primary, running, sentinels, settings } = deployment;
    this.#primaryBefore = primary;
    // SHUTDOWN NOSAVE does not give up confirmed writes.
    const isCrash = step.is === 'kill' || (step.is === 'nosave' && settings.isSemiSync);
    if (isCrash && step.rank === 0 && primary.isUp) {
      const canFailOver =
        isManaged &&
        settings.drift === undefined &&
        settings.login !== 'redis-acl' &&
        sentinels.every(({ isUp }) => isUp) &&
        running.some(isLinked);
      if (canFailOver) this.#crash = { server: primary, data: yield* deployment.dataOf(primary) };
    } else if (!harmless.includes(step.is) && (step.is !== 'start' || step.rank !== 0)) {
      this.#crash = undefined;
    }
  }

  /** A primary that restarts from its own files after a crash loses nothing that was replicated. */
  *checkRestart(): Task {
    const { copied, deployment } = this.#operator;
    if (this.#crash?.server.isUp !== true) return;
    const { data, server } = this.#crash;
    this.#crash = undefined;
    const live = yield* deployment.dataOf(deployment.primary);
    const lost = data.filter((key) => !live.includes(key));
    assert.ok(
      lost.length === 0 || copied.has(server),
      `no failover saved ${describeData(lost)} after the crash of ${server.name}`,
    );
  }

  /** An acknowledged write has taken effect on all linked servers, or is in a ledger. */
  *checkTraffic({ acknowledged }: Traffic, step: Step): Task {
    const { deployment } = this.#operator;
    const { primary, running, servers } = deployment;
    if (!primary.isUp) return;
    const keys = new Map<Instance | undefined, string[]>();
    for (const server of running) {
      const found = yield* deployment.order(server, 'KEYS', `${trafficPrefix}*`);
      keys.set(server, [found].flat().map(String).sort());
    }
    for (const server of running.filter(isLinked)) {
      const [own, theirs] = [server, server.upstream].map((it) => `${keys.get(it)}`);
      assert.ok(own === theirs, `${server.name} has [${own}], but its primary has [${theirs}]`);
    }
    // These may lose writes legitimately.
    if (step.is === 'flush' || step.is === 'upgrade' || primary.release !== 'current') return;
    // A former primary that cannot sync has discarded nothing yet, so it has no ledger.
    const unsynced = running.filter((it) => it === this.#primaryBefore && !isLinked(it));
    const holders = [primary, ...(step.is === 'failover' ? unsynced : [])];
    for (const [key, command] of acknowledged) {
      if (holders.some((it) => keys.get(it)?.includes(key) === (command === 'SET'))) continue;
      const ledgers = servers.flatMap(({ machine }) => this.#site.readAll(machine, /^lost-writes/));
      assert.ok(
        ledgers.some((text) => text.includes(`${command}\r\n$${key.length}\r\n${key}\r\n`)),
        `the acknowledged ${command} ${key} was undone, and is in no ledger`,
      );
    }
  }
}
