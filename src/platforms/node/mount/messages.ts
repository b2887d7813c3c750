/** What a server and its helper process (`helper-main.ts`) send each other. */
import type { MountCall, MountRequest } from '../../../common/platform/mount.ts';

export interface ToHelper {
  readonly id: number;
  readonly name: MountCall;
  readonly request: MountRequest<MountCall>;
}

export type FromHelper =
  | { readonly says: 'ready' }
  | { readonly says: 'progress'; readonly id: number }
  | { readonly says: 'done'; readonly id: number; readonly result: unknown }
  | { readonly says: 'failed'; readonly id: number; readonly code: string; readonly why: string };

/** The argument with which the standalone executable runs the helper. */
export const helperOption = '--backup-io-helper';
/** A global that is set in Starling's own standalone executable, but not in an application's. */
export const hasHelperOption = Symbol.for('starling.hasHelperOption');
