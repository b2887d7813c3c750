/** Random numbers: unpredictable in production, and determined by a seed in the simulator. */
export interface Random {
  /** Returns a uniform integer n with 0 <= n < 2^32. */
  next32(): number;

  /** Returns a uniform integer n with 0 <= n < limit. Requires 1 <= limit <= 2^32. */
  below(limit: number): number;

  /** 0 <= x < 1 with 53 random bits. */
  float(): number;

  /** Returns bytes for seeds, run IDs and secrets. In production they come from the system. */
  bytes(count: number): Uint8Array;
}
