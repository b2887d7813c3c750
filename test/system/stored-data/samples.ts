/** A small value of every type and encoding, and the commands that read all of it back. */

export interface Sample {
  /** A release that lacks this command does not get the sample. */
  readonly needs: string;
  readonly writes: readonly string[];
  readonly reads: readonly string[];
}

/** In the year 2096. */
const farMs = 4_000_000_000_000;
/** Too long for a compact encoding. */
const long = 'long'.repeat(17);

/** `@` stands for the prefix of a name, and a space separates two words. */
export const samples: readonly Sample[] = [
  {
    needs: 'set',
    writes: [
      'SET @binary \0\xff\r\n',
      'SET @integer -9223372036854775808',
      `SET @compressed ${'abc'.repeat(30)} PXAT ${farMs}`,
      'SELECT 3',
      'SET @elsewhere three',
      'SELECT 0',
    ],
    reads: [
      'MGET @binary @integer @compressed',
      'PEXPIRETIME @compressed',
      'SELECT 3',
      'GET @elsewhere',
      'SELECT 0',
    ],
  },
  { needs: 'pfadd', writes: ['PFADD @hll a b c'], reads: ['PFCOUNT @hll'] },
  { needs: 'rpush', writes: [`RPUSH @list 1  ${long}`], reads: ['LRANGE @list 0 -1'] },
  {
    needs: 'sadd',
    writes: ['SADD @intset 1 -70000 5000000000', 'SADD @set a 7', `SADD @set:large a ${long}`],
    reads: ['SORT @intset', 'SORT @set ALPHA', 'SORT @set:large ALPHA'],
  },
  {
    needs: 'zadd',
    writes: ['ZADD @zset -inf a 0.5 b 7 c', `ZADD @zset:large 1.25 ${long} 2 b`],
    reads: ['ZRANGE @zset 0 -1 WITHSCORES', 'ZRANGE @zset:large 0 -1 WITHSCORES'],
  },
  {
    needs: 'hset',
    writes: ['HSET @hash f v n 1', `HSET @hash:large f ${long} n 1`],
    reads: ['HGETALL @hash', 'HMGET @hash:large f n', 'HLEN @hash:large'],
  },
  {
    needs: 'hpexpireat',
    writes: [
      'HSET @ttl f v n 1',
      `HSET @ttl:large f ${long} n 1`,
      `HPEXPIREAT @ttl ${farMs} FIELDS 1 f`,
      `HPEXPIREAT @ttl:large ${farMs} FIELDS 1 n`,
    ],
    reads: ['@ttl', '@ttl:large'].flatMap((key) => [
      `HMGET ${key} f n`,
      `HPEXPIRETIME ${key} FIELDS 2 f n`,
    ]),
  },
  {
    needs: 'xadd',
    writes: [
      'XADD @stream 1-1 f v',
      'XADD @stream 1-2 f w g x',
      'XADD @stream 2-0 f y',
      'XDEL @stream 2-0',
      'XGROUP CREATE @stream readers 0',
      'XREADGROUP GROUP readers ann COUNT 1 STREAMS @stream >',
    ],
    reads: ['XRANGE @stream - +', 'XPENDING @stream readers', 'XINFO GROUPS @stream'],
  },
  {
    needs: 'function',
    writes: ["FUNCTION LOAD #!lua\tname=@\nredis.register_function('@',function()return(7)end)"],
    reads: ['FCALL @ 0'],
  },
  {
    needs: 'arset',
    writes: ['ARSET @array 5 text 12 1.5', 'ARSET @array 1000000000000 far'],
    reads: ['ARMGET @array 4 5 6 7 1000000000000', 'ARCOUNT @array'],
  },
  {
    needs: 'vadd',
    writes: [
      'VADD @vectors VALUES 2 1 0 one SETATTR {"n":1}',
      'VADD @vectors VALUES 2 0 1 two',
      'VADD @vectors:exact VALUES 2 0.5 0 one NOQUANT',
    ],
    reads: ['VSIM @vectors VALUES 2 0 1', 'VGETATTR @vectors one', 'VEMB @vectors:exact one'],
  },
  {
    needs: 'json.set',
    writes: ['JSON.SET @json $ {"list":[1,2.5,"text",null],"id":18446744073709551615}'],
    reads: ['JSON.GET @json'],
  },
  {
    needs: 'ts.create',
    writes: [
      'TS.CREATE @series LABELS name @',
      'TS.CREATE @sums ENCODING UNCOMPRESSED',
      'TS.CREATERULE @series @sums AGGREGATION sum 10',
      'TS.MADD @series 1 1.5 @series 5 2 @series 12 -3',
    ],
    reads: ['TS.RANGE @series - +', 'TS.RANGE @sums - + LATEST', 'TS.QUERYINDEX name=@'],
  },
  {
    needs: 'bf.insert',
    writes: [
      'BF.INSERT @bloom CAPACITY 2 ITEMS a b c',
      'CF.INSERT @cuckoo CAPACITY 8 ITEMS a b a',
      'CMS.INITBYDIM @sketch 5 2',
      'CMS.INCRBY @sketch a 1 b 9',
      'TOPK.RESERVE @top 2 4 2 0.9',
      'TOPK.ADD @top a a b',
      'TDIGEST.CREATE @digest COMPRESSION 10',
      'TDIGEST.ADD @digest 1.5 2 9',
    ],
    reads: [
      'BF.MEXISTS @bloom a b c d',
      'CF.COUNT @cuckoo a',
      'CMS.QUERY @sketch a b',
      'TOPK.LIST @top WITHCOUNT',
      'TDIGEST.BYRANK @digest 0 1 2',
    ],
  },
  {
    needs: 'ft.create',
    writes: [
      'FT.CREATE @index PREFIX 1 @doc SCHEMA title TEXT n NUMERIC SORTABLE v VECTOR HNSW 6 ' +
        'TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2',
      'HSET @doc1 title harbor n 2 v AAAA',
      'HSET @doc2 title harbors n 1 v BBBB',
      'FT.ALIASADD @alias @index',
    ],
    reads: ['FT.SEARCH @alias harbor SORTBY n NOCONTENT'],
  },
  {
    needs: 'ft.sugadd',
    writes: ['FT.SUGADD @suggestions harbor 2 PAYLOAD port'],
    reads: ['FT.SUGGET @suggestions har WITHPAYLOADS'],
  },
];
