/** The messages between nodes that the drawing shows, because they decide a failover. */

/** Each kind is the message's label in the drawing. In the sentence, `$` is the receiver. */
const sentences = {
  ping: 'pings $',
  pong: 'answers a ping of $',
  'down?': 'asks $ whether the primary is down',
  down: 'tells $ that the primary is down',
  up: 'tells $ that the primary is up',
  failed: 'tells $ that a node has failed',
  'pre-vote?': 'asks $ whether an election could succeed',
  would: 'would vote for $',
  'vote?': 'asks $ for its vote',
  yes: 'votes for $',
  no: 'refuses to vote for $',
  promote: 'tells $ to become the primary',
};

export type SignalKind = keyof typeof sentences;

export interface Signal {
  readonly number: number;
  readonly kind: SignalKind;
  readonly from: string;
  readonly to: string;
  readonly atMs: number;
  /** True if the receiver was behind the partition, paused or down when the message was sent. */
  readonly isLost: boolean;
}

export function isPing(kind: SignalKind): boolean {
  return kind === 'ping' || kind === 'pong';
}

/** Between two nodes, the drawing has room for one message, and prefers the higher rank. */
export function rankOf(kind: SignalKind): number {
  if (isPing(kind)) return 0;
  return kind === 'down?' || kind === 'down' || kind === 'up' ? 1 : 2;
}

/** A message takes about a millisecond, which is too short to see, so it is drawn for this long. */
export function shownMsOf(kind: SignalKind): number {
  return isPing(kind) ? 500 : 1200;
}

/** Returns what the sender does, without its name. */
export function sentenceOf({ isLost, kind, to }: Signal): string {
  return `${sentences[kind].replace('$', to)}${isLost ? ', but cannot reach it' : ''}`;
}
