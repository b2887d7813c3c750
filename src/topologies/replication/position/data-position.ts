/**
 * The place of a data set in a replication stream, and that of its last write. RDB files, AOF bases
 * and full syncs record it, and a primary reports in INFO the one that it loaded.
 *
 *   <replication ID>:<offset>[:<offset of the last write>]
 */

export interface LastWrite {
  /** No write ends after this offset. 0 if the stream has had none. */
  readonly offset: number;
  /** False if the data came without this record, so that the last write may be earlier. */
  readonly isExact: boolean;
}

export interface DataPosition {
  readonly id: string;
  readonly offset: number;
  readonly lastWrite: LastWrite;
}

/** The name of the aux field, and the prefix of the PING argument in a base made of commands. */
export const positionField = 'starling-position';
export const positionMark = 'starling:position ';

const pattern = /^([0-9a-f]{40}):(\d{1,15})(?::(\d{1,15}))?$/;

export function formatDataPosition({ id, lastWrite, offset }: DataPosition): string {
  return lastWrite.isExact ? `${id}:${offset}:${lastWrite.offset}` : `${id}:${offset}`;
}

/** Returns undefined if the text is invalid. */
export function parseDataPosition(text: string): DataPosition | undefined {
  const found = pattern.exec(text);
  if (found === null) return undefined;
  const [, id, offset, last] = found;
  const lastWrite = { offset: Number(last ?? offset), isExact: last !== undefined };
  return lastWrite.offset > Number(offset) ? undefined : { id, offset: Number(offset), lastWrite };
}
