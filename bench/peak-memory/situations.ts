/** What happens to a full cache while its peak memory is measured. */
import { setTimeout as sleep } from 'node:timers/promises';
import { blockItems, type Cache, type Info, infoOf, startServer } from './cache.ts';
import { Requests, setString, touchString } from './shapes.ts';

export interface Situation {
  readonly title: string;
  /** Write commands a second, on random items, while `run` lasts. */
  readonly rate: number;
  /** True if the server is unfit for another situation afterwards. */
  readonly isFinal?: boolean;
  /** Returns a note for the table, which may be empty. */
  run(cache: Cache): Promise<string>;
}

const jobs: Readonly<Record<string, Omit<Situation, 'rate'>>> = {
  writes: { title: 'No background work', run: () => sleep(3000, '') },
  save: { title: 'BGSAVE', run: save },
  rewrite: { title: 'AOF rewrite', run: rewrite },
  sync: { title: 'Full sync', run: sync },
  raft: { title: 'Raft snapshot', run: raftSnapshot, isFinal: true },
};

const others: Readonly<Record<string, Situation>> = {
  idle: { title: 'No background work', rate: 0, run: () => sleep(500, '') },
  growth: { title: 'Values grow', rate: 0, run: grow, isFinal: true },
  'growth-defrag': {
    title: 'Values grow, `activedefrag yes`',
    rate: 0,
    isFinal: true,
    run: async (cache) => {
      await cache.control.run(['CONFIG', 'SET', 'activedefrag', 'yes']);
      return grow(cache);
    },
  },
};

export function situationOf(name: string): Situation {
  if (name in others) return others[name];
  const [job, word] = name.split('@');
  const rate = word === 'max' ? Number.POSITIVE_INFINITY : Number(word);
  if (!(job in jobs && rate >= 0)) throw new Error(`unknown situation: ${name}`);
  const writes = word === 'max' ? 'fastest writes' : `${rate.toLocaleString('en')} writes/s`;
  return { ...jobs[job], title: `${jobs[job].title}, ${writes}`, rate };
}

async function save(cache: Cache): Promise<string> {
  await cache.control.run(['BGSAVE']);
  const info = await cache.until((now) => now.rdb_bgsave_in_progress === '0');
  return info.rdb_last_bgsave_status === 'ok' ? '' : 'failed';
}

async function rewrite(cache: Cache): Promise<string> {
  await cache.control.run(['CONFIG', 'SET', 'appendonly', 'yes']);
  const info = await cache.until((now) => {
    return now.aof_rewrite_in_progress === '0' && now.aof_rewrite_scheduled === '0';
  });
  await cache.control.run(['CONFIG', 'SET', 'appendonly', 'no']);
  return info.aof_last_bgrewrite_status === 'ok' ? '' : 'failed';
}

/** Ends when the primary has sent the snapshot to a new replica, or has to start again. */
async function sync(cache: Cache): Promise<string> {
  const syncs = Number((await infoOf(cache.control)).sync_full);
  const replica = await startServer(cache.setup, ['--replicaof', '127.0.0.1', `${cache.port}`]);
  let streamBytes = 0;
  const info = await cache.until((now) => {
    streamBytes = Math.max(streamBytes, Number(now.mem_total_replication_buffers));
    return hasReplica(now, 'online') || Number(now.sync_full) > syncs + 1;
  });
  await replica.stop();
  await cache.until((now) => !hasReplica(now, '') && now.rdb_bgsave_in_progress === '0');
  const note = `buffered stream ${(streamBytes / cache.setup.limitBytes).toFixed(2)}`;
  return Number(info.sync_full) > syncs + 1 ? `failed; ${note}` : note;
}

function hasReplica(info: Info, state: string): boolean {
  return Object.values(info).join().includes(`,state=${state}`);
}

/** Waits until the log has grown enough for a snapshot of the full cache, and then for its end. */
async function raftSnapshot(cache: Cache): Promise<string> {
  const before = await cache.until((now) => now.raft_snapshot_in_progress === '0');
  let startMs = performance.now();
  await cache.until((now) => {
    if (now.raft_snapshots_taken !== before.raft_snapshots_taken) return true;
    if (now.raft_snapshot_in_progress === '0') startMs = performance.now();
    return false;
  });
  return `snapshot ${((performance.now() - startMs) / 1000).toFixed(1)} s`;
}

const hotStride = 20;
/** LRU has a resolution of one second, so a faster phase would evict the keys in use as well. */
const phaseSeconds = 6;

/**
 * Writes `maxmemory` in values of about 1 KB, and again of 3 KB. One old key in 20 stays in use.
 */
async function grow(cache: Cache): Promise<string> {
  const touches = new Requests(touchString);
  for (const bytes of [1000, 3000]) {
    const writes = new Requests(() => setString(bytes - bytes / 10, bytes + bytes / 10));
    const blocks = cache.setup.limitBytes / bytes / blockItems;
    const hotKeys = Math.floor(cache.items / hotStride);
    const touchesPerBlock = Math.ceil((hotKeys * phaseSeconds) / blocks);
    const startMs = performance.now();
    let touched = 0;
    for (let block = 0; block < blocks; block++) {
      await cache.writer.send(touches, touchesPerBlock, () => (touched++ % hotKeys) * hotStride);
      await cache.writer.send(writes, blockItems, () => cache.items++);
      const aheadMs = startMs + (block / blocks) * phaseSeconds * 1000 - performance.now();
      if (aheadMs > 1) await sleep(aheadMs);
    }
  }
  return '';
}
