/** The inputs for lists, hashes, sets, sorted sets and streams. */
import type { Family } from '../template.ts';

export const collectionFamilies: Readonly<Record<string, Family>> = {
  list: {
    fixtures: { list: 'RPUSH :list ( k# )' },
    inputs: `
      LPUSH out ( k# ) ; LPUSHX out ( k# ) ; RPUSHX out ( k# )
      LRANGE :list 0 -1 ; LLEN :list ; LINDEX :list $H
      LSET +list $H v ; LINSERT copy BEFORE k$N v ; LTRIM copy 1 5
      RPUSH out ( a ) ; LPOS out a COUNT 0 ; LREM out 0 a
      LPOP +list $N
      RPOP +list $N
      LMPOP 1 +list LEFT COUNT $N ; LMPOP $N ( k# ) LEFT
      BLMPOP 0 1 +list RIGHT COUNT $N
      BLPOP ( k# ) +list 0 ; BRPOP ( k# ) copy 0
      BLPOP ( k# ) 0.01 ?> heap
      LMOVE +list out LEFT LEFT ; BLMOVE copy out LEFT LEFT 0
      RPOPLPUSH +list out ; BRPOPLPUSH copy out 0
      LMOVEM +list out LEFT LEFT COUNT $N BULK ; LMOVEM out out LEFT RIGHT COUNT $N OBO
      BLMOVEM +list out LEFT RIGHT 0 EXACTLY $N OBO
      DUMP :list ; RESTORE out 0 $R ; DUMP :list ; RESTORE-ASKING copy 0 $R
      RENAME +list out ; RENAMENX out copy ; MOVE copy 1
      TYPE :list ; TTL :list ; PTTL :list ; EXPIRETIME :list ; PEXPIRETIME :list ; PERSIST :list
      OBJECT ENCODING :list ; OBJECT IDLETIME :list ; OBJECT REFCOUNT :list
      OBJECT FREQ :list => LFU ; MEMORY USAGE :list SAMPLES 0 ; DEBUG OBJECT :list`,
  },
  hash: {
    fixtures: { hash: 'HSET :hash ( k# % )', timed: 'HSETEX :timed EX 9999 FIELDS $N ( k# % )' },
    inputs: `
      HSET out ( k# % ) ; HMSET out ( k# % ) ; HDEL out ( k# )
      HGETALL :hash ; HKEYS :hash ; HVALS :hash ; HMGET :hash ( k# )
      HGET :hash k1 ; HEXISTS :hash k1 ; HLEN :hash ; HSTRLEN :hash k1 ; HSETNX :hash k1 1
      HINCRBY :hash k1 1 ; HINCRBYFLOAT :hash k2 1.5
      HSCAN :hash 0 COUNT $N
      HRANDFIELD :hash $H WITHVALUES ; HRANDFIELD :hash -$N
      HGETDEL +hash FIELDS $N ( k# )
      HGETEX +hash EX 9999 FIELDS $N ( k# ) ; HGETEX copy PERSIST FIELDS $N ( k# )
      HGETEX +hash PXAT 1 FIELDS $N ( k# )
      HEXPIRE +hash 9999 FIELDS $N ( k# ) ; HPERSIST copy FIELDS $N ( k# )
      HEXPIREAT +hash 9999999999 FIELDS $N ( k# ) ; HPEXPIREAT copy 1 FIELDS $N ( k# )
      HPEXPIRE +hash 1 FIELDS $N ( k# ) ; DEBUG SLEEP 0.002 ; HDEL copy ( k# )
      HSETEX out FNX KEEPTTL FIELDS $N ( k# % ) ; HSETEX out PXAT 1 FIELDS $N ( k# % )
      HTTL :timed FIELDS $N ( k# ) ; HPTTL :timed FIELDS $N ( k# )
      HEXPIRETIME :timed FIELDS $N ( k# ) ; HPEXPIRETIME :timed FIELDS $N ( k# )
      DUMP +timed ; RESTORE out 0 $R
      HIMPORT PREPARE f ( k# ) ?> heap ; HIMPORT SET out f ( k# ) ?> fieldset
      HIMPORT DISCARD <a> ; HIMPORT DISCARDALL
      CONFIG SET notify-keyspace-events Sh ; HELLO 3 ; SUBSCRIBE c ; HSET out ( k# % )`,
  },
  set: {
    fixtures: { set: 'SADD :set ( k# )', timed: 'SADDEX :timed EX 9999 MEMBERS $N ( k# )' },
    inputs: `
      SADD out ( % ) ; SREM out ( % )
      SMEMBERS :set ; SMISMEMBER :set ( k# ) ; SISMEMBER :set k1 ; SCARD :set
      SSCAN :set 0 COUNT $N
      SRANDMEMBER :set $H ; SRANDMEMBER :set -$N
      SMOVE +set out k1 ; SPOP copy $H ; SPOP copy $N
      SUNION :set +set ; SUNIONCARD 2 :set copy ; SUNIONSTORE out :set copy
      SINTER :set +set ; SINTERCARD 2 :set copy ; SINTERSTORE out :set copy
      SADD copy k1 ; SDIFF :set copy ; SDIFFCARD 2 :set copy ; SDIFFSTORE out :set copy
      SADD copy a ; SUNION ( copy ) ; SUNIONCARD $N ( copy ) ; SUNIONSTORE out ( copy )
      SADD copy a ; SINTER ( copy ) ; SINTERCARD $N ( copy ) ; SINTERSTORE out ( copy )
      SADD copy a ; SDIFF ( copy ) ; SDIFFCARD $N ( copy ) ; SDIFFSTORE out copy ( k# )
      SEXPIRE +set 9999 MEMBERS $N ( k# ) ; SPERSIST copy MEMBERS $N ( k# )
      SEXPIREAT +set 9999999999 MEMBERS $N ( k# ) ; SPEXPIREAT copy 1 MEMBERS $N ( k# )
      SPEXPIRE +set 1 MEMBERS $N ( k# ) ; DEBUG SLEEP 0.002 ; SUNION copy ; DEL copy
      STTL :timed MEMBERS $N ( k# ) ; SPTTL :timed MEMBERS $N ( k# )
      SEXPIRETIME :timed MEMBERS $N ( k# ) ; SPEXPIRETIME :timed MEMBERS $N ( k# )
      SUNIONSTORE out :timed
      SADDEX copy EX 9999 MEMBERS 1 a ; SUNIONSTORE out ( copy )
      DUMP +timed ; RESTORE out 0 $R`,
  },
  zset: {
    fixtures: { zset: 'ZADD :zset ( #.5 k# )' },
    inputs: `
      ZADD out ( 0 k# ) ; ZLEXCOUNT out - + ; ZRANGEBYLEX out - + ; ZREMRANGEBYLEX out - +
      ZCARD :zset ; ZCOUNT :zset 0 $N ; ZRANK :zset k1 ; ZREVRANK :zset k1 ; ZINCRBY :zset 0 k1
      ZSCORE :zset k1 ; ZMSCORE :zset ( k# )
      ZRANGE :zset 0 -1 WITHSCORES ; ZREVRANGE :zset 0 -1 ; ZREVRANGEBYLEX :zset + -
      ZRANGEBYSCORE :zset 0 inf ; ZREVRANGEBYSCORE :zset inf 0
      ZSCAN :zset 0 COUNT $N
      ZRANDMEMBER :zset $H WITHSCORES ; ZRANDMEMBER :zset -$N
      ZRANGESTORE out :zset 0 -1 ; ZREM out ( k# )
      ZUNION 2 :zset :zset ; ZUNIONSTORE out 2 :zset :zset ; ZREMRANGEBYRANK out 1 -1
      ZINTER 2 :zset :zset ; ZINTERCARD 2 :zset :zset ; ZINTERSTORE out 2 :zset :zset
      ZDIFF 2 :zset none ; ZDIFFSTORE out 2 :zset none ; ZREMRANGEBYSCORE out 2 inf
      ZADD copy 1 a ; ZUNION $N ( copy ) ; ZUNIONSTORE out $N ( copy ) WEIGHTS ( % )
      ZADD copy 1 a ; ZINTER $N ( copy ) ; ZINTERCARD $N ( copy ) ; ZINTERSTORE out $N ( copy )
      ZADD copy 1 a ; ZDIFF $N ( copy ) ; ZDIFFSTORE out $N ( copy )
      BZPOPMIN ( k# ) +zset 0 ; BZPOPMAX ( k# ) copy 0 ; ZPOPMIN copy $N
      ZMPOP 1 +zset MIN COUNT $N ; ZMPOP $N ( k# ) MIN
      ZMOVE +zset out MIN COUNT $N ; BZMOVE out copy MAX 0 COUNT $N ; ZPOPMAX copy $N
      ZMOVEMEMBER +zset out MEMBERS $N ( k# )
      DUMP :zset ; RESTORE out 0 $R ; BZMPOP 0 1 out MAX COUNT $N`,
  },
  geo: {
    fixtures: { places: 'GEOADD :places ( 1.# 1.# k# )' },
    inputs: `
      GEOADD out ( 1 1 a )
      GEOPOS :places ( k# ) ; GEOHASH :places ( k# ) ; GEODIST :places k1 k2
      GEOSEARCH :places FROMLONLAT 1 1 BYBOX 900 900 km ASC WITHDIST WITHHASH
      GEOSEARCHSTORE out :places FROMMEMBER k1 BYRADIUS 900 km STOREDIST
      GEORADIUS :places 1 1 900 km STORE out ; GEORADIUS_RO :places 1 1 900 km COUNT 2
      GEORADIUSBYMEMBER :places k1 900 km ; GEORADIUSBYMEMBER_RO :places k1 900 km DESC COUNT 2
      GEOADD copy 1.5 1.5 a ; GEOSEARCH copy BYPOLYGON $N ( 1.# 1.% )`,
  },
  stream: {
    fixtures: {
      log: 'each XADD :log # f v ; XGROUP CREATE :log g 0 ; XREADGROUP GROUP g c STREAMS :log >',
    },
    inputs: `
      XADD out * ( k# % ) ; XRANGE out - + ; XINFO STREAM out
      XADD out MAXLEN 5 1-1 ( k# % )
      XADD out IDMPAUTO p * ( k# % )
      XADD out 1 f v ; XCFGSET out IDMP-MAXSIZE 10 ; XIDMPRECORD out p <a> 1-0
      XADD out 1 f v ; XREAD STREAMS ( out ) ( 0 )
      XGROUP CREATE out g 0 MKSTREAM ; XREADGROUP GROUP g c STREAMS ( out ) ( 0 )
      XRANGE :log - + ; XREVRANGE :log + - ; XREAD STREAMS :log 0 ; XLEN :log
      XINFO STREAM :log FULL COUNT 0 ; XINFO GROUPS :log ; XINFO CONSUMERS :log g
      XPENDING :log g ; XPENDING :log g - + $N
      XREADGROUP GROUP g c STREAMS :log 0
      XREADGROUP GROUP g d CLAIM 0 STREAMS +log >
      XCLAIM +log g d 0 ( # ) JUSTID ; XGROUP DELCONSUMER copy g d
      XAUTOCLAIM +log g d 0 0 COUNT $N ; XGROUP DESTROY copy g
      XNACK +log g FAIL IDS $N ( # )
      XACK +log g ( # ) ; XDEL copy ( # )
      XACKDEL +log g DELREF IDS $N ( # )
      XDELEX +log DELREF IDS $N ( # )
      XTRIM +log MAXLEN 1 DELREF
      XTRIM +log MAXLEN 1 ; XAUTOCLAIM copy g d 0 0 COUNT $N
      XGROUP CREATECONSUMER :log g e ; XGROUP SETID :log g $ ; XSETID :log $N-1
      DUMP :log ; RESTORE out 0 $R`,
  },
};
