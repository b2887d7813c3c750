/** A test server in a container, which it shares with a neighbor. */
import { type TestClient, TestServer } from './testing.ts';

export const MB = 2 ** 20;
const valueBytes = 20_000;

/** The reserve is 16 MB, and the neighbor leaves 16 MB for data. */
export class Container extends TestServer {
  readonly client: TestClient;
  readonly problems: string[] = [];
  neighborBytes = 32 * MB;
  swapBytes = 0;
  peakBytes = 0;
  #keys = 0;

  constructor(directives: Readonly<Record<string, string>> = {}) {
    super();
    const { automaticLimit, engine, platform } = this.server;
    const { arena } = engine.keyspace;
    arena.compaction.paged.renewals.discard = () => true;
    automaticLimit.reached = (problem) => void this.problems.push(problem);
    platform.host.memoryLimitBytes = () => 64 * MB;
    platform.host.swapFreeBytes = () => this.swapBytes;
    platform.host.memoryChargedBytes = () => this.chargedBytes;
    this.configure(directives);
    this.client = this.connect();
  }

  get chargedBytes(): number {
    return this.neighborBytes + this.server.engine.keyspace.arena.residentBytes;
  }

  get dataMegabytes(): number {
    return Math.round(this.server.engine.account.dataBytes / MB);
  }

  /** Writes new keys until one is refused. Returns the number of megabytes that were accepted. */
  fill(megabytes: number, prefix = 'key:', bytes = valueBytes): number {
    for (let done = 0; done < megabytes * MB; done += bytes) {
      const reply = this.client.ask('SETRANGE', prefix + this.#keys++, `${bytes - 1}`, 'x');
      this.peakBytes = Math.max(this.peakBytes, this.chargedBytes);
      if (reply.startsWith('-OOM')) return Math.round(done / MB);
      if (this.#keys % 10 === 0) this.advance(5);
    }
    return megabytes;
  }
}
