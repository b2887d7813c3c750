/**
 * An S3 server on loopback, in a thread of its own. Its directory `one` holds the backup of a
 * server that has stored a change file every second. Those files are computed on demand.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { parentPort, Worker, workerData } from 'node:worker_threads';
import { encodeRequest } from '../../src/common/resp/request-writer.ts';
import { changesName, snapshotName, timeOfName } from '../../src/server/services/backup/names.ts';
import { encodeChanges } from '../../src/server/services/backup/segment.ts';

export interface History {
  readonly startMs: number;
  readonly seconds: number;
}

interface BucketPlan extends History {
  readonly roundTripMs: number;
}

const stream = 'aaaaaaaa';
const snapshot = Buffer.from(`REDIS0011\x00\x01k\x01v\xff${'\0'.repeat(8)}`, 'latin1');

/** Sets the environment, so that the programs which are started afterwards use the bucket. */
export async function startAgedBucket(plan: BucketPlan): Promise<Worker> {
  const worker = new Worker(new URL(import.meta.url), { workerData: plan });
  const [port] = await once(worker, 'message');
  process.env.AWS_ENDPOINT_URL = `http://127.0.0.1:${port}`;
  process.env.AWS_ACCESS_KEY_ID = 'key';
  process.env.AWS_SECRET_ACCESS_KEY = 'secret';
  return worker;
}

/** Yields the names that follow `after`, with the snapshots that the default policy keeps. */
export function* historyNames({ seconds, startMs }: History, after = ''): Generator<string> {
  const from = Math.max(0, Math.floor(((timeOfName(after) ?? 0) - startMs) / 1000));
  for (let second = from; second < seconds; second++) {
    const file = { atMs: startMs + 1000 * second, stream, number: second + 1 };
    const period = seconds - second > 86_400 ? 86_400 : 3600;
    const names = second % period === 0 ? [snapshotName({ ...file, keys: 1 })] : [];
    names.push(changesName({ ...file, atMs: file.atMs + 999 }));
    yield* names.filter((name) => name > after);
  }
}

function serve(plan: BucketPlan): void {
  const added = new Map<string, Buffer>();
  const removed = new Set<string>();
  const list = (query: URLSearchParams): string => {
    const [prefix, start] = ['prefix', 'start-after'].map(
      (name) => query.get(name)?.slice('one/'.length) ?? '',
    );
    const after = query.get('continuation-token') ?? start;
    const pageKeys = Number(query.get('max-keys') ?? 1000);
    const names: string[] = [];
    for (const name of prefix === '' ? historyNames(plan, after) : []) {
      if (!removed.has(name) && names.push(name) > pageKeys) break;
    }
    names.push(...[...added.keys()].filter((name) => name > after && name.startsWith(prefix)));
    names.sort();
    const page = names.slice(0, pageKeys).map((name) => {
      const size = added.get(name)?.length ?? 200;
      return `<Contents><Key>one/${name}</Key><Size>${size}</Size></Contents>`;
    });
    const token = `<NextContinuationToken>${names[pageKeys - 1]}</NextContinuationToken>`;
    const more = names.length > pageKeys ? `<IsTruncated>true</IsTruncated>${token}` : '';
    return `<ListBucketResult>${more}${page.join('')}</ListBucketResult>`;
  };
  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const body = await buffer(request);
    await sleep(plan.roundTripMs);
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://127.0.0.1');
    const name = pathname.slice('/bucket/one/'.length);
    response.setHeader('etag', '"1"');
    if (request.method === 'PUT') added.set(name, body);
    else if (request.method === 'DELETE' && !added.delete(name)) removed.add(name);
    if (request.method !== 'GET' || searchParams.has('uploads')) response.end();
    else if (name === '') response.end(list(searchParams));
    else if (name.endsWith('.rdb')) response.end(added.get(name) ?? snapshot);
    else response.end(encodeChanges([encodeRequest(['INCR', 'count'])], name));
  };
  const server = createServer((request, response) => {
    respond(request, response).catch(() => response.destroy());
  });
  server.listen(0, '127.0.0.1', () =>
    parentPort?.postMessage((server.address() as AddressInfo).port),
  );
}

if (parentPort !== null) serve(workerData);
