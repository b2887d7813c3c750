/**
 * The templates of the commands that the differential test has none for, and the commands that the
 * matrix leaves out. A placeholder with the name of a kind in `data.ts` is a key of that kind.
 */
import type { Row } from '../compat/differential/families/family.ts';
import { schema, slot, tag } from './data.ts';

/** Commands that no case sends, with the reason. A container stands for its subcommands. */
export const exemptions: Readonly<Record<string, string>> = {
  'It changes the topology, which is the other dimension':
    'failover replicaof slaveof client|pause client|unpause replication|fence raft|add ' +
    'raft|recover raft|remove raft|transfer shard|create shard|keep shard|pause shard|recover ' +
    'shard|remove shard|resume cluster|addslots cluster|addslotsrange cluster|bumpepoch ' +
    'cluster|cancelslotmigrations cluster|delslots cluster|delslotsrange cluster|failover ' +
    'cluster|flushslots cluster|forget cluster|meet cluster|migrateslots cluster|replicate ' +
    'cluster|reset cluster|set-config-epoch cluster|setslot',
  'Only servers send it, and they do so in the states':
    'psync sync replconf shardlink shardscope cluster|syncslots ft._sync',
  'It carries an index definition that only Redis serializes': 'ft._restoreifnx _ft._restoreifnx',
  'It replaces the key with which members authenticate': 'raft|rekey',
  'It only chooses the member that runs later reads': 'raft|stalereads',
  'It computes for seconds and uses no state': 'pfselftest',
};

const probabilistic: readonly Row[] = [
  '(BF.ADD|BF.EXISTS) <bloom> <member>',
  '(BF.MADD|BF.MEXISTS) <bloom> <members>',
  '(BF.CARD|BF.DEBUG|BF.INFO) <bloom>',
  'BF.INSERT <bloom> [NOCREATE] ITEMS <members>',
  'BF.RESERVE <bloom> 0.01 20 [NONSCALING]',
  '(BF.SCANDUMP <bloom>|CF.SCANDUMP <cuckoo>) (0|1)',
  '(BF.LOADCHUNK <bloom>|CF.LOADCHUNK <cuckoo>) 5 abcd',
  '(CF.ADD|CF.ADDNX|CF.COUNT|CF.DEL|CF.EXISTS) <cuckoo> <member>',
  '(CF.COMPACT|CF.DEBUG|CF.INFO) <cuckoo>',
  '(CF.INSERT|CF.INSERTNX) <cuckoo> CAPACITY 16 ITEMS <members>',
  'CF.MEXISTS <cuckoo> <members>',
  'CF.RESERVE <cuckoo> 16',
  'CMS.INCRBY <sketch> {<member> <count>}',
  '(CMS.INFO <sketch>|CMS.QUERY <sketch> <members>)',
  '(CMS.INITBYDIM <sketch> 8 2|CMS.INITBYPROB <sketch> 0.1 0.1)',
  'CMS.MERGE <sketch> 2 <sketch> <sketch> [WEIGHTS 1 3]',
  '(TOPK.ADD|TOPK.COUNT|TOPK.QUERY) <topk> <members>',
  'TOPK.INCRBY <topk> {<member> (1|5|20)}',
  '(TOPK.INFO <topk>|TOPK.LIST <topk> [WITHCOUNT]|TOPK.RESERVE <topk> 3)',
  '(TDIGEST.ADD|TDIGEST.CDF|TDIGEST.RANK|TDIGEST.REVRANK) <digest> {<small>}',
  '(TDIGEST.BYRANK|TDIGEST.BYREVRANK) <digest> <count>',
  '(TDIGEST.CREATE|TDIGEST.MAX|TDIGEST.MIN|TDIGEST.RESET) <digest>',
  ['TDIGEST.INFO <digest>', 'shape'],
  'TDIGEST.MERGE <digest> 2 <digest> <digest> [OVERRIDE]',
  '(TDIGEST.QUANTILE|TDIGEST.TRIMMED_MEAN) <digest> 0.2 0.9',
];

