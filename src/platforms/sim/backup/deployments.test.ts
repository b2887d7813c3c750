/**
 * Plays series of deployments on new disks, under writes: overlapping or not, killed or orderly,
 * with previews, drills, failed successors and an unreachable bucket. Each write appends its number
 * to a key.
 *
 * (1) After an orderly end or a takeover, the next instance has every acknowledged write. After a
 *     kill, it lacks at most those of the documented lag.
 * (2) No instance has a write that was refused, or a write of a copy.
 * (3) No deployment is refused, and a server is healthy only if a restore succeeds.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import { listedIds, recipe, Site, type SiteServer } from './testing.ts';

const seeds = Number(process.env.SEEDS ?? repetitions(12));
const rounds = 12;
/** The upload itself, and the retries of failed requests. */
const uploadSeconds = 6;

class Series {
  readonly events: string[] = [];
  readonly #site: Site;
  readonly #random: Prng;
  readonly #everySeconds: number;
  readonly #args: string;
  #server: SiteServer;
  #acknowledged: { readonly word: string; readonly atMs: number }[] = [];
  #writes = 0;

  constructor(seed: number) {
    this.#site = new Site(seed);
    this.#random = new Prng(seed);
    const { bucket } = this.#site;
    bucket.faults = seed % 4 === 0 ? 0.01 : 0;
    bucket.refusesOverwrites = seed % 2 === 0;
    bucket.refusesDeletes = seed % 4 < 2;
    this.#everySeconds = [5, 1, 0][seed % 3];
    const persistence = seed % 5 === 0 ? 'no' : 'yes --appendfsync always';
    this.#args =
      `${recipe} --backup-changes-every ${this.#everySeconds} --backup-schedule 1m ` +
      `--appendonly ${persistence}`;
    this.#server = this.#site.start(this.#args);
  }

