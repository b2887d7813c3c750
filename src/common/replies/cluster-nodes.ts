/**
 * Splits a line of CLUSTER NODES into its fields.
 *
 *   id host:port@bus,hostname flags primary ping pong epoch link 0-5460 [5461->-id] [5462-<-id]
 */

export interface NodeLine {
  readonly id: string;
  /** The host is empty until another node has contacted this one. */
  readonly endpoint: string;
  readonly flags: readonly string[];
  readonly primaryId: string | undefined;
  readonly pingSentMs: number;
  readonly epoch: number;
  readonly isConnected: boolean;
  /** Slots, ranges of slots, and migrations. */
  readonly slotWords: readonly string[];
}

/** Returns undefined if the line has too few fields. */
export function readNodeLine(line: string): NodeLine | undefined {
  const [id, endpoint, flags, primary, ping, , epoch, link, ...slotWords] = line.split(' ');
  if (link === undefined) return undefined;
  return {
    id,
    endpoint,
    flags: flags.split(','),
    primaryId: primary === '-' ? undefined : primary,
    pingSentMs: Number(ping),
    epoch: Number(epoch),
    isConnected: link === 'connected',
    slotWords,
  };
}
