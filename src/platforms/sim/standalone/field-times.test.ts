/**
 * Checks hash field expiration against a plain-object model: on a server, after reloading from each
 * kind of file, and on a replica.
 *
 * Fields expire at whole seconds, and no request runs close to a whole second, so it is always
 * clear which fields have expired. STARLING_FIELD_SEEDS sets the number of seeds.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import type { RequestWord } from '../../../common/resp/request-writer.ts';
import type { Server } from '../../../server/server.ts';
import type { Answer } from '../answer.ts';
import { BlockingClient } from '../blocking-client.ts';
import { dataOf } from '../replication/data.ts';
import { startServer } from '../server.ts';
import { serverPort } from '../simulation.ts';
import { SimServer } from '../testing.ts';

const seeds = Number(process.env.STARLING_FIELD_SEEDS ?? repetitions(12));
const steps = 250;
const keys = ['h0', 'h1', 'h2'];
const counters = ['n0', 'n1'];
const names = ['a', 'b', 'c', 'd', ...counters];
const many = Array.from({ length: 150 }, (_, i) => `many${i}`);
const secondMs = 1000;
const noField = -2;
const noTime = -1;

interface Field {
  value: string;
  /** Infinity if the field does not expire. */
  atMs: number;
}
type Hash = Map<string, Field>;

class Model {
  readonly hashes = new Map<string, Hash>();
  nowMs = 0;

  isOver({ atMs }: Field): boolean {
    return atMs < this.nowMs;
  }

  /** Returns the hash after lazily expiring these fields. */
  named(key: string, fields: readonly string[]): Hash {
    const hash = this.hashes.get(key) ?? new Map<string, Field>();
    for (const name of fields) {
      const field = hash.get(name);
      if (field !== undefined && this.isOver(field)) hash.delete(name);
    }
    return this.keep(key, hash);
  }

  keep(key: string, hash: Hash): Hash {
    if (hash.size > 0) this.hashes.set(key, hash);
    else this.hashes.delete(key);
    return hash;
  }

  /** Models active expiry. */
  expire(): void {
    for (const [key, hash] of this.hashes) this.named(key, [...hash.keys()]);
  }

  time(key: string, name: string): number {
    const field = this.hashes.get(key)?.get(name);
    if (field === undefined || this.isOver(field)) return noField;
    return field.atMs === Number.POSITIVE_INFINITY ? noTime : field.atMs;
  }

  pairs(key: string): string[] {
    const fields = [...(this.hashes.get(key) ?? [])].filter(([, field]) => !this.isOver(field));
    return fields.map(([name, { value }]) => `${name}=${value}`).sort();
  }
}

interface Step {
  readonly words: readonly RequestWord[];
  readonly reply: Answer;
}

const never = Number.POSITIVE_INFINITY;