  get #takingOver(): string {
    return `${this.#args} --backup-take-over yes`;
  }

  get #data(): string {
    return this.#acknowledged.map(({ word }) => word).join('');
  }

  /** Returns false if the write was refused. */
  #write(): boolean {
    const word = `${++this.#writes},`;
    if (typeof this.#server.ask('APPEND', 'log', word) !== 'number') return false;
    this.#acknowledged.push({ word, atMs: this.#site.world.wallMs });
    return true;
  }

  #serve(seconds: number): void {
    for (let i = 0; i < 2 * seconds; i++) {
      assert(this.#write(), 'the writer accepts writes');
      this.#site.live(0.5);
    }
  }

  /** Writes to the current instance until the other has started or exited. */
  #overlap(other: SiteServer): SiteServer {
    while (other.machine.isRunning && !other.isUp) {
      this.#write();
      this.#site.live(0.2);
    }
    return other;
  }

  /** See (1) and (2). */
  #become(next: SiteServer, keptMs = Number.POSITIVE_INFINITY): void {
    assert(next.isUp, next.refusal);
    const data = String(next.ask('GET', 'log') ?? '');
    const count = data.split(',').length - 1;
    assert(
      this.#acknowledged.slice(count).every(({ atMs }) => atMs > keptMs),
      'no write is lost',
    );
    this.#acknowledged = this.#acknowledged.slice(0, count);
    assert.equal(data, this.#data);
    this.#server = next;
  }

  /** Returns the time up to which the backup must have the writes. */
  #kill(): number {
    const server = this.#server;
    const safeMs = 1000 * Number(server.info('backup_safe_time'));
    const isHealthy = server.info('backup_health') === 'ok' && this.#everySeconds > 0;
    const lagMs = 1000 * (this.#everySeconds + uploadSeconds);
    server.machine.crash();
    return Math.max(safeMs - 1, isHealthy ? this.#site.world.wallMs - lagMs : 0);
  }

  readonly #routines: Readonly<Record<string, () => void>> = {
    'stop and start': () => {
      this.#server.shutDown();
      this.#become(this.#site.start(this.#args));
    },
    'kill and start': () => {
      const keptMs = this.#kill();
      this.#become(this.#site.start(this.#takingOver), keptMs);
    },
    'take over': () => {
      const old = this.#server;
      const next = this.#overlap(this.#site.add(this.#takingOver).launch());
      assert(!this.#write(), 'a replaced server accepts no write');
      this.#become(next);
      this.#serve(this.#random.below(3));
      if (this.#random.chance(0.5)) old.shutDown();
      else old.machine.crash();
    },
    'stop during a takeover': () => {
      const next = this.#site.add(this.#takingOver).launch();
      this.#site.live(this.#random.below(60) / 10);
      this.#server.shutDown();
      this.#site.world.runUntil(() => next.isUp || !next.machine.isRunning, 60_000_000);
      this.#become(next);
    },
    'successor dies': () => {
      const next = this.#site.add(this.#takingOver).launch();
      this.#site.live(this.#random.below(70) / 10);
      next.machine.crash();
      this.#site.live(20);
      if (this.#write()) return;
      // It had already taken over, so the platform tries again.
      const old = this.#server;
      this.#become(this.#site.start(this.#takingOver));
      old.shutDown();
    },
    restart: () => {
      const isOrderly = this.#random.chance(0.5) || this.#args.endsWith('no');
      if (isOrderly) this.#server.shutDown();
      else this.#server.machine.crash();
      this.#become(this.#server.start());
      // It serves before its signal is stored. A restore that began in between would be refused.
      this.#serve(3);
    },
    preview: () => {
      assert.match(this.#overlap(this.#site.add(this.#args).launch()).refusal, /still writes/);
    },
    drill: () => {
      const drill = this.#overlap(this.#site.add('--restore-from s3://bucket/shop').launch());
      if (!drill.isUp) return;
      drill.ask('APPEND', 'log', 'drill');
      drill.shutDown();
    },
    'copied disk': () => {
      if (this.#args.endsWith('no')) return;
      this.#serve(15);
      const copy = this.#site.start(this.#takingOver, this.#server);
      copy.ask('APPEND', 'log', 'copy');
      this.#serve(this.#random.below(20));
      copy.shutDown();
    },
    outage: () => {
      const { bucket } = this.#site;
      bucket.isUnreachable = true;
      assert(!this.#overlap(this.#site.add(this.#takingOver).launch()).isUp);
      this.#serve(this.#random.below(30));
      bucket.isUnreachable = false;
      this.#serve(40);
    },
    partition: () => {
      const old = this.#server;
      this.#serve(20);
      old.isPartitioned = true;
      const rival = this.#overlap(this.#site.add(this.#args).launch());
      assert(rival.isUp, rival.refusal);
      rival.ask('APPEND', 'log', 'rival');
      old.isPartitioned = false;
      this.#serve(70);
      for (const server of [old, rival]) assert.equal(server.info('backup_health'), 'err');
      const [, id] = /server's history (\w{8})/.exec(String(old.info('backup_error'))) ?? [];
      assert(listedIds(this.#site.restored('shop', 'PING')).includes(id));
      this.#site.choose(id);
      this.#serve(15);
      rival.shutDown();
    },
  };

  play(): void {
    const routines = Object.entries(this.#routines);
    const [name, routine] = routines[this.#random.below(routines.length)];
    this.#serve([0, 1, 3, 15][this.#random.below(4)]);
    this.events.push(name);
    routine();
    // See (3).
    if (this.#random.chance(0.5) || this.#server.info('backup_health') !== 'ok') return;
    const restored = String(this.#site.restored('shop', 'GET', 'log') ?? '');
    assert(this.#data.startsWith(restored), restored);
  }

  end(): void {
    this.#routines['stop and start']();
    this.#serve(10);
    assert.equal(this.#server.info('backup_health'), 'ok', this.#server.info('backup_error'));
  }
}

test('a series of deployments loses no write, and none blocks the next', () => {
  for (let seed = Number(process.env.FIRST_SEED ?? 1); seed <= seeds; seed++) {
    const series = new Series(seed);
    try {
      for (let round = 0; round < rounds; round++) series.play();
      series.end();
    } catch (cause) {
      throw new Error(`seed ${seed}: ${series.events.join(', ')}: ${cause}`, { cause });
    }
  }
});
