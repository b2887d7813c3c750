/** What a replica and its primary both know about a rollback (`replica/rollback-guard.ts`). */

/** Why a replica keeps its data: it is waiting for a failover, or for an operator. */
export type RollbackState = 'failover' | 'refused';

/** How long after its restart a rolled-back primary can be replaced automatically. */
export const failoverWindowSeconds = 60;

/** The argument of REPLCONF GETACK if writes are semi-synchronous. Redis ignores the argument. */
export const semiSyncMark = 's';
