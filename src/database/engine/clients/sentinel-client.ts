/** Recognizes a Sentinel's connection, by the client name that every Sentinel sets. */
import type { Session } from '../session.ts';

export function isSentinel({ name }: Session): boolean {
  return name.startsWith('sentinel-');
}
