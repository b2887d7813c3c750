/**
 * The writes that reply with stored data, although their key specs, which are those of Redis, ask
 * only for write access.
 */
import type { Command } from '../command.ts';
import { argumentIs, type Request } from '../registry/key-specs.ts';

const zaddOptions = ['nx', 'xx', 'gt', 'lt', 'ch'];
/** The position of the first option of XCLAIM and XAUTOCLAIM. */
const claimOptionsAt = 6;

/** Returns true if the request also needs read access to its key. */
export function revealsData({ name }: Command, request: Request): boolean {
  if (name === 'zadd') return hasIncr(request);
  if (name !== 'xclaim' && name !== 'xautoclaim') return false;
  for (let i = claimOptionsAt; i < request.count; i++) {
    if (argumentIs(request, i, 'justid')) return false;
  }
  return true;
}

function hasIncr(request: Request): boolean {
  for (let i = 2; i < request.count; i++) {
    if (!isZaddOption(request, i)) return argumentIs(request, i, 'incr');
  }
  return false;
}

function isZaddOption(request: Request, index: number): boolean {
  for (const option of zaddOptions) if (argumentIs(request, index, option)) return true;
  return false;
}
