/**
 * The clients of a simulated Sentinel group, and the final check of their writes. A client asks a
 * Sentinel for the primary, and writes each key once.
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
import type { Prng } from '../../../common/base/prng.ts';
import { textOf } from '../answer.ts';
import { undeclared } from '../indirect-writes.ts';
import { RequestClient } from '../request-client.ts';
import type { DataMember, SentinelMember } from './group.ts';
import type { SentinelStage } from './stage.ts';

const writers = 3;
const retryMs = 50;
/** Time for the Sentinels to reconnect to a resumed server and get a reply. */
const returnUs = 3_000_000;

export class Writers {
  /** The maximum delay between writes, or undefined to stop writing. */
  delayMsMax: number | undefined = 100;
  readonly #stage: SentinelStage;
  /** Keys whose write was answered with OK. */
  readonly #acknowledged: string[] = [];
  /** Maps each hung server to the time until which it counts as unavailable. */
  readonly #awayUntilUs = new Map<DataMember, number>();
  /** True if a write is allowed to be lost, provided that a ledger records it. See (1). */
  #mayLose = false;
  readonly #auditor: RequestClient;

  /** Starts the clients. They write to the first shard. */
  constructor(stage: SentinelStage) {
    const { world } = stage;
    this.#stage = stage;
    for (let i = 1; i <= writers; i++) {
      const client = new RequestClient(world.addMachine(`a${i}`).boot());
      this.#write(`a${i}`, client, world.forkRandom());
    }
    this.#auditor = new RequestClient(world.addMachine('auditor').boot());
  }

  #write(name: string, client: RequestClient, random: Prng): void {
    const { clock } = client.platform;
    let [host, count] = ['', 0];
    const next = (): void => {
      const { delayMsMax } = this;
      if (delayMsMax === undefined) return;
      host ||= this.#stage.askSentinel(random);
      if (host === '') return void clock.after(retryMs, next);
      const key = `${name}:${++count}`;
      const set = ['SET', key, 'v'];
      const isIndirect = this.#stage.world.environment.hasIndirectWrites && count % 3 === 0;
      client.ask(host, isIndirect ? undeclared(set) : set, (reply) => {
        if (textOf(reply) === 'OK') this.#acknowledged.push(key);
        else host = '';
        clock.after(host === '' ? retryMs : 1 + random.below(this.delayMsMax ?? delayMsMax), next);
      });
    };
    next();
  }

  /** Records that a server or Sentinel has begun to hang. */
  hangs(who: DataMember | SentinelMember, forMs: number): void {
    const { priorities, syncReplicas } = this.#stage.scenario;
    const { servers, world } = this.#stage.group;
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

  /** Stops the clients and checks every write. */
  finish(limitUs: number): void {
    const { group, observer } = this.#stage;
    this.delayMsMax = undefined;
    // Copy the list, because the last writes may still be in flight.
    const keys = [...this.#acknowledged];
    observer.count('writes', keys.length);
    if (keys.length === 0) return;
    let missing: readonly string[] | undefined;
    this.#auditor.ask(group.primary.machine.address, ['MGET', ...keys], (reply) => {
      missing = keys.filter((_, i) => reply?.is !== 'array' || reply.items[i]?.is !== 'bulk');
    });
    this.#stage.run(() => missing !== undefined, limitUs);
    const ledgers = this.#mayLose ? group.servers.map(({ ledger }) => ledger).join('') : '';
    const lost = (missing ?? keys).filter((key) => !ledgers.includes(`\r\n${key}\r\n`));
    if (lost.length === 0) return;
    observer.report('I53', `${lost.length} acknowledged writes are lost, starting with ${lost[0]}`);
  }
}
