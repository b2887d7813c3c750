/**
 * Command table rows for the search commands (FT.*): arity, flags, key specs and ACL categories. As
 * in Redis, every arity is -1, and each command handler checks the number of arguments.
 */
import type { CommandRows } from '../../engine/command.ts';
import { keyAt } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'search', categories: 'search' });

export const searchRows = {
  'ft.create': row(-1, 'write denyoom', { since: '8.0.0' }),
  'ft.alter': row(-1, 'write denyoom', { since: '8.0.0' }),
  'ft.dropindex': row(-1, 'write', {
    since: '8.0.0',
    categories: 'dangerous search',
    traits: 'drops_keys',
  }),
  'ft.info': row(-1, 'readonly', { since: '8.0.0' }),
  'ft._list': row(-1, 'readonly', { since: '8.0.0', categories: 'admin search' }),
  // Redis gives it the flag `readonly`, which here would put FT.CONFIG SET in @read.
  'ft.config': row(-1, '', { since: '8.0.0', categories: 'admin search', traits: 'settings' }),
  'ft.aliasadd': row(-1, 'write denyoom', { since: '8.0.0' }),
  'ft.aliasupdate': row(-1, 'write denyoom', { since: '8.0.0' }),
  'ft.aliasdel': row(-1, 'write', { since: '8.0.0' }),
  'ft.aliaslist': row(-1, 'readonly', { since: '8.10.0' }),
  'ft.search': row(-1, 'readonly', { since: '8.0.0', traits: 'pages' }),
  'ft.aggregate': row(-1, 'readonly', { since: '8.0.0', traits: 'pages' }),
  'ft.hybrid': row(-1, 'readonly', { since: '8.4.0', traits: 'pages' }),
  'ft.cursor': row(-1, 'readonly', { since: '8.0.0' }),
  'ft.explain': row(-1, 'readonly', { since: '8.0.0' }),
  'ft.explaincli': row(-1, 'readonly', { since: '8.0.0' }),
  'ft.profile': row(-1, 'readonly', { since: '8.0.0' }),
  'ft.spellcheck': row(-1, 'readonly', { since: '8.0.0' }),
  'ft.tagvals': row(-1, 'readonly', { since: '8.0.0', categories: 'dangerous search' }),
  'ft.synupdate': row(-1, 'write denyoom', { since: '8.0.0' }),
  'ft.syndump': row(-1, 'readonly', { since: '8.0.0' }),
  'ft.dictadd': row(-1, 'write denyoom', { since: '8.0.0' }),
  'ft.dictdel': row(-1, 'write', { since: '8.0.0' }),
  'ft.dictdump': row(-1, 'readonly', { since: '8.0.0' }),
  'ft.sugadd': row(-1, 'write denyoom', { since: '8.0.0', key: 'RW access update' }),
  'ft.sugdel': row(-1, 'write', { since: '8.0.0', key: 'RW access update' }),
  'ft.sugget': row(-1, 'readonly', { since: '8.0.0', key: 'RO access' }),
  'ft.suglen': row(-1, 'readonly', { since: '8.0.0', key: 'RO' }),
  'ft.add': row(-1, 'write denyoom', {
    since: '8.0.0',
    keys: [keyAt(2, 'RW access update')],
    deprecatedSince: '8.0.0',
    replacedBy: '`HSET`',
  }),
  'ft.del': row(-1, 'write', {
    since: '8.0.0',
    keys: [keyAt(2, 'RM delete')],
    deprecatedSince: '8.0.0',
    replacedBy: '`DEL`',
  }),
  'ft.get': row(-1, 'readonly', {
    since: '8.0.0',
    keys: [keyAt(2, 'RO access')],
    deprecatedSince: '8.0.0',
    replacedBy: '`HGETALL`',
  }),
  'ft.mget': row(-1, 'readonly', {
    since: '8.0.0',
    deprecatedSince: '8.0.0',
    replacedBy: '`HGETALL`',
  }),
  'ft.drop': row(-1, 'write', {
    since: '8.0.0',
    categories: 'dangerous search',
    traits: 'drops_keys',
    deprecatedSince: '8.0.0',
    replacedBy: '`FT.DROPINDEX`',
  }),
  'ft.synadd': row(-1, 'write denyoom', {
    since: '8.0.0',
    deprecatedSince: '8.0.0',
    replacedBy: '`FT.SYNUPDATE`',
  }),
  'ft._sync': row(-1, 'write', {
    since: '8.0.0',
    categories: 'dangerous search',
    docFlags: 'syscmd',
  }),
  'ft._createifnx': row(-1, 'write denyoom', { since: '8.0.0', docFlags: 'syscmd' }),
  'ft._alterifnx': row(-1, 'write denyoom', { since: '8.0.0', docFlags: 'syscmd' }),
  'ft._dropindexifx': row(-1, 'write', {
    since: '8.0.0',
    categories: 'dangerous search',
    traits: 'drops_keys',
    docFlags: 'syscmd',
  }),
  'ft._dropifx': row(-1, 'write', {
    since: '8.0.0',
    categories: 'dangerous search',
    traits: 'drops_keys',
    docFlags: 'syscmd',
  }),
  'ft._aliasaddifnx': row(-1, 'write denyoom', { since: '8.0.0', docFlags: 'syscmd' }),
  'ft._aliasdelifx': row(-1, 'write', { since: '8.0.0', docFlags: 'syscmd' }),
  'ft._restoreifnx': row(-1, 'write denyoom', { since: '8.0.0', docFlags: 'syscmd' }),
  '_ft._restoreifnx': row(-1, 'write denyoom', { since: '8.0.0', docFlags: 'syscmd' }),
  '_ft._createifnx': row(-1, 'write denyoom', { since: '8.0.0', docFlags: 'syscmd' }),
  '_ft._alterifnx': row(-1, 'write denyoom', { since: '8.0.0', docFlags: 'syscmd' }),
  '_ft._dropindexifx': row(-1, 'write', {
    since: '8.0.0',
    categories: 'dangerous search',
    traits: 'drops_keys',
    docFlags: 'syscmd',
  }),
  '_ft._dropifx': row(-1, 'write', {
    since: '8.0.0',
    categories: 'dangerous search',
    traits: 'drops_keys',
    docFlags: 'syscmd',
  }),
  '_ft._aliasaddifnx': row(-1, 'write denyoom', { since: '8.0.0', docFlags: 'syscmd' }),
  '_ft._aliasdelifx': row(-1, 'write', { since: '8.0.0', docFlags: 'syscmd' }),
  '_ft.aliasupdate': row(-1, 'write denyoom', { since: '8.0.0', docFlags: 'syscmd' }),
  '_ft.synupdate': row(-1, 'write denyoom', { since: '8.0.0', docFlags: 'syscmd' }),
  '_ft.dictadd': row(-1, 'write denyoom', { since: '8.0.0', docFlags: 'syscmd' }),
  '_ft.dictdel': row(-1, 'write', { since: '8.0.0', docFlags: 'syscmd' }),
} satisfies CommandRows;
