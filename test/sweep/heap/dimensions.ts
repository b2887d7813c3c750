/**
 * One input for each kind of state that a client can create besides keys, in the notation of
 * `variants.ts`. The heap sweep also takes all inputs of the command sweep.
 */
import type { Family } from '../template.ts';

const library = "FUNCTION LOAD #!lua~name=l$U\\nredis.register_function('f$U',function()~end)";
const keeper = "#!lua~name=l\\nlocal~t={}~redis.register_function('f',function(k,a)~t[a[1]]=a~end)";
/** All primaries are one server, which would otherwise relay each hello to every link. */
const quiet = 'SENTINEL DEBUG publish-period 9999999 info-period 9999999';
const pair = 'TS.CREATE s$U CHUNK_SIZE 48 & TS.CREATE d$U CHUNK_SIZE 48';
const indexed = 'FT.CREATE i SCHEMA t TEXT ; HSET a t a & HSET b t b';
const denied = 'ACL SETUSER u on nopass +PING +GET +PUBLISH ; AUTH u p';
const everything =
  `ACL SETUSER u$U & AUTH v$U p & SCRIPT LOAD return~'$U' & ${library} & WATCH k$U &
  TS.CREATE s$U CHUNK_SIZE 48 LABELS a v$U & FT.DICTADD d t$U`.replace(/\s+/g, ' ');

export const dimensions: Readonly<Record<string, Family>> = {
  clients: {
    fixtures: {},
    inputs: `
      clients PING
      waiting BLPOP k 0
      clients CLIENT SETNAME n$U
      clients CLIENT SETINFO LIB-NAME n$U
      clients SUBSCRIBE c$U
      clients HIMPORT PREPARE n$U f
      clients REPLCONF ip-address a$U capa c$U
      clients MULTI & SET k$U v & RESET & GET k$U
      waiting BLMOVE k out$U LEFT LEFT 0
      XGROUP CREATE s g 0 MKSTREAM ; waiting XREADGROUP GROUP g c$U BLOCK 0 STREAMS s >`,
  },
  sessions: {
    fixtures: {},
    inputs: `
      PSUBSCRIBE p$U
      WATCH k$U
      CLIENT TRACKING ON BCAST ( PREFIX #$U: )
      CLIENT TRACKING ON ; GET k$U
      HIMPORT PREPARE n$U f
      REPLCONF capa c$U`,
  },
  logs: {
    fixtures: {},
    inputs: `
      AUTH u$U p
      generous ; AUTH u$U p
      generous ; ${denied} ; GET k$U
      generous ; PING v$U
      generous ; CLIENT SETNAME n$U
      CONFIG SET slowlog-log-slower-than 0 ; CLIENT SETNAME n$U
      c$U
      EVAL return~redis.error_reply(ARGV[1]) 0 E$U~a
      HOTKEYS START METRICS 2 CPU NET COUNT 64 ; SET k$U v`,
  },
  settings: {
    fixtures: {},
    inputs: `
      CONFIG SET save 9<~9~9>~9
      CONFIG SET latency-tracking-info-percentiles <1~>1
      CONFIG SET masterauth v$U masteruser v$U replica-announce-ip v$U
      CONFIG SET masterauth <\\n>v`,
  },
  access: {
    fixtures: {},
    inputs: `
      ACL SETUSER u$U
      ACL SETUSER u ( &c#$U )
      ACL SETUSER u ( >p#$U )
      ACL SETUSER u ( (&c#$U) )
      ACL SETUSER u (<&c#~>&d)
      ACL SETUSER u$U ( +SELECT|#$U )
      ACL SETROLE r$U +GET`,
  },
  scripts: {
    fixtures: {},
    inputs: `
      SCRIPT LOAD return~'$U'
      EVAL local~v$U=1 0
      EVAL return~ARGV[1]:find(ARGV[1]) 0 p$U
      SCRIPT LOAD local~k~<k=ARGV[1]..1~>
      EVAL local~k~<k=ARGV[1]..1~> 0
      ${library}
      FUNCTION LOAD #!lua~name=l$U\\nredis.register_function('f$U',function(k)~<k=k..1~>end)
      FUNCTION LOAD ${keeper} ; FCALL f 0 v$U`,
  },
  types: {
    fixtures: {},
    inputs: `
      XGROUP CREATE s g$U 0 MKSTREAM
      XGROUP CREATE s g 0 MKSTREAM ; XGROUP CREATECONSUMER s g c$U
      XADD s IDMP p$U i * f v
      JSON.SET j $ {"a":[1]} ; JSON.GET j $.a ; JSON.GET j $[?(<@.a==1||>@)]
      TS.QUERYINDEX a=b ; TS.CREATE s$U CHUNK_SIZE 48 LABELS a v$U
      ${pair} & TS.CREATERULE s$U d$U AGGREGATION sum 1`,
  },
  search: {
    fixtures: {},
    inputs: `
      FT.CREATE i$U PREFIX 1 p$U SCHEMA t TEXT
      FT.CREATE i ON JSON SCHEMA $.a AS a TAG & JSON.SET j $ {"a":"b"} & FLUSHALL
      FT.CREATE i SCHEMA t TEXT ; FT.ALIASADD a$U i
      FT.CREATE i SCHEMA t TEXT ; FT.ALTER i SCHEMA ADD ( f#$U TAG )
      FT.CREATE i SCHEMA t TEXT ; FT.SYNUPDATE i g$U SKIPINITIALSCAN t$U
      FT.CREATE i SCHEMA t TEXT g TAG SORTABLE ; HSET k$U t w$U g v$U
      FT.CREATE i SCHEMA n NUMERIC ; HSET k$U n v$U
      ${indexed} ; FT.AGGREGATE i * PARAMS 2 p v$U WITHCURSOR COUNT 1
      FT.CREATE i SCHEMA t TEXT WITHSUFFIXTRIE PHONETIC dm:en ; HSET k t w$U & FT.SEARCH i w$U
      FT.CREATE i ON JSON SCHEMA $.a AS a TEXT ; JSON.SET k$U $ {"a":"v$U"}
      FT.CREATE i$U PREFIX 1 k$U SCHEMA n NUMERIC t TEXT g TAG & HSET k$U t w g v n 1
      FT.DICTADD d$U t
      FT.DICTADD d t$U`,
  },
  together: {
    fixtures: {},
    inputs: `generous ; TS.QUERYINDEX a=b ; ${everything}`,
  },
  topologies: {
    mode: 'sentinel',
    fixtures: {},
    inputs: `
      SENTINEL SET group ( rename-command c#$U d )
      ${quiet} ; SENTINEL MONITOR g$U 127.0.0.1 $P 1`,
  },
};
