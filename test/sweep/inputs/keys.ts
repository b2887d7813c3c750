/** The inputs for strings, bitmaps, HyperLogLogs, the keyspace and SORT. */
import type { Family } from '../template.ts';

export const keyFamilies: Readonly<Record<string, Family>> = {
  string: {
    fixtures: { text: 'SET :text <#,>' },
    inputs: `
      GET :text ; STRLEN :text ; GETRANGE :text 0 -1 ; SUBSTR :text 0 -1 ; DIGEST :text
      SET out <#,> GET ; GETSET out <a> ; APPEND out <a> ; SETRANGE out $N <a> ; GETDEL out
      SETNX out <a> ; SETEX out 9999 <a> ; PSETEX out 9999999 <a> ; DELIFEQ out <a>
      SET out v GET ( NX )
      SET out v ( EX 9999 )
      GETEX +text ( PERSIST ) ; DELEX copy IFNE <a>
      INCR :text => integer ; DECR :text => integer ; INCRBYFLOAT :text <1> => float
      INCRBY out <1> => integer ; DECRBY out <1> => integer ; INCREX out ( k# ) => ERR
      SET out 12345 ; LCS :text out IDX
      BITCOUNT :text ; BITPOS :text 0 ; GETBIT :text $N ; SETBIT out $N 1 ; BITCONVERT :text
      BITRANGEINTARRAY :text 0 $H
      BITOP AND out :text :text ; BITROAROP OR out :text :text
      SET copy a ; BITOP OR out ( copy )
      BITFIELD out ( SET u8 # 1 )
      BITFIELD_RO :text ( GET u8 # )
      PFADD out ( k# ) ; PFMERGE copy out ; PFCOUNT out copy ; PFDEBUG GETREG out
      PFADD copy a ; PFCOUNT ( copy ) ; PFMERGE out ( copy )`,
  },
  keyspace: {
    fixtures: { keys: 'MSET ( k# % )' },
    inputs: `
      MSETNX ( k# % ) ; UNLINK ( k# )
      MSETEX $N ( k# % ) EX 9999 ; DEL ( k# )
      :keys ; MGET ( k# ) ; EXISTS ( k# ) ; TOUCH ( k# )
      :keys ; KEYS * ; RANDOMKEY ; DBSIZE
      :keys ; SCAN 0 COUNT $N ; SCAN 0 ( COUNT 1 )
      :keys ; BLESS SET k1 NO-EVICT ; BLESS GET k1 ; BLESS SCAN 0 NO-EVICT COUNT $N
      :keys ; BLESS CLEAR k1 NO-EVICT ; SWAPDB 0 1 ; SWAPDB 0 1
      :keys ; MEMORY STATS ; MEMORY DOCTOR ; MEMORY PURGE ; SAVE
      :keys ; MIGRATE 127.0.0.1 $P  1 600000 COPY KEYS ( k# ) => READONLY|heap
      SET out v ; EXPIRE out 9999 ( NX ) ; PEXPIRE out 9999999 ( XX )
      SET out v ; EXPIREAT out 9999999999 ( NX ) ; PEXPIREAT out 9999999999999 ( XX )
      SET out v ; COPY out copy ( REPLACE ) ; DUMP out ; RESTORE copy 9999999 $R ( REPLACE )
      :keys ; FLUSHDB ; MSET ( k# % ) ; FLUSHALL ASYNC`,
  },
  sort: {
    fixtures: {
      list: 'RPUSH :list ( % )',
      set: 'SADD :set ( # )',
      zset: 'ZADD :zset ( # # )',
      keys: 'MSET ( k# % )',
    },
    inputs: `
      SORT :list LIMIT 0 2
      SORT :list STORE out
      SORT_RO :list ALPHA DESC
      SORT :set BY nosort STORE out
      SORT :zset BY nosort DESC
      :keys ; SORT :list BY k* GET k* GET # STORE out
      :keys ; SORT :list BY k* ALPHA LIMIT 5 10
      RPUSH copy 1 ; SORT copy ( GET k* )`,
  },
};
