/** The intended differences. Each is the first cell of a row in the manual's table. */
export const differences = {
  promotion: 'Under Sentinel or Cluster, a primary restarts empty or from an older file of its own',
  refusal: 'A primary restarts without confirmed semi-synchronous writes, and is not replaced',
  withheld: 'Under Sentinel, the primary is down and its only replica has restarted empty',
  snapshot:
    'A server starts with `appendonly yes`, and its AOF is missing or older than `dump.rdb`',
  aof: 'A server starts with `appendonly no`, and has only an AOF, or one that CONFIG SET enabled',
};

export type Difference = keyof typeof differences;
