/** The inputs for arrays, JSON, time series, the probabilistic types and vector sets. */
import type { Family } from '../template.ts';

export const moduleFamilies: Readonly<Record<string, Family>> = {
  array: {
    fixtures: { array: 'ARSET :array 1 ( % )' },
    inputs: `
      ARSET out 0 ( k# ) ; ARDEL out ( # )
      ARMSET out ( # v ) ; ARDELRANGE out ( # # )
      ARINSERT out ( k# ) ; ARLASTITEMS out $N ; ARNEXT out ; ARSEEK out 1
      ARRING out $N ( k# ) ; ARRING out $N0 v
      ARGET :array 1 ; ARMGET :array ( # ) ; ARGETRANGE :array 1 $N ; ARSCAN :array 0 $N
      ARLEN :array ; ARCOUNT :array ; ARINFO :array FULL ; AROP :array 0 $N SUM
      ARGREP :array 0 $N GLOB * WITHVALUES ; ARGREP :array 0 1 ( EXACT a ) ?> predicates
      DUMP +array ; RESTORE out 0 $R`,
  },
  json: {
    fixtures: {
      numbers: 'JSON.SET :numbers $ [<#,>0]',
      object: 'JSON.SET :object $ {<"k#":"v",>"k":"v"}',
      arrays: 'JSON.SET :arrays $ [<[true],>[]]',
    },
    inputs: `
      JSON.GET :numbers ; JSON.GET :numbers $[*] ; JSON.GET :object INDENT ~ $..*
      JSON.GET :object ( $.k# )
      JSON.GET :numbers $[<#,>0] ?> longer|expensive
      JSON.RESP :object ; JSON.OBJKEYS :object ; JSON.OBJLEN :object ; JSON.DEBUG MEMORY :object
      JSON.TYPE :numbers $[*]
      JSON.STRLEN :object $.*
      JSON.ARRLEN :arrays $[*] ; JSON.ARRINDEX :numbers $ 0
      JSON.SET out $ [] ; JSON.ARRAPPEND out $ ( # )
      JSON.ARRINSERT +numbers $ 1 ( # ) ; JSON.ARRPOP copy $ 0 ; JSON.ARRTRIM copy $ 1 2
      JSON.NUMINCRBY +numbers $[*] 1
      JSON.NUMMULTBY :numbers $[$H] 1 ; JSON.NUMPOWBY :numbers $[$H] 1
      JSON.SET +numbers $[*] 1
      JSON.STRAPPEND +object $.* "a"
      JSON.TOGGLE +arrays $[*][0] ?> JSONPath
      JSON.ARRPOP +arrays $[*]
      JSON.CLEAR +arrays $[*]
      JSON.DEL +numbers $[*]
      JSON.FORGET +object $.*
      JSON.MERGE +object $ {<"k#":1,>"k":null}
      JSON.MSET ( out $ # ) ; JSON.MGET ( out ) $
      DUMP :object ; RESTORE out 0 $R`,
  },
  series: {
    fixtures: { series: 'TS.CREATE :series LABELS a b ; TS.MADD ( :series # % )' },
    inputs: `
      TS.CREATE out ; TS.MADD ( out # % ) ; TS.DEL out 2 $N
      TS.CREATE out DUPLICATE_POLICY LAST ; TS.MADD ( out * 1 )
      TS.RANGE :series - + ; TS.REVRANGE :series - + AGGREGATION avg 1
      TS.RANGE :series - + FILTER_BY_TS ( # ) ?> TSDB
      :series ; TS.MRANGE - + FILTER a=b GROUPBY a REDUCE sum ; TS.MREVRANGE - + FILTER a=b
      :series ; TS.MGET SELECTED_LABELS ( k# ) FILTER a=b ?> TSDB
      :series ; TS.QUERYINDEX a=b ( k#= ) ?> TSDB ; TS.QUERYINDEX a=(<#,>b) ?> TSDB|longer
      TS.GET :series ; TS.INFO :series DEBUG
      TS.CREATE out ; TS.CREATERULE :series out AGGREGATION sum 1 ; TS.DELETERULE :series out
      TS.CREATE out LABELS ( k# % ) ?> TSDB ; TS.QUERYINDEX a=b
      TS.ALTER +series LABELS ( k# % ) ?> TSDB ; TS.INFO copy
      TS.ADD out * 1 LABELS ( k# % ) ?> TSDB
      TS.INCRBY out 1 LABELS ( k# % ) ?> TSDB ; TS.DECRBY out 1 ( k# )
      DUMP :series ; RESTORE out 0 $R`,
  },
  probabilistic: {
    fixtures: {
      bloom: 'BF.RESERVE :bloom 0.01 $N ; BF.MADD :bloom ( k# )',
      cuckoo: 'CF.RESERVE :cuckoo $N0 ; CF.INSERT :cuckoo ITEMS ( k# )',
      digest: 'TDIGEST.CREATE :digest ; TDIGEST.ADD :digest ( % )',
    },
    inputs: `
      BF.INSERT out CAPACITY $N ITEMS ( k# ) ; BF.MEXISTS :bloom ( k# )
      BF.ADD :bloom <a> ; BF.EXISTS :bloom <a> ; BF.CARD :bloom ; BF.INFO :bloom ; BF.DEBUG :bloom
      BF.SCANDUMP :bloom 1 ; BF.SCANDUMP :bloom 0 ; BF.LOADCHUNK out 1 $R
      CF.INSERTNX out CAPACITY $N0 ITEMS ( k# ) ; CF.MEXISTS :cuckoo ( k# )
      CF.ADD :cuckoo <a> ; CF.ADDNX :cuckoo <a> ; CF.COUNT :cuckoo <a> ; CF.DEL :cuckoo <a>
      CF.EXISTS :cuckoo <a> ; CF.INFO :cuckoo ; CF.DEBUG :cuckoo ; CF.COMPACT :cuckoo
      CF.SCANDUMP :cuckoo 1 ; CF.SCANDUMP :cuckoo 0 ; CF.LOADCHUNK out 1 $R
      CMS.INITBYDIM out $N 2 ; CMS.INCRBY out ( k# 1 ) ; CMS.QUERY out ( k# ) ; CMS.INFO out
      CMS.INITBYPROB out 0.5 0.5 ; COPY out copy ; CMS.MERGE out $N ( copy ) WEIGHTS ( % )
      TOPK.RESERVE out 10 ; TOPK.ADD out ( k# ) ; TOPK.INCRBY out ( k# 1 )
      TOPK.RESERVE out 10 ; TOPK.QUERY out ( k# ) ; TOPK.COUNT out ( k# )
      TOPK.RESERVE out $N ; TOPK.ADD out a ; TOPK.LIST out WITHCOUNT ; TOPK.INFO out
      TDIGEST.QUANTILE :digest ( 0.# ) ; TDIGEST.CDF :digest ( % )
      TDIGEST.RANK :digest ( % ) ; TDIGEST.REVRANK :digest ( % )
      TDIGEST.BYRANK :digest ( % ) ; TDIGEST.BYREVRANK :digest ( % )
      TDIGEST.MIN :digest ; TDIGEST.MAX :digest ; TDIGEST.TRIMMED_MEAN :digest 0.1 0.9
      TDIGEST.INFO +digest ; TDIGEST.RESET copy
      TDIGEST.CREATE copy ; TDIGEST.ADD copy 1 ; TDIGEST.MERGE out $N ( copy )`,
  },
  vectors: {
    fixtures: { vectors: 'each VADD :vectors VALUES 3 # % $H k# NOQUANT M 4 EF 4' },
    inputs: `
      VADD out VALUES $N ( % ) a ?> ERR
      VCARD :vectors ; VDIM :vectors ; VINFO :vectors ; VISMEMBER :vectors k1 ; VEMB :vectors k1
      VSETATTR :vectors k1 {"a":[<#,>0]} ; VGETATTR :vectors k1 ; VLINKS :vectors k1
      VRANGE :vectors - + ; VRANDMEMBER :vectors $H ; VRANDMEMBER :vectors -$N
      VSIM :vectors ELE k1 COUNT $N TRUTH WITHSCORES
      VSIM :vectors ELE k1 FILTER .a~in~[<#,>0] ?> ERR
      DUMP :vectors ; RESTORE out 0 $R ; VREM out k1`,
  },
};