const path = '($|$.n|$..n|$.l|$.o|.s|$.new)';
const json: readonly Row[] = [
  '(JSON.ARRAPPEND|JSON.ARRINDEX|JSON.ARRPOP) <json> $.l <small>',
  '(JSON.ARRINSERT|JSON.ARRTRIM) <json> $.l 1 <small>',
  `(JSON.ARRLEN|JSON.CLEAR|JSON.DEL|JSON.FORGET|JSON.GET|JSON.OBJKEYS) <json> ${path}`,
  `(JSON.OBJLEN|JSON.RESP|JSON.STRLEN|JSON.TYPE) <json> ${path}`,
  ['JSON.DEBUG MEMORY <json>', 'shape'],
  `(JSON.SET|JSON.MERGE) <json> ${path} <attribute>`,
  `JSON.MSET {<json> ${path} <small>}`,
  `JSON.MGET {<json>} ${path}`,
  '(JSON.NUMINCRBY|JSON.NUMMULTBY|JSON.NUMPOWBY) <json> $..n (2|0.3)',
  '(JSON.STRAPPEND <json> $.s "y"|JSON.TOGGLE <json> $.b)',
];

const timeSeries: readonly Row[] = [
  'TS.ADD <series> (*|<count>|40) <small>',
  'TS.MADD {<series> (*|<count>|40) <small>}',
  '(TS.INCRBY|TS.DECRBY) <series> <small> [TIMESTAMP 40]',
  '(TS.ALTER|TS.CREATE) <series> [RETENTION 5] [LABELS kind other]',
  'TS.CREATERULE <series> <new-series> AGGREGATION avg 5',
  'TS.DELETERULE <rule>',
  'TS.DEL <series> <count> 14',
  'TS.GET <series> [LATEST]',
  ['TS.INFO <series>', 'shape'],
  '(TS.RANGE|TS.REVRANGE) <series> - + [AGGREGATION max 3]',
  '(TS.MGET FILTER|TS.QUERYINDEX|(TS.MRANGE|TS.MREVRANGE) - + FILTER) kind=series',
];

const search: readonly Row[] = [
  `(FT.CREATE|FT._CREATEIFNX|_FT._CREATEIFNX) <name> PREFIX 1 <document> ${schema}`,
  '(FT.ALTER|FT._ALTERIFNX|_FT._ALTERIFNX) <index> SCHEMA ADD 7 TAG',
  '(FT.DROPINDEX <index> DD|FT.DROP <index>)',
  '(FT._DROPINDEXIFX|_FT._DROPINDEXIFX|FT._DROPIFX|_FT._DROPIFX) <index> _FORCEKEEPDOCS',
  '(FT.ALIASADD|FT.ALIASUPDATE|FT._ALIASADDIFNX|_FT._ALIASADDIFNX|_FT.ALIASUPDATE) <name> <index>',
  '(FT.ALIASDEL|FT._ALIASDELIFX|_FT._ALIASDELIFX) <alias>',
  '(FT.SYNUPDATE|_FT.SYNUPDATE|FT.SYNADD) <index> nuts walnut pecan',
  '(FT.DICTADD|FT.DICTDEL|_FT.DICTADD|_FT.DICTDEL) <dictionary> walnut pecan',
  'FT.DICTDUMP <dictionary>',
  '(FT.ALIASLIST|FT.SYNDUMP) hashes',
  ['(FT.INFO hashes|FT.PROFILE hashes SEARCH QUERY *)', 'shape'],
  ['(FT._LIST|FT.TAGVALS <index> g)', 'unordered'],
  '(FT.CONFIG GET TIMEOUT|FT.CURSOR (READ|DEL) hashes 1)',
  'FT.SEARCH (hashes * LIMIT 0 0|documents * LIMIT 0 0|<index> walnut RETURN 1 n)',
  'FT.AGGREGATE hashes * GROUPBY 0 REDUCE COUNT 0',
  ['FT.HYBRID <vector-index> SEARCH walnut VSIM @v $v PARAMS 2 v AAAABBBB', 'shape'],
  '(FT.EXPLAIN|FT.EXPLAINCLI|FT.SPELLCHECK) hashes walnus',
  'FT.ADD <indexed> 1 REPLACE [PARTIAL] FIELDS t pecan',
  'FT.DEL <indexed>',
  ['FT.GET <indexed>', 'pairs'],
  'FT.MGET <indexed>',
  'FT.SUGADD <suggestions> <member> 2 [INCR]',
  '(FT.SUGDEL <suggestions> <member>|FT.SUGGET <suggestions> m|FT.SUGLEN <suggestions>)',
];