/** Returns a random command and its expected reply. */
function nextStep(model: Model, random: Prng): Step {
  const one = <Kind>(kinds: readonly Kind[]): Kind => kinds[random.below(kinds.length)];
  const key = one(keys);
  const some = random.chance(0.1)
    ? many.slice(random.below(140))
    : Array.from({ length: 1 + random.below(3) }, () => one(names));
  const value = `${random.below(100)}`;
  const atMs = Math.floor(model.nowMs / secondMs + random.below(6) - 1) * secondMs;
  const isPast = atMs <= model.nowMs;
  const tail = ['FIELDS', some.length, ...some];
  const hashOf = (): Hash => model.named(key, some);
  const step = (words: readonly RequestWord[], reply: Answer): Step => ({ words, reply });
  const setTime = (hash: Hash, name: string): void => {
    const field = hash.get(name);
    if (field !== undefined) field.atMs = atMs;
    if (isPast) hash.delete(name);
  };
  const kinds: readonly (() => Step)[] = [
    () => {
      const hash = model.hashes.get(key) ?? new Map<string, Field>();
      const had = hash.size;
      for (const name of some) hash.set(name, { value, atMs: never });
      model.keep(key, hash);
      return step(['HSET', key, ...some.flatMap((name) => [name, value])], hash.size - had);
    },
    () => {
      const hash = model.named(key, [some[0]]);
      const isNew = !hash.has(some[0]);
      if (isNew) hash.set(some[0], { value, atMs: never });
      model.keep(key, hash);
      return step(['HSETNX', key, some[0], value], isNew ? 1 : 0);
    },
    () => {
      const name = one(counters);
      const hash = model.named(key, [name]);
      const field = hash.get(name) ?? { value: '0', atMs: never };
      field.value = `${Number(field.value) + 3}`;
      hash.set(name, field);
      model.keep(key, hash);
      const isFloat = random.chance(0.5);
      const reply = isFloat ? field.value : Number(field.value);
      return step([isFloat ? 'HINCRBYFLOAT' : 'HINCRBY', key, name, 3], reply);
    },
    () => {
      // Expired fields count too, until they are reclaimed.
      const hash = model.hashes.get(key) ?? new Map<string, Field>();
      const deleted = some.filter((name) => hash.delete(name)).length;
      model.keep(key, hash);
      return step(['HDEL', key, ...some], deleted);
    },
    () => {
      const hash = hashOf();
      const values = some.map((name) => hash.get(name)?.value ?? null);
      return step(['HMGET', key, ...some], values);
    },
    () => {
      const hash = hashOf();
      const condition = one(['', 'NX', 'XX', 'GT', 'LT']);
      const reply = some.map((name) => {
        const had = hash.get(name)?.atMs;
        if (had === undefined) return noField;
        const isRefused =
          (condition === 'NX' && had !== never) ||
          (condition === 'XX' && had === never) ||
          (condition === 'GT' && atMs <= had) ||
          (condition === 'LT' && atMs >= had);
        if (isRefused) return 0;
        setTime(hash, name);
        return isPast ? 2 : 1;
      });
      model.keep(key, hash);
      const options = condition === '' ? [] : [condition];
      return step(['HPEXPIREAT', key, atMs, ...options, ...tail], reply);
    },
    () => {
      const hash = hashOf();
      const reply = some.map((name) => {
        const field = hash.get(name);
        const had = field?.atMs;
        if (field !== undefined) field.atMs = never;
        return had === undefined ? noField : had === never ? noTime : 1;
      });
      return step(['HPERSIST', key, ...tail], reply);
    },
    () => {
      const hash = hashOf();
      const isPersist = random.chance(0.4);
      const reply = some.map((name) => {
        const field = hash.get(name);
        return field?.value ?? null;
      });
      for (const name of some) {
        const field = hash.get(name);
        if (isPersist && field !== undefined) field.atMs = never;
        else if (!isPersist) setTime(hash, name);
      }
      // A field that is named twice is gone the second time.
      const seen = new Set<string>();
      const gone = some.map((name) => !isPersist && isPast && seen.size === seen.add(name).size);
      model.keep(key, hash);
      const replied = reply.map((text, i) => (gone[i] ? null : text));
      return step(['HGETEX', key, ...(isPersist ? ['PERSIST'] : ['PXAT', atMs]), ...tail], replied);
    },
    () => {
      const hash = hashOf();
      const reply = some.map((name) => {
        const had = hash.get(name)?.value ?? null;
        hash.delete(name);
        return had;
      });
      model.keep(key, hash);
      return step(['HGETDEL', key, ...tail], reply);
    },
    () => {
      const hash = hashOf();
      const condition = one(['', 'FNX', 'FXX']);
      const time = one(['', 'KEEPTTL', 'PXAT']);
      const pairs = some.flatMap((name) => [name, value]);
      const options = [condition, time, ...(time === 'PXAT' ? [atMs] : [])];
      const words = options.filter((word) => word !== '');
      const isRefused =
        (condition === 'FNX' && some.some((name) => hash.has(name))) ||
        (condition === 'FXX' && some.some((name) => !hash.has(name)));
      if (!isRefused) {
        for (const name of some) {
          const had = hash.get(name)?.atMs ?? never;
          hash.set(name, { value, atMs: time === 'KEEPTTL' ? had : never });
        }
        if (time === 'PXAT') for (const name of some) setTime(hash, name);
      }
      model.keep(key, hash);
      return step(['HSETEX', key, ...words, 'FIELDS', some.length, ...pairs], isRefused ? 0 : 1);
    },
    () => {
      const to = one(keys.filter((other) => other !== key));
      const hash = model.hashes.get(key);
      if (hash === undefined) return step(['COPY', key, to, 'REPLACE'], 0);
      const isCopy = random.chance(0.5);
      const copied = [...hash].map(([name, field]) => [name, { ...field }] as const);
      model.hashes.set(to, new Map(copied));
      if (!isCopy) model.hashes.delete(key);
      return isCopy ? step(['COPY', key, to, 'REPLACE'], 1) : step(['RENAME', key, to], 'OK');
    },
    () => step(['HLEN', key], model.hashes.get(key)?.size ?? 0),
    () => step(['DEL', key], model.hashes.delete(key) ? 1 : 0),
  ];
  return one(kinds)();
}

