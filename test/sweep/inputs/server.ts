/** The inputs for connections, Pub/Sub, transactions, scripts and administration. */
import type { Family } from '../template.ts';

export const serverFamilies: Readonly<Record<string, Family>> = {
  connection: {
    fixtures: {},
    inputs: `
      PING <a> ; ECHO <a> ; AUTH ( k# ) => syntax ; HELLO 2 ( SETNAME a )
      CLIENT CAPA ( k# ) ; CLIENT LIST ID ( 99999# ) ; CLIENT KILL ID ( 99999# )
      CLIENT PAUSE ( k# ) => ERR ; CLIENT UNBLOCK ( k# ) => ERR
      CLIENT TRACKING ON BCAST ( PREFIX k#: ) ?> heap ; CLIENT TRACKINGINFO
      HELLO 3 ; CLIENT TRACKING ON ; MGET ( k# ) ; each GET user:#:profile:% & RESET
      SUBSCRIBE ( k# ) ?> heap ; UNSUBSCRIBE ( k# )
      PSUBSCRIBE ( k# ) ?> heap ; PUNSUBSCRIBE ( k# )
      SSUBSCRIBE ( k# ) ?> heap ; SUNSUBSCRIBE ( k# )
      PUBLISH c <a> ; SPUBLISH c <a> ; PUBSUB NUMSUB ( k# ) ; PUBSUB SHARDNUMSUB ( k# )
      PUBSUB CHANNELS <a> ; PUBSUB SHARDCHANNELS <a> ; PUBSUB NUMPAT
      WATCH ( k# ) ?> heap ; UNWATCH
      MULTI & RPUSH out ( k# ) & DISCARD ; MULTI & RPUSH out ( k# ) & EXEC
      MULTI & each INCR out & EXEC`,
  },
  scripting: {
    fixtures: {
      list: 'RPUSH :list ( k# )',
      library:
        "FUNCTION LOAD REPLACE #!lua~name=l\nredis.register_function{function_name='f'," +
        "callback=function(k,a)~return~a~end,flags={'no-writes'}}",
    },
    inputs: `
      EVAL return~ARGV 0 ( k# ) ; EVAL_RO return~KEYS $N ( k# )
      EVAL return~redis.call('LRANGE',KEYS[1],0,-1) 1 :list
      EVAL for~i=1,$N~do~redis.call('INCR','out')~end 0
      SCRIPT LOAD return~1 ; EVALSHA $R 0 ( k# ) ; SCRIPT LOAD return~1 ; EVALSHA_RO $R 0 ( k# )
      SCRIPT LOAD return~{<1,>} ?> ERR
      SCRIPT EXISTS ( k# ) ; SCRIPT FLUSH ( k# ) => ERR
      :library ; FCALL f 0 ( k# ) ; FCALL_RO f $N ( k# )
      :library ; FUNCTION DUMP ; FUNCTION RESTORE $R REPLACE ; FUNCTION DELETE <a> => ERR
      FUNCTION LIST ( k# ) => ERR ; FUNCTION FLUSH ( k# ) => ERR`,
  },
  administration: {
    fixtures: {},
    inputs: `
      ACL SETUSER u ( &k# ) ?> heap ; ACL GETUSER u ; ACL LIST ; ACL DELUSER u ( k# )
      ACL SETROLE r ( &k# ) ?> heap ; ACL DELROLE r ( k# )
      ACL DRYRUN default MGET ( k# )
      ACL CAT ( k# ) => ERR ; ACL GENPASS ( k# ) => ERR ; ACL LOG ( k# ) => ERR
      COMMAND GETKEYS MGET ( k# ) ; COMMAND GETKEYSANDFLAGS MGET ( k# ) ; COMMAND LIST ( k# ) => ERR
      COMMAND INFO ( k# ) ; COMMAND DOCS ( k# )
      CONFIG GET ( k# ) ; CONFIG SET ( k# % ) => ERR
      INFO everything ; INFO ( k# ) ; LOLWUT ( k# ) ?> ERR
      LATENCY HISTOGRAM set ( k# ) ; LATENCY RESET ( k# )
      SLOWLOG GET $N ; COMMANDLOG GET $N large-request
      HOTKEYS START METRICS 1 CPU ; MGET ( k# ) ; HOTKEYS STOP ; HOTKEYS GET
      JOURNAL ( k# ) => ERR ; REPLICATION JOURNAL ( k# ) => ERR ; REPLICATION LEDGER ( k# ) => ERR
      MODULE LOAD ( k# ) => ERR ; MODULE LOADEX ( k# ) => ERR
      BGSAVE ( k# ) => ERR ; FAILOVER ( k# ) => ERR ; REPLCONF ( capa k# )
      DEBUG DIGEST-VALUE ( k# )`,
  },
};
