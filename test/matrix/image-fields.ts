/**
 * The fields of the structures that a restart image restores, for image.test.ts. Fields that hold a
 * function or another structure need no entry.
 */

/** Their instances hold nothing from one command to the next, or belong to the server. */
export const foreignClasses: readonly string[] = `
  Accumulator CellReader ChunkEncoder DistanceHeap Distances Element EntryBuffer GraphEditor
  GraphSearch HashCursor Id IdCursor JsonBuilder JsonParser KeyDocument Links MemberNames Nearest
  NodeImage PartCursor QuicklistCursor Samples SetCursor Slice SliceFinder StreamCursor TableWalk
  TextBuffer TreeCursor TreeMerger TreePath Visited ZsetBuilder ZsetCursor ZsetEnds ZsetIndexer
  AuxiliaryStates ActiveExpiry Defragmenter Engine Eviction FieldExpiry HugePages KeyObservers
  KeyspaceSettings LabelIndex OwnKeys Prng ReadyMemory Renewals`
  .trim()
  .split(/\s+/);

/**
 * Before the bar are the fields that must be equal after a restart. After it are the transient
 * ones: scratch space, statistics, caches, and what the server sets.
 */
export const fields: Readonly<Record<string, string>> = {
  // The memory is compared through the contents of the keys.
  Arena:
    'chunksMax fineChunksMax fineChunks offered keptBytes hasSnapshot barrier | memory kernels ' +
    'droppedBytes spareBytes bytes words doubles views loaded source sourceView recentSources ' +
    'recentViews newestSource',
  Headroom: 'chunks isLowOnChunks',
  Allocator:
    'slabOf slabFirst slabClass slabFree slabFresh slabUsed slabList slabNext slabPrevious ' +
    'slabCount spareSlab open usedBytes | evacuatedBytes',
  PagedChunks: 'runs kinds lastChunks residentRunsMax isFineFull activePages | spares',
  PageRuns:
    'freePages pages touchedRunMax length isFree next previous bins | touchedPages isTouched leastFree',
  OwnChunks: 'bytes sizes',

  Keyspace:
    'databases knowsSlots hiddenSlots readers | listener sightings onRead isSlotHeld nowMs clock ' +
    'expiryLeadMs clockOfNewKeys deletesExpired isKept hits misses expiredKeys isNoTouch seesExpired',
  // Active expiry changes the last two at any time.
  Database: 'index keys expiring slots cache | lastHash averageTtlMs expiryCursor',
  KeySizes: 'noEvictKeys counts',
  FieldIndex: 'sets root | skipped',
  CacheIndex: 'text prefixes root cursor | host',
  SlotIndex: 'hiddenSize hidden roots',
  // No image is written while it has work.
  Reclaimer: 'pendingObjects jobs first deferred | deferral freedObjects deferredAtBytes records',

  Hasher: 'key0 key1 | knownBytes knownStart knownEnd knownHash memberStart memberEnd memberHash',
  Tables: '| randomHash',
  TableSegments: '| sharers starts parts owners made',
  Listpacks: '| at removedMatches integerBytes lo hi',
  FloatingListpacks: 'share',
  Quicklists: '| packedThreshold',
  QuicklistNodes: '| bookmark',
  IntSets: '| changed',
  OrderedTrees: 'limits',
  IdTrees: '| nodes places depth leaf place stride',

  Values: 'stores',
  Records: 'tagCounts | lo hi digits',
  Lists: 'fill | walkRef isQuicklist isForward at arrives',
  Hashes: 'maxListpackEntries maxListpackValueBytes',
  Forms: 'signatures seen forms latest',
  FilledForms: '| isNext',
  TimedFields: 'batch | records',
  WholeHashes: '| freed',
  Sets: 'maxIntsetEntries maxListpackEntries maxListpackValueBytes | freed lo hi',
  Zsets: 'maxListpackEntries maxListpackValueBytes | score first end records record hash',
  ZsetListpacks: '| at score first end text',
  HllEditor: '| sparseBytesMax bytes length other searchAt searchIndex',
  Streams: '| maxNodeBytes maxNodeEntries freed nodeBytes',
  StreamGroups: 'namelessConsumers | holdersAt laggardAt',
  StreamProducers: 'size | secondsDefault mostDefault',

  VectorSets: 'created',
  VectorSpace: '| quantization dimension length range floats integers words normalized',
  JsonStore: '| host',
  TimeSeriesStore: '| index',
  ChunkSummaries: '| byChunk',
  CuckooStore: '| hash fingerprint bucketSize bucketMask',
  TopKStore: '| randomState',

  SearchIndex:
    'isClosed isIrregular stores filter fields paths checksums expiredMs compaction | dialects entry',
  IndexAnalyzer: 'stopWords',
  Synonyms: 'groups bytes count sets',
  BytePool: 'residentBytes usedBytes regions regionOf bytes words releasedPages free page pageUsed',
  IntColumn: 'bytes pages',
  DoubleColumn: 'bytes pages',
  StringColumn: 'count',
  StringTable: 'count end bucketCount mask firstFree',
  DocumentTable: 'totalLength',
  IdMap: 'lastId bytes pages',
  Dictionary: 'addedBytes hasFieldMasks nextTerm nextBlock',
  // It is saved, but the unused ends of the blocks differ.
  OrderedItems: '| blocks',
  PostingLists: 'entries pages',
  FieldStore: 'field tags numbers index sortTexts',
  NumericIndex: 'count',
  RangeTree: 'dimensions entriesEnd nodesEnd freeEntry freePair pairs',
  Failures: 'total listed byField listedTotal',
  Sweeper: 'cycles dictionaries next swept addedBytes liveBytes garbageBytes | sinceMs',
  Deadlines: 'count',
};
