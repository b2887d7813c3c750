/**
 * The clients of a simulated Sentinel group, and the final check of their writes:
 *
 *   I53  every acknowledged write exists, or is in a ledger of lost writes
 *
 * A server's ledger holds the writes that the server discarded when it synced with a primary whose
 * history had diverged.
 *
 * (1) In each of these cases the write must exist, and a ledger entry is not enough:
 *     - No server or Sentinel ever hung.
 *     - All replicas had to acknowledge the write (`repl-sync-replicas`).
 *     - k replicas had to acknowledge it (k > 0), and at most k servers were unavailable at once. A
 *       server with priority 0 always counts as unavailable.
 */
import { RequestClient } from '../cluster/request-client.ts';
import type { DataMember, Group, SentinelMember, Shard } from './group.ts';
import type { Observer } from './observer.ts';
import type { Scenario } from './scenario.ts';
import { Writer } from './writer.ts';

const writersEach = 3;
/** Time for the Sentinels to reconnect to a resumed server and get a reply. */
const returnUs = 3_000_000;

export class Writers {
  readonly #observer: Observer;
  readonly #writers: readonly Writer[];
  readonly #requestClient: RequestClient;
  readonly #group: Group;
  readonly #scenario: Scenario;
  /** Maps each hung server to the time until which it counts as unavailable. */
  readonly #awayUntilUs = new Map<DataMember, number>();
  /** True if a write is allowed to be lost, provided that a ledger records it. See (1). */
  #mayLose = false;

  constructor(group: Group, observer: Observer, scenario: Scenario) {
    this.#observer = observer;
    this.#group = group;
    this.#scenario = scenario;
    const { sentinels, shards, world } = group;
    this.#writers = shards.flatMap((shard, at) =>
      Array.from({ length: writersEach }, (_, i) => {
        const name = `a${at * writersEach + i + 1}`;
        const requestClient = new RequestClient(world.addMachine(name).boot());
        return new Writer(name, { requestClient, random: world.forkRandom(), sentinels, shard });
      }),
    );
    this.#requestClient = new RequestClient(world.addMachine('auditor').boot());
  }

  get acknowledged(): number {
    return this.#writers.reduce((sum, { acknowledged }) => sum + acknowledged.length, 0);
  }

  begin(): void {
    for (const writer of this.#writers) writer.next();
  }

  /** Records that a server or Sentinel has begun to hang. */
  hangs(who: DataMember | SentinelMember, forMs: number): void {
    const { priorities, syncReplicas } = this.#scenario;
    const { servers, world } = this.#group;
    const untilUs = world.nowUs + forMs * 1000 + returnUs;
    if (!('node' in who)) {
      this.#awayUntilUs.set(who, Math.max(untilUs, this.#awayUntilUs.get(who) ?? 0));
    }
    const away = servers.filter((server, i) => {
      return priorities[i] === 0 || (this.#awayUntilUs.get(server) ?? 0) > world.nowUs;
    });
    const needsAll = syncReplicas === servers.length - 1;
    this.#mayLose ||= syncReplicas === 0 || (!needsAll && away.length > syncReplicas);
  }

  /** Slows the clients down. Called when the simulation ends all faults. */
  calmDown(): void {
    for (const writer of this.#writers) writer.isCalm = true;
  }

  /**
   * Stops the clients and checks every write. `runs` advances the simulation until a condition
   * holds.
   */
  account(runs: (condition: () => boolean) => boolean): void {
    for (const writer of this.#writers) writer.isDone = true;
    for (const { acknowledged: all, shard } of this.#writers) {
      // Copy the list, because the last write may still be in flight.
      const acknowledged = [...all];
      const host = shard.primary?.machine.address ?? '';
      let missing: readonly string[] | undefined;
      if (acknowledged.length === 0) continue;
      this.#requestClient.ask(host, ['MGET', ...acknowledged], (reply) => {
        const items = reply?.is === 'array' ? reply.items : [];
        missing = acknowledged.filter((_, i) => items[i]?.is !== 'bulk');
      });
      runs(() => missing !== undefined);
      this.#verify(shard, missing ?? acknowledged);
    }
  }

  #verify(shard: Shard, missing: readonly string[]): void {
    const kept = missing.length > 0 && this.#mayLose ? ledgersOf(shard) : '';
    const lost = missing.filter((key) => !kept.includes(`\r\n${key}\r\n`));
    if (lost.length === 0) return;
    const text = `${lost.length} acknowledged writes are lost, starting with ${lost[0]}`;
    this.#observer.report('I53', `${shard.name}: ${text}`);
  }
}

/** Returns the concatenated lost-write ledgers of a shard's servers. */
function ledgersOf({ servers }: Shard): string {
  return servers
    .flatMap(({ server }) => {
      const { ledger } = server?.replication ?? {};
      return ledger?.files().map(({ name }) => ledger.read(name) ?? '') ?? [];
    })
    .join('');
}
