/**
 * The inputs for replicas, clusters, Raft and Sentinel. Keys with the tag {a} are in slot 15495.
 */
import type { Family } from '../template.ts';

const keys = 'MSET ( {a}# % )';

export const modeFamilies: Readonly<Record<string, Family>> = {
  replica: {
    fixtures: { keys: `${keys} ; WAIT 1 0` },
    inputs: `
      :keys ; second KEYS * ; second SCAN 0 COUNT $N ; second MGET ( {a}# )
      :keys ; second DEL ( {a}# ) => READONLY`,
  },
  cluster: {
    mode: 'cluster',
    fixtures: { keys },
    inputs: `
      CLUSTER GETKEYSINSLOT 15495 $N ; CLUSTER COUNTKEYSINSLOT 15495 ; :keys
      :keys ; CLUSTERSCAN 0-{a}-0 COUNT $N ; MGET ( {a}# ) ; CLUSTER KEYSLOT <a>
      CLUSTER ADDSLOTS ( 1 ) => ERR ; CLUSTER ADDSLOTSRANGE ( 0 16383 ) => ERR
      CLUSTER DELSLOTS ( 1 ) => ERR ; CLUSTER DELSLOTSRANGE ( 0 16383 ) => ERR
      CLUSTER SETSLOT 1 STABLE ( TIMEOUT 1 ) ; CLUSTER SLOT-STATS ORDERBY key-count ( ASC ) => ERR
      CLUSTER MIGRATESLOTS SLOTSRANGE ( 1 1 ) => ERR
      second CLUSTER MIGRATION IMPORT ( 1 1 ) => ERR
      CLUSTER SYNCSLOTS ESTABLISH SLOTSRANGE ( 1 1 ) => ERR ; TRIMSLOTS RANGES $N ( 1 1 ) => ERR
      :keys ; CLUSTER FLUSHSLOT 15495`,
  },
  'fan-out': {
    mode: 'cluster',
    fixtures: {
      index:
        'CONFIG SET search-timeout 0 ; second CONFIG SET search-timeout 0 ; ' +
        'FT.CREATE :index SCHEMA g TAG n NUMERIC SORTABLE ; each HSET k# g t# n %',
      series: 'each TS.ADD s# 1 1 CHUNK_SIZE 48 LABELS a b',
    },
    inputs: `
      second FT.SEARCH :index * NOCONTENT LIMIT 0 $N ?> heap
      second FT.SEARCH :index * LIMIT 0 $H ?> heap ; FT.SEARCH :index * LIMIT 0 $H ?> heap
      second FT.SEARCH :index * INKEYS $N ( k# )
      second FT.AGGREGATE :index * GROUPBY 1 @n REDUCE COUNT 0 ?> LIMIT_OVER|heap
      second FT.MGET :index ( k# ) ?> heap
      second FT.TAGVALS :index g
      :series ; second TS.QUERYINDEX a=b ?> heap|TSDB ; second TS.MGET FILTER a=b ?> heap|TSDB
      :series ; TS.MRANGE - + WITHLABELS FILTER a=b GROUPBY a REDUCE sum ?> heap|TSDB`,
  },
  raft: {
    mode: 'raft',
    fixtures: { keys },
    inputs: `
      :keys ; KEYS * ; SCAN 0 COUNT $N ; MGET ( {a}# ) ; DEL ( {a}# )
      MULTI & each INCR out & EXEC
      EVAL for~i=1,$N~do~redis.call('INCR','out')~end 0
      WATCH ( k# ) ?> heap
      BLPOP ( k# ) 0.001 ?> heap ; SUBSCRIBE ( k# ) ?> heap ; UNSUBSCRIBE ( k# )
      CONFIG SET ( maxmemory 0 ) => ERR ; ACL SETUSER u ( &k# ) ?> heap ; ACL DELUSER u ( k# )`,
  },
  shards: {
    mode: 'shards',
    fixtures: { keys },
    inputs: `
      :keys ; CLUSTER GETKEYSINSLOT 15495 $N ; MGET ( {a}# )
      SHARD REMOVE ( k# ) FORCE => ERR ; CONFIG SET ( maxmemory 0 ) => ERR`,
  },
  sentinel: {
    mode: 'sentinel',
    fixtures: {},
    inputs: `
      SENTINEL INFO-CACHE ( k# ) ; SENTINEL SIMULATE-FAILURE ( k# ) => ERR ; SENTINEL RESET <a>
      SENTINEL CONFIG GET ( k# ) ; SENTINEL CONFIG SET ( k# % ) => ERR
      SENTINEL DEBUG ( ask-period 1000 )
      SENTINEL SET group ( quorum 1 ) ?> heap`,
  },
};