const core: readonly Row[] = [
  'XADD <stream> [MAXLEN ~ <count>] * a 1',
  '(SUBSCRIBE|UNSUBSCRIBE|PSUBSCRIBE|PUNSUBSCRIBE|SSUBSCRIBE|SUNSUBSCRIBE) <name>',
  '(MULTI|MONITOR|QUIT|RESET|BGSAVE|BGREWRITEAOF|BGBACKUP|JOURNAL|CLIENT CAPA redirect)',
  'SCRIPT DEBUG NO',
  'HOTKEYS (GET|HELP|RESET|STOP|START METRICS 1 CPU)',
  'REPLICATION (HELP|JOURNAL|LEDGER|PREVIEW none|REPLAY none)',
  'RAFT (CANSTOP|COMPARE|ELECTIONS|HELP|MEMBERS|STATUS)',
  'SHARD (HELP|LIST|STATUS)',
  'SENTINEL (HELP|MASTERS|MYID|(MASTER|REPLICAS|SLAVES|SENTINELS|CKQUORUM) mymaster)',
  'SENTINEL (PRIMARIES|(PRIMARY|GET-MASTER-ADDR-BY-NAME|GET-PRIMARY-ADDR-BY-NAME) mymaster)',
  `CLUSTER (GETSLOTMIGRATIONS|JOURNAL|MIGRATION STATUS ALL|SLOT-STATS SLOTSRANGE ${slot} ${slot})`,
];

/** The commands of `modules.ts`. */
const modules: readonly Row[] = [
  'STOCK.TAKE <hash> <member> (1|1|2|1000)',
  'STOCK.TOTAL <hash>',
  'BUCKET.TAKE <hash> (0|10) (0.5|5) 1000',
];

export const moreTemplates: readonly Row[] = [
  ...[...probabilistic, ...json, ...timeSeries],
  ...[...search, ...core, ...modules],
];

/** These replace the differential test's templates, whose arguments would miss the data. */
export const replacingTemplates: readonly Row[] = [
  ['KEYS *', 'unordered'],
  ['(SCAN 0|BLESS SCAN 0 NO-EVICT|CLUSTERSCAN <slot-cursor>) COUNT 100000', 'scan'],
  [`CLUSTER (COUNTKEYSINSLOT ${slot}|GETKEYSINSLOT ${slot} 100000)`, 'unordered'],
  `(FLUSHALL|FLUSHDB|CLUSTER FLUSHSLOT ${slot}) [ASYNC]`,
  `TRIMSLOTS RANGES 1 ${slot} ${slot}`,
  'SWAPDB 0 1',
  'SPUBLISH <name> <value>',
  '(FCALL (push|length)|FCALL_RO length) 1 <list>',
];

export const slotCursor = `0-${tag}-0`;

/** What a standalone server is asked instead of a command that only a cluster has. */
export const equivalents: Readonly<Record<string, readonly string[]>> = {
  'cluster|countkeysinslot': ['DBSIZE'],
  'cluster|getkeysinslot': ['KEYS', '*'],
  'cluster|flushslot': [
    'EVAL',
    'for _, key in ipairs(redis.call("KEYS", "*")) do redis.call("DEL", key) end return {ok="OK"}',
    '0',
  ],
  // It must not delete any key that a client can see.
  trimslots: ['UNWATCH'],
  clusterscan: ['SCAN', '0', 'COUNT', '100000'],
};
