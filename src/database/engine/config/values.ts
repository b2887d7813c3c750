/** Value types of the directives that have their own grammar. */

/** Save when at least `changes` keys changed in the last `seconds`. */
export interface SavePoint {
  readonly seconds: number;
  readonly changes: number;
}

/**
 * A client is disconnected if it exceeds `hardBytes`, or stays above `softBytes` for `softSeconds`.
 * 0 means no limit.
 */
export interface OutputLimit {
  readonly hardBytes: number;
  readonly softBytes: number;
  readonly softSeconds: number;
}

export type ClientClass = 'normal' | 'replica' | 'pubsub';
export type OutputLimits = Readonly<Record<ClientClass, OutputLimit>>;

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** The OOM score adjustments for a primary, a replica and a background child process. */
export type OomScores = readonly [primary: number, replica: number, background: number];