class Trial {
  readonly #primary: SimServer;
  readonly #replicas: Server[] = [];
  readonly #model = new Model();
  readonly #random: Prng;
  readonly #isActive: boolean;

  constructor(seed: number) {
    this.#random = new Prng(seed);
    this.#isActive = seed % 2 === 0;
    const primary = new SimServer(seed);
    this.#primary = primary;
    const preamble = seed % 4 < 2 ? 'yes' : 'no';
    const log = ['--appendonly', 'yes', '--aof-use-rdb-preamble', preamble];
    primary.start([...log, '--enable-debug-command', 'yes', '--repl-diskless-sync-delay', '0']);
    assert.ok(primary.isReady());
    primary.ask('DEBUG', 'SET-ACTIVE-EXPIRE', this.#isActive ? 1 : 0);
    const machine = primary.world.addMachine('replica');
    startServer(machine.boot(), (server) => this.#replicas.push(server));
    const client = primary.world.addMachine("replica's client").boot();
    const to = { host: machine.address, port: serverPort };
    const blockingClient = BlockingClient.connect(primary.world, client, to);
    assert.equal(blockingClient.ask('REPLICAOF', primary.machine.address, serverPort), 'OK');
  }

  run(): void {
    for (let i = 0; i < steps; i++) {
      this.#wait();
      const { reply, words } = nextStep(this.#model, this.#random);
      assert.deepEqual(this.#primary.ask(...words), reply, `${i}: ${words.join(' ')}`);
      if (this.#random.chance(0.05)) this.#reload();
      if (this.#random.chance(0.1)) this.#compare();
    }
    this.#compare();
  }

  /** Advances to the middle of this second or a later one. */
  #wait(): void {
    const { world } = this.#primary;
    if (this.#random.chance(0.2)) this.#primary.advance(this.#random.below(2000));
    const ms = world.wallMs % secondMs;
    if (ms < 300 || ms > 600) this.#primary.advance((secondMs + 300 - ms) % secondMs);
    this.#model.nowMs = world.wallMs;
    if (this.#isActive) this.#model.expire();
  }

  #reload(): void {
    const primary = this.#primary;
    switch (this.#random.below(3)) {
      case 0:
        assert.equal(primary.ask('DEBUG', 'RELOAD'), 'OK');
        break;
      case 1:
        assert.equal(primary.ask('DEBUG', 'LOADAOF'), 'OK');
        break;
      default:
        primary.ask('BGREWRITEAOF');
        primary.advance(3000);
        assert.equal(primary.ask('DEBUG', 'LOADAOF'), 'OK');
    }
    this.#wait();
  }

  #compare(): void {
    const primary = this.#primary;
    const model = this.#model;
    for (const key of keys) {
      const all = primary.ask('HGETALL', key) as string[];
      const pairs = all.flatMap((name, i) => (i % 2 === 0 ? [`${name}=${all[i + 1]}`] : []));
      assert.deepEqual(pairs.sort(), model.pairs(key));
      const fields = [...names, ...many];
      assert.deepEqual(
        primary.ask('HPEXPIRETIME', key, 'FIELDS', fields.length, ...fields),
        fields.map((name) => model.time(key, name)),
      );
      assert.equal(primary.ask('HLEN', key), model.hashes.get(key)?.size ?? 0);
    }
    const [replica] = this.#replicas;
    const { server, world } = primary;
    assert.ok(server !== undefined);
    const isSame = (): boolean =>
      replica.replication.link?.state === 'connected' &&
      replica.replication.offset === server.replication.offset;
    assert.ok(world.runUntil(isSame, 100_000_000));
    assert.equal(dataOf(replica.engine.keyspace).word, dataOf(server.engine.keyspace).word);
    this.#wait();
  }
}

test(`${seeds} seeds match the model, also after loading files and on a replica`, () => {
  for (let seed = 1; seed <= seeds; seed++) {
    try {
      new Trial(seed).run();
    } catch (error) {
      assert.fail(`seed ${seed}: ${String(error)}`);
    }
  }
});
