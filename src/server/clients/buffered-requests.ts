/** Looks ahead at the complete requests in a query buffer, without running them. */

import { RequestParser } from '../../common/resp/request-parser.ts';
import type { QueryBuffer } from '../../database/engine/clients/query-buffer.ts';
import { commandFlags } from '../../database/engine/command.ts';
import type { BufferedRequest } from '../../database/engine/session.ts';
import type { Runtime } from '../runtime.ts';

/** The buffer must not change during the iteration. */
export function* bufferedRequests(
  { engine, requestLimits }: Runtime,
  query: QueryBuffer,
  skippedBytes = 0,
): Generator<BufferedRequest> {
  const { bytes, end, start } = query;
  const parser = new RequestParser(requestLimits);
  for (let at = start + skippedBytes; at < end; at = parser.position) {
    const count = parser.next(bytes, at, end);
    if (count < 0) return;
    if (count === 0) continue;
    const { bounds, position, source } = parser;
    const command = engine.registry.findRequested(source, bounds, count);
    yield { command, bytes: source, bounds, count, startAt: at - start, endAt: position - start };
  }
}

/** Returns true if the request has no effect but its reply. */
export function isRead({ command }: BufferedRequest): boolean {
  return ((command?.flags ?? 0) & commandFlags.readonly) !== 0 || command?.name === 'ping';
}
