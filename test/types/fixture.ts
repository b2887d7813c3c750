/** Servers, clients and sample keys for the type conformance test. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { Redis } from 'ioredis';
import type { RunningServer, StartServerOptions } from '../../src/api/testkit/index.ts';
import type { TypeDescriptor } from '../../src/database/types/descriptor.ts';
import { until } from '../until.ts';
import { api } from './build.ts';

type Word = string | number | Buffer;
export type Words = readonly [name: string, ...words: Word[]];

export interface Samples {
  /** The commands that create a small value. */
  small(key: string): readonly Words[];
  /** The commands that create a value with a few hundred elements. */
  large(key: string): readonly Words[];
  /** A command that modifies the small or the large value, differently for each `step`. */
  change(key: string, step: number): Words;
}

/** All in one hash slot. */
export const keys = ['{t}small', '{t}large', '{t}expiring'] as const;
export const debugging = { 'enable-debug-command': 'yes' } as const;

export class Client {
  readonly #redis: Redis;

  constructor(t: TestContext, { port }: { readonly port: number }) {
    this.#redis = new Redis({ host: '127.0.0.1', port, retryStrategy: () => null, protocol: 2 });
    this.#redis.on('error', () => {});
    t.after(() => this.#redis.disconnect());
  }

  run(...[name, ...words]: Words): Promise<unknown> {
    return this.#redis.call(name, ...words);
  }

  async runAll(commands: readonly Words[]): Promise<void> {
    await Promise.all(commands.map((words) => this.run(...words)));
  }

  dump(key: string): Promise<Buffer> {
    return this.#redis.dumpBuffer(key) as Promise<Buffer>;
  }

  digest(): Promise<unknown> {
    return this.run('DEBUG', 'DIGEST');
  }

  async valueDigest(key: string): Promise<string> {
    return String(await this.run('DEBUG', 'DIGEST-VALUE', key));
  }

  async info(field: string): Promise<string | undefined> {
    return new RegExp(`^${field}:(.*)\r$`, 'm').exec(String(await this.run('INFO')))?.[1];
  }

  waitFor(field: string, value: string): Promise<unknown> {
    return until(async () => (await this.info(field)) === value);
  }
}

export interface Started {
  readonly server: RunningServer;
  readonly client: Client;
}

interface SampledType {
  readonly type: TypeDescriptor;
  readonly samples: Samples;
}

/** The sample values of one or more types. */
export class DataSet {
  readonly parts: readonly (SampledType & { readonly keys: readonly string[] })[];
  readonly keys: readonly string[];

  constructor(types: readonly SampledType[]) {
    this.parts = types.map(({ samples, type }) => {
      const suffix = types.length === 1 ? '' : `:${type.name}`;
      return { type, samples, keys: keys.map((key) => key + suffix) };
    });
    this.keys = this.parts.flatMap((part) => part.keys);
  }

  async empty(t: TestContext, directives: StartServerOptions['directives'] = {}): Promise<Started> {
    const server = await api.startServer({ directives: { ...debugging, ...directives } });
    t.after(() => server.close());
    return { server, client: new Client(t, server) };
  }

  async filled(
    t: TestContext,
    directives: StartServerOptions['directives'] = {},
  ): Promise<Started & { readonly digest: unknown }> {
    const started = await this.empty(t, directives);
    return { ...started, digest: await this.fill(started.client) };
  }

  /** Creates the keys and returns the digest of the data set. */
  async fill(client: Client): Promise<unknown> {
    for (const part of this.parts) {
      const { large, small } = part.samples;
      const [smallKey, largeKey, expiringKey] = part.keys;
      await client.runAll([...small(smallKey), ...large(largeKey), ...small(expiringKey)]);
      await client.run('EXPIRE', expiringKey, 3600);
      for (const key of part.keys) assert.equal(await client.run('TYPE', key), part.type.name);
    }
    return client.digest();
  }

  /** Returns a command for each key. */
  changes(step: number): Words[] {
    return this.parts.flatMap((part) => part.keys.map((key) => part.samples.change(key, step)));
  }

  /** Changes every sample value, checks that the digest has changed, and returns the new digest. */
  async change(client: Client, step: number): Promise<unknown> {
    for (const [i, command] of this.changes(step).entries()) {
      const key = this.keys[i];
      const before = await client.valueDigest(key);
      await client.run(...command);
      assert.notEqual(await client.valueDigest(key), before, key);
    }
    return client.digest();
  }
}

/** The sample values of one type, under the names in `keys`. */
export class Fixture extends DataSet implements SampledType {
  readonly type: TypeDescriptor;
  readonly samples: Samples;

  constructor(type: TypeDescriptor, samples: Samples) {
    super([{ type, samples }]);
    this.type = type;
    this.samples = samples;
  }
}
