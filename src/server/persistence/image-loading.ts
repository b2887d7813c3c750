/**
 * Loads the restart image in place of the RDB file or of a part of the AOF, once the start-up
 * verdict has chosen that file.
 *
 * (1) The server is unchanged until the image and the files that it stands for are verified. If
 *     anything is wrong, the caller loads the files as if there were no image.
 */
import { Failure } from '../../common/platform/failure.ts';
import { freeMemory } from '../../common/platform/free-memory.ts';
import { forEachParallel } from '../../common/platform/parallel.ts';
import type { Anchor } from '../../database/persistence/image/format.ts';
import {
  type ImageContents,
  type ImageFile,
  openImage,
  readImage,
} from '../../database/persistence/image/image-reader.ts';
import { RdbReader, type RdbReaderOptions } from '../../database/persistence/rdb/rdb-reader.ts';
import { registeredTypes } from '../../database/types/registry.ts';
import { expiryOf } from '../../storage/values/value.ts';
import { reserveFor } from '../automatic-limit.ts';
import type { Server } from '../server.ts';
import { baseOf, imagePath, shapingSettings } from './image-facts.ts';

const outdated = new Failure('EINVAL', 'the data files have changed since it was written');

type AnchorOf<Kind> = Extract<Anchor, { kind: Kind }>;

export interface ImageOrder<Kind> {
  readonly kind: Kind;
  /** The options for the file that the image replaces. */
  readonly options: RdbReaderOptions;
  /** Is asked about a matching image, before its settings are compared. */
  readonly accepts?: (anchor: AnchorOf<Kind>) => boolean;
  /** Returns true if the server no longer wants this data. `done` is then not called. */
  readonly isAbandoned?: () => boolean;
}

/**
 * Must be called in the loading state. `done` gets undefined if nothing was loaded, and may be
 * called synchronously.
 */
export function loadImage<Kind extends Anchor['kind']>(
  server: Server,
  order: ImageOrder<Kind>,
  done: (anchor: AnchorOf<Kind> | undefined) => void,
): void {
  const { engine, images, loading, log, platform } = server;
  const path = imagePath(server);
  const startUs = engine.monotonicUs();
  const { totalBytes } = loading;
  const ignore = ({ code, message }: Failure): void => {
    if (code !== 'ENOENT') log.write('notice', `Not using the restart image ${path}: ${message}`);
    loading.loadedBytes = 0;
    done(undefined);
  };
  if (!images.isEnabled || !isUntouched(server)) {
    done(undefined);
    return;
  }
  const image = openImage(platform.disk, path);
  const refusal = image instanceof Failure ? image : whyUnusable(server, image, order);
  if (image instanceof Failure || refusal !== undefined) {
    ignore(refusal!);
    return;
  }
  const progress = (bytes: number): void => {
    loading.loadedBytes += Math.floor((bytes / image.sizeBytes) * totalBytes);
  };
  readVerified(server, { image, progress }, (contents) => {
    if (order.isAbandoned?.() === true) return;
    const failed =
      contents instanceof Failure ? contents : install(server, contents, order.options);
    if (failed !== undefined) {
      // The memory that was read into must be gone before the files fill as much again.
      platform.clock.soon(() => {
        platform.host.releaseMemory();
        if (order.isAbandoned?.() !== true) server.event(() => ignore(failed));
      });
      return;
    }
    images.loaded(image);
    const seconds = ((engine.monotonicUs() - startUs) / 1e6).toFixed(3);
    log.write('notice', `DB loaded from restart image ${path}: ${seconds} seconds`, 'life');
    done(image.label.anchor as AnchorOf<Kind>);
  });
}

/** An application may have added data before loading, which an image would replace. */
function isUntouched({ engine, snapshots }: Server): boolean {
  const { databases, reclaimer } = engine.keyspace;
  return snapshots.running === undefined && reclaimer.isIdle && databases.every((db) => !db.size);
}

