/**
 * Command table rows for the search commands (FT.*): arity, flags, key specs and ACL categories. As
 * in Redis, every arity is -1, and each command handler checks the number of arguments.
 */
import type { CommandRows } from '../../engine/command.ts';
import { keyAt } from '../../engine/registry/key-specs.ts';

const common = { arity: -1, group: 'search', categories: 'search', since: '8.0.0' } as const;
const reads = { ...common, flags: 'readonly' } as const;
const adds = { ...common, flags: 'write denyoom' } as const;
const removes = { ...common, flags: 'write' } as const;
const drops = { ...removes, categories: 'dangerous search', traits: 'drops_keys' } as const;
const deprecated = { docFlags: 'deprecated', deprecatedSince: '8.0.0' } as const;
/** Marks internal commands, such as those that a primary sends to its replicas. */
const internal = { docFlags: 'syscmd' } as const;
const internalAdds = { ...adds, ...internal } as const;
const internalRemoves = { ...removes, ...internal } as const;
const internalDrops = { ...drops, ...internal } as const;

export const searchRows = {
  'ft.create': adds,
  'ft.alter': adds,
  'ft.dropindex': drops,
  'ft.info': reads,
  'ft._list': { ...reads, categories: 'admin search' },
  // Redis gives it the flag `readonly`, which here would put FT.CONFIG SET in @read.
  'ft.config': { ...common, flags: '', categories: 'admin search', traits: 'settings' },
  'ft.aliasadd': adds,
  'ft.aliasupdate': adds,
  'ft.aliasdel': removes,
  'ft.aliaslist': { ...reads, since: '8.10.0' },
  'ft.search': { ...reads, traits: 'pages' },
  'ft.aggregate': { ...reads, traits: 'pages' },
  'ft.hybrid': { ...reads, since: '8.4.0', traits: 'pages' },
  'ft.cursor': reads,
  'ft.explain': reads,
  'ft.explaincli': reads,
  'ft.profile': reads,
  'ft.spellcheck': reads,
  'ft.tagvals': { ...reads, categories: 'dangerous search' },
  'ft.synupdate': adds,
  'ft.syndump': reads,
  'ft.dictadd': adds,
  'ft.dictdel': removes,
  'ft.dictdump': reads,
  'ft.sugadd': { ...adds, keys: [keyAt(1, 'RW access update')] },
  'ft.sugdel': { ...removes, keys: [keyAt(1, 'RW access update')] },
  'ft.sugget': { ...reads, keys: [keyAt(1, 'RO access')] },
  'ft.suglen': { ...reads, keys: [keyAt(1, 'RO')] },
  'ft.add': { ...adds, ...deprecated, replacedBy: '`HSET`', keys: [keyAt(2, 'RW access update')] },
  'ft.del': { ...removes, ...deprecated, replacedBy: '`DEL`', keys: [keyAt(2, 'RM delete')] },
  'ft.get': { ...reads, ...deprecated, replacedBy: '`HGETALL`', keys: [keyAt(2, 'RO access')] },
  'ft.mget': { ...reads, ...deprecated, replacedBy: '`HGETALL`' },
  'ft.drop': { ...drops, ...deprecated, replacedBy: '`FT.DROPINDEX`' },
  'ft.synadd': { ...adds, ...deprecated, replacedBy: '`FT.SYNUPDATE`' },
  'ft._sync': { ...internalRemoves, categories: 'dangerous search' },
  'ft._createifnx': internalAdds,
  'ft._alterifnx': internalAdds,
  'ft._dropindexifx': internalDrops,
  'ft._dropifx': internalDrops,
  'ft._aliasaddifnx': internalAdds,
  'ft._aliasdelifx': internalRemoves,
  'ft._restoreifnx': internalAdds,
  '_ft._restoreifnx': internalAdds,
  '_ft._createifnx': internalAdds,
  '_ft._alterifnx': internalAdds,
  '_ft._dropindexifx': internalDrops,
  '_ft._dropifx': internalDrops,
  '_ft._aliasaddifnx': internalAdds,
  '_ft._aliasdelifx': internalRemoves,
  '_ft.aliasupdate': internalAdds,
  '_ft.synupdate': internalAdds,
  '_ft.dictadd': internalAdds,
  '_ft.dictdel': internalRemoves,
} as const satisfies CommandRows;
