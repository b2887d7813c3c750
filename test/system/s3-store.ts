/**
 * Runs s3rver, an S3 server that verifies request signatures, on loopback with the bucket
 * `backups`.
 */
import type { Server } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { scratchDirectory } from './program.ts';

interface S3Server {
  readonly httpServer: Server;
  run(): Promise<AddressInfo>;
  close(): Promise<void>;
}

const require = createRequire(import.meta.url);
const S3rver = require('@20minutes/s3rver') as new (options: object) => S3Server;

interface Store {
  readonly http: Server;
  /** The directory in which s3rver keeps the objects. */
  readonly bucketPath: string;
  readonly environment: Readonly<Record<string, string>>;
}

export async function startStore(t: TestContext): Promise<Store> {
  const directory = join(scratchDirectory(t), 'buckets');
  const store = new S3rver({
    address: '127.0.0.1',
    port: 0,
    silent: true,
    directory,
    configureBuckets: [{ name: 'backups' }],
  });
  const { port } = await store.run();
  t.after(() => store.close());
  const environment = {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${port}`,
    AWS_ACCESS_KEY_ID: 'S3RVER',
    AWS_SECRET_ACCESS_KEY: 'S3RVER',
  };
  return { http: store.httpServer, bucketPath: join(directory, 'backups'), environment };
}
