/** The client of the maintenance simulation. It appends increasing numbers to a few lists. */
import { latin1 } from '../../../common/base/bytes.ts';
import { Prng } from '../../../common/base/prng.ts';
import type { Words } from '../../../common/link/link.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import { textOf } from '../answer.ts';
import { undeclared } from '../indirect-writes.ts';
import { RequestClient } from '../request-client.ts';
import type { Deployment } from './deployment.ts';

const listCount = 16;
const periodMs = 100;
/** Incompressible, so that an RDB file with it is loaded in several steps. */
const padding = latin1(new Prng(1).bytes(20_000), 0, 20_000);

export class Writer {
  isBusy = false;
  /** The number of requests that await their replies. */
  pending = 0;
  readonly #deployment: Deployment;
  readonly #client: RequestClient;
  readonly #acknowledged: number[] = [];
  #count = 0;

  constructor(deployment: Deployment) {
    this.#deployment = deployment;
    this.#client = new RequestClient(deployment.world.addMachine('writer').boot());
    const tick = (): void => {
      if (this.isBusy && this.pending === 0) this.#write();
      this.#client.platform.clock.after(periodMs, tick);
    };
    tick();
  }

  get writes(): number {
    return this.#acknowledged.length;
  }

  /** Writes to each list, and with `overflows` also more than a backlog holds. */
  burst(overflows: boolean): void {
    for (let i = 0; i < listCount; i++) this.#write();
    for (let i = 0; overflows && i < 4; i++) this.#ask(['SET', keyOf(`pad${i % 2}`), padding]);
  }

  /** Reads the lists, and reports an acknowledged write that is missing or any that is repeated. */
  verify(report: (problem: string) => void): void {
    for (let list = 0; list < listCount; list++) {
      this.#ask(['LRANGE', keyOf(list), 0, -1], (reply) => {
        if (reply?.is !== 'array') return report(`list ${list} cannot be read: ${textOf(reply)}`);
        const values = new Set(reply.items.map((item) => Number(textOf(item))));
        const lost = this.#acknowledged.filter((n) => n % listCount === list && !values.has(n));
        if (lost.length > 0) report(`list ${list} has lost the acknowledged writes ${lost}`);
        if (values.size < reply.items.length) report(`list ${list} has a write twice`);
      });
    }
  }

  #write(): void {
    const n = this.#count++;
    const push = ['RPUSH', keyOf(n % listCount), n];
    const isIndirect = this.#deployment.world.environment.hasIndirectWrites && n % 3 === 0;
    this.#ask(isIndirect ? undeclared(push) : push, (reply) => {
      if (reply?.is === 'integer') this.#acknowledged.push(n);
    });
  }

  #ask(words: Words, replied?: (reply: Reply | undefined) => void): void {
    const { primary } = this.#deployment;
    if (primary === undefined) return void replied?.(undefined);
    this.pending++;
    this.#client.ask(primary.machine.address, words, (reply) => {
      this.pending--;
      replied?.(reply);
    });
  }
}

/** In a cluster, the hash tag keeps all keys in the first shard. */
function keyOf(name: string | number): string {
  return `{b}${name}`;
}