function whyUnusable<Kind>(
  server: Server,
  image: ImageFile,
  { accepts, kind }: ImageOrder<Kind>,
): Failure | undefined {
  const { anchor, build, settings, stateBytes } = image.label;
  const because = (why: string): Failure => new Failure('EINVAL', why);
  if (build !== server.platform.buildId?.()) return because('another build has written it');
  if (anchor.kind !== kind || anchor.base !== baseOf(server, anchor.kind)) return outdated;
  if (accepts?.(anchor as AnchorOf<Kind>) === false) return outdated;
  if (settings !== shapingSettings(server)) return because('it was written with other settings');
  // It has the gaps between the values, which a load from the files would close.
  const { bytes, limitBytes } = freeMemory(server.platform.host);
  const fits = image.sizeBytes + stateBytes + reserveFor(limitBytes, image.sizeBytes) / 2 < bytes;
  return fits ? undefined : because('it does not fit in the free memory');
}

/** Reads the image, and meanwhile the part of the AOF that it stands for. */
function readVerified(
  server: Server,
  { image, progress }: { readonly image: ImageFile; progress(bytes: number): void },
  done: (contents: ImageContents | Failure) => void,
): void {
  const { aof, engine, platform } = server;
  const { anchor } = image.label;
  const host = { disk: platform.disk, adviseHugePages: engine.keyspace.arena.hugePages.advise };
  let contents: ImageContents | undefined;
  const run = (step: 'read' | 'verify', ended: (failed: Failure | undefined) => void): void => {
    if (step === 'read') {
      readImage({ ...host, progress }, image, (read) => {
        if (!(read instanceof Failure)) contents = read;
        ended(read instanceof Failure ? read : undefined);
      });
    } else if (anchor.kind !== 'aof') ended(undefined);
    else aof.log.verify(anchor.mark, (isIntact) => ended(isIntact ? undefined : outdated));
  };
  forEachParallel(['read', 'verify'], { atOnce: 2, run }, (failed) => {
    const result = failed ?? contents!;
    contents = undefined;
    platform.clock.soon(() => server.event(() => done(result)));
  });
}

function install(
  server: Server,
  { memory, rdb, state }: ImageContents,
  options: RdbReaderOptions,
): Failure | undefined {
  const { engine, loading, replication, scripting } = server;
  const { keyspace } = engine;
  if (!isUntouched(server)) return new Failure('EBUSY', 'the data set is in use');
  const reader = new RdbReader({ ...options, loaded() {}, notice() {} });
  reader.feed(rdb, 0, rdb.length);
  let outcome = reader.step(rdb.length);
  while (outcome === 'more') outcome = reader.step(rdb.length);
  if (outcome !== 'done') {
    keyspace.auxiliary.clear();
    scripting.functions.clear();
    replication.divergence.become([]);
    loading.begin(loading.totalBytes);
    return new Failure('EINVAL', reader.error?.lines.join(' ') ?? 'it is incomplete');
  }
  keyspace.arena.restore(state.arena, memory);
  keyspace.restore(state.keyspace);
  for (const { implementation, name } of registeredTypes) {
    if (name in state.derived) implementation().derived!.restore(engine, state.derived[name]);
  }
  if (options.dropsExpired) dropExpired(server, options);
  loading.keysLoaded = keyspace.databases.reduce((keys, { size }) => keys + size, 0);
  return undefined;
}

/** Removes the keys that loading the RDB file would have skipped. */
function dropExpired({ engine, loading }: Server, { dropped, nowMs }: RdbReaderOptions): void {
  const { keyspace } = engine;
  for (const db of keyspace.databases) {
    const expired: number[] = [];
    const found: number[] = [];
    for (let entry = 0; entry < keyspace.tables.directorySize(db.expiringRoot); found.length = 0) {
      entry = keyspace.tables.recordsOfSegment(db.expiringRoot, entry, found);
      for (const ref of found) if (expiryOf(keyspace.arena, ref) < nowMs) expired.push(ref);
    }
    for (const ref of expired) {
      const key = keyspace.keyOf(ref);
      db.delete(ref);
      keyspace.observers.changed(db.index, key, 0, key.length);
      dropped?.(db.index, key, 0, key.length);
    }
    loading.keysExpired += expired.length;
  }
  keyspace.observers.settle();
}
