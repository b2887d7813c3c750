/**
 * Encodes HNSW graphs as records that are saved in RDB aux fields (own-state.ts). The snapshot
 * thread encodes the graphs from a copy-on-write view of the memory that holds the vectors. This
 * file is separate so that the thread needs no other part of search.
 */
import { joinBytes, latin1Bytes } from '../../../../common/base/bytes.ts';
import type { ThreadData } from '../../../../common/platform/threads.ts';
import { SnapshotView } from '../../../../storage/memory/snapshot-view.ts';
import { type FrozenGraph, graphPieces } from '../vector/stored-graph.ts';

/** A database, the name of an index and the number of a field. */
export type FieldAddress = readonly [number, string, number];
export type FrozenField = readonly [FieldAddress, FrozenGraph];

export function* frozenRecords(fields: ThreadData): Generator<Uint8Array> {
  for (const [address, graph] of fields as readonly FrozenField[]) {
    const pieces =
      'pieces' in graph ? graph.pieces : graphPieces(new SnapshotView(graph.memory), graph.root);
    yield* graphRecords(address, pieces);
  }
}

export function* graphRecords(
  address: FieldAddress,
  pieces: Iterable<Uint8Array>,
): Generator<Uint8Array> {
  for (const piece of pieces) yield recordOf(['field', ...address], piece);
}

export function recordOf(
  header: readonly unknown[],
  bytes: Uint8Array = new Uint8Array(0),
): Uint8Array {
  return joinBytes([latin1Bytes(`${JSON.stringify(header)}\n`), bytes]);
}
