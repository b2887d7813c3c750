/** The inputs for search. */
import type { Family } from '../template.ts';

export const searchFamilies: Readonly<Record<string, Family>> = {
  definitions: {
    fixtures: {
      index: 'FT.CREATE :index PREFIX 1 out SCHEMA t TEXT g TAG ; CONFIG SET search-timeout 0',
    },
    inputs: `
      FT.CREATE a SCHEMA ( k# TAG ) ?> heap|LIMIT
      FT.CREATE b PREFIX $N ( k# ) SCHEMA t TEXT ?> heap|LIMIT ; FT._DROPINDEXIFX b
      FT.CREATE c STOPWORDS $N ( k# ) SCHEMA t TEXT ?> heap|LIMIT ; FT._DROPINDEXIFX c
      FT.CREATE d SCHEMA t TEXT ; FT.ALTER d SCHEMA ADD ( k# TAG ) ?> heap|LIMIT ; FT.DROP d
      FT.CREATE s SCHEMA t TEXT ; FT.SYNUPDATE s g ( k# ) ?> heap ; FT.SYNDUMP s ; FT.DROP s
      FT.SYNADD :index ( k# ) => supported
      FT.DICTADD d ( k# ) ?> memory ; FT.DICTDUMP d ; FT.DICTDEL d ( k# )
      FT.ALIASADD e :index ; FT.ALIASUPDATE e :index ; FT.ALIASLIST :index ; FT.ALIASDEL e
      FT._LIST ; FT.CONFIG GET <a>
      FT.ADD :index out 1 FIELDS ( k# % ) ; FT.GET :index out ; FT.DEL :index out
      :index ; HSET out t <k#~> ; FT.SEARCH :index k1 HIGHLIGHT TIMEOUT 0 ?> SEARCH_
      :index ; HSET out g <k#,> ; FT.TAGVALS :index g
      HSET out t a ( k# % ) ; FT.SEARCH :index a TIMEOUT 0 ?> SEARCH_
      FT.SEARCH :index <k#|>a ?> longer|SEARCH_ ; FT.SPELLCHECK :index <k#~> ?> longer|SEARCH_
      FT.EXPLAIN :index <k#~> ?> longer|SEARCH_ ; FT.EXPLAINCLI :index <k#~> ?> longer|SEARCH_
      FT.SEARCH :index * INKEYS $N ( k# ) ; FT.SEARCH :index * RETURN $N ( k# ) ?> SEARCH_
      FT.SEARCH :index * PARAMS $N ( k# ) ; FT.AGGREGATE :index * LOAD $N ( k# ) ?> SEARCH_
      each FT.SUGADD out k# 1 ; FT.SUGGET out k MAX $N ; FT.SUGLEN out ; FT.SUGDEL out k1`,
  },
  queries: {
    fixtures: {
      index:
        'FT.CREATE :index SCHEMA t TEXT n NUMERIC SORTABLE v VECTOR FLAT 6 ' +
        'TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2 ; ' +
        'each HSET k# t word n % v AAAA ; ' +
        'CONFIG SET search-timeout 0',
    },
    inputs: `
      FT.INFO :index ; FT.MGET :index ( k# )
      FT.SEARCH :index word ; FT.PROFILE :index SEARCH QUERY @n:[0~inf]
      FT.SEARCH :index word NOCONTENT LIMIT 0 $N
      FT.SEARCH :index word LIMIT 0 $N PARTIAL ?> LIMIT_OVER
      FT.SEARCH :index * SORTBY n RETURN 1 n LIMIT 0 $N
      FT.SEARCH :index *=>[KNN~$N~@v~$v] PARAMS 2 v AAAA DIALECT 2 ?> LIMIT_OVER
      FT.AGGREGATE :index * LOAD * ?> LIMIT_OVER
      FT.AGGREGATE :index * GROUPBY 1 @n REDUCE COUNT 0 ?> LIMIT_OVER
      FT.AGGREGATE :index * GROUPBY 0 REDUCE TOLIST 1 @n ?> LIMIT_OVER
      FT.AGGREGATE :index * SORTBY 1 @n MAX $N WITHCURSOR ?> LIMIT_OVER ; FT.CURSOR GC :index 0
      FT.HYBRID :index SEARCH * VSIM @v $v COMBINE RRF 2 WINDOW $N PARAMS 2 v AAAA ?> LIMIT
      FT.DROPINDEX :index DD`,
  },
};
