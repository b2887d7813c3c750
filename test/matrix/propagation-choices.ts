/**
 * How each write command reaches the replicas and the AOF. "Replicating a write" in CONTRIBUTING.md
 * explains the choice.
 */
export const choices = {
  /** Its name never reaches a replica. The handler propagates its effects as other commands. */
  rewritten: `
    bitconvert bitroarop blmove blmovem blmpop blpop brpop brpoplpush bucket.take bzmove bzmpop
    bzpopmax bzpopmin
    cluster|flushslot delex delifeq expire expireat geoadd getdel getex getset hexpire hexpireat
    hgetdel hgetex himport|set hincrbyfloat hpexpire incrbyfloat increx lmpop migrate pexpire psetex
    replication|replay setex sexpire sexpireat shardlink|data spexpire spop stock.take trimslots
    xautoclaim xreadgroup zmpop`,

  /**
   * It may reach a replica under its own name, although Redis 8.8 lacks it. A Redis replica then
   * diverges, and a replica of a release without the command stops replicating.
   */
  needsCurrentReplicas: `
    bless|clear bless|set ft._sync lmovem saddex spersist spexpireat zmove
    zmovemember`,

  /** It may reach a replica under its own name. Redis 8.8 or its module has the command. */
  asInRedis: `
    _ft._aliasaddifnx _ft._aliasdelifx _ft._alterifnx _ft._createifnx _ft._dropifx _ft._dropindexifx
    _ft._restoreifnx _ft.aliasupdate _ft.dictadd _ft.dictdel _ft.synupdate append ardel ardelrange
    arinsert armset arring arseek arset bf.add bf.insert bf.loadchunk bf.madd bf.reserve bitfield
    bitop cf.add cf.addnx cf.del cf.insert cf.insertnx cf.loadchunk cf.reserve cms.incrby
    cms.initbydim cms.initbyprob cms.merge copy decr decrby del flushall flushdb ft._aliasaddifnx
    ft._aliasdelifx ft._alterifnx ft._createifnx ft._dropifx ft._dropindexifx ft._restoreifnx ft.add
    ft.aliasadd ft.aliasdel ft.aliasupdate ft.alter ft.create ft.del ft.dictadd ft.dictdel ft.drop
    ft.dropindex ft.sugadd ft.sugdel ft.synadd ft.synupdate function|delete function|flush
    function|load function|restore georadius georadiusbymember geosearchstore hdel hincrby hmset
    hpersist hpexpireat hset hsetex hsetnx incr incrby json.arrappend json.arrinsert json.arrpop
    json.arrtrim json.clear json.del json.forget json.merge json.mset json.numincrby json.nummultby
    json.numpowby json.set json.strappend json.toggle linsert lmove lpop lpush lpushx lrem lset
    ltrim move mset msetex msetnx persist pexpireat pfadd pfdebug pfmerge rename renamenx restore
    restore-asking rpop rpoplpush rpush rpushx sadd sdiffstore set setbit setnx setrange sinterstore
    smove sort srem sunionstore swapdb tdigest.add tdigest.create tdigest.merge tdigest.reset
    topk.add topk.incrby topk.reserve ts.add ts.alter ts.create ts.createrule ts.decrby ts.del
    ts.deleterule ts.incrby ts.madd unlink vadd vrem vsetattr xack xackdel xadd xcfgset xclaim xdel
    xdelex xgroup|create xgroup|createconsumer xgroup|delconsumer xgroup|destroy xgroup|setid
    xidmprecord xnack xsetid xtrim zadd zdiffstore zincrby zinterstore zpopmax zpopmin zrangestore
    zrem zremrangebylex zremrangebyrank zremrangebyscore zunionstore`,
};
