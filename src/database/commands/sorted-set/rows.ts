/** Command table rows for the sorted set commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { countedKeys, keyAt, keyRange } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'sorted-set', categories: 'sortedset' });

export const sortedSetRows = {
  bzmove: row(-5, 'write denyoom blocking', {
    since: '8.12.0',
    keys: [keyAt(1, 'RW access delete'), keyAt(2, 'RW update')],
  }),
  zmove: row(-4, 'write denyoom', {
    since: '8.12.0',
    keys: [keyAt(1, 'RW access delete'), keyAt(2, 'RW update')],
  }),
  // Redis has the arity -6. The form without MEMBERS is one argument shorter.
  zmovemember: row(-5, 'write denyoom', {
    since: '8.12.0',
    keys: [keyAt(1, 'RW access delete'), keyAt(2, 'RW update')],
  }),
  bzmpop: row(-5, 'write blocking', {
    since: '7.0.0',
    keys: [countedKeys(2, 'RW access delete')],
    keyFinder: 'countedAfterTimeout',
  }),
  bzpopmax: row(-3, 'write blocking fast', {
    since: '5.0.0',
    keys: [keyRange(1, 'RW access delete', { lastKey: -2, step: 1 })],
  }),
  bzpopmin: row(-3, 'write blocking fast', {
    since: '5.0.0',
    keys: [keyRange(1, 'RW access delete', { lastKey: -2, step: 1 })],
  }),
  zadd: row(-4, 'write denyoom fast', { since: '1.2.0', key: 'RW update' }),
  zcard: row(2, 'readonly fast', { since: '1.2.0', key: 'RO' }),
  zcount: row(4, 'readonly fast', { since: '2.0.0', key: 'RO access' }),
  zdiff: row(-3, 'readonly', {
    since: '6.2.0',
    keys: [countedKeys(1, 'RO access')],
    keyFinder: 'counted',
  }),
  zdiffstore: row(-4, 'write denyoom', {
    since: '6.2.0',
    keys: [keyAt(1, 'OW update'), countedKeys(2, 'RO access')],
    keyFinder: 'countedIntoStore',
  }),
  zincrby: row(4, 'write denyoom fast', { since: '1.2.0', key: 'RW access update' }),
  zinter: row(-3, 'readonly', {
    since: '6.2.0',
    keys: [countedKeys(1, 'RO access')],
    keyFinder: 'counted',
  }),
  zintercard: row(-3, 'readonly', {
    since: '7.0.0',
    keys: [countedKeys(1, 'RO access')],
    keyFinder: 'counted',
  }),
  zinterstore: row(-4, 'write denyoom', {
    since: '2.0.0',
    keys: [keyAt(1, 'OW update'), countedKeys(2, 'RO access')],
    keyFinder: 'countedIntoStore',
  }),
  zlexcount: row(4, 'readonly fast', { since: '2.8.9', key: 'RO access' }),
  zmpop: row(-4, 'write', {
    since: '7.0.0',
    keys: [countedKeys(1, 'RW access delete')],
    keyFinder: 'counted',
  }),
  zmscore: row(-3, 'readonly fast', { since: '6.2.0', key: 'RO access' }),
  zpopmax: row(-2, 'write fast', { since: '5.0.0', key: 'RW access delete' }),
  zpopmin: row(-2, 'write fast', { since: '5.0.0', key: 'RW access delete' }),
  zrandmember: row(-2, 'readonly', {
    since: '6.2.0',
    key: 'RO access',
    tips: ['nondeterministic_output'],
  }),
  zrange: row(-4, 'readonly', { since: '1.2.0', key: 'RO access' }),
  zrangebylex: row(-4, 'readonly', {
    since: '2.8.9',
    key: 'RO access',
    deprecatedSince: '6.2.0',
    replacedBy: '`ZRANGE` with `BYLEX`',
  }),
  zrangebyscore: row(-4, 'readonly', {
    since: '1.0.5',
    key: 'RO access',
    deprecatedSince: '6.2.0',
    replacedBy: '`ZRANGE` with `BYSCORE`',
  }),
  zrangestore: row(-5, 'write denyoom', {
    since: '6.2.0',
    keys: [keyAt(1, 'OW update'), keyAt(2, 'RO access')],
  }),
  zrank: row(-3, 'readonly fast', { since: '2.0.0', key: 'RO access' }),
  zrem: row(-3, 'write fast', { since: '1.2.0', key: 'RW delete' }),
  zremrangebylex: row(4, 'write', { since: '2.8.9', key: 'RW delete' }),
  zremrangebyrank: row(4, 'write', { since: '2.0.0', key: 'RW delete' }),
  zremrangebyscore: row(4, 'write', { since: '1.2.0', key: 'RW delete' }),
  zrevrange: row(-4, 'readonly', {
    since: '1.2.0',
    key: 'RO access',
    deprecatedSince: '6.2.0',
    replacedBy: '`ZRANGE` with `REV`',
  }),
  zrevrangebylex: row(-4, 'readonly', {
    since: '2.8.9',
    key: 'RO access',
    deprecatedSince: '6.2.0',
    replacedBy: '`ZRANGE` with `REV` and `BYLEX`',
  }),
  zrevrangebyscore: row(-4, 'readonly', {
    since: '2.2.0',
    key: 'RO access',
    deprecatedSince: '6.2.0',
    replacedBy: '`ZRANGE` with `REV` and `BYSCORE`',
  }),
  zrevrank: row(-3, 'readonly fast', { since: '2.0.0', key: 'RO access' }),
  zscan: row(-3, 'readonly', {
    since: '2.8.0',
    key: 'RO access',
    traits: 'cursor',
    tips: ['nondeterministic_output'],
  }),
  zscore: row(3, 'readonly fast', { since: '1.2.0', key: 'RO access' }),
  zunion: row(-3, 'readonly', {
    since: '6.2.0',
    keys: [countedKeys(1, 'RO access')],
    keyFinder: 'counted',
  }),
  zunionstore: row(-4, 'write denyoom', {
    since: '2.0.0',
    keys: [keyAt(1, 'OW update'), countedKeys(2, 'RO access')],
    keyFinder: 'countedIntoStore',
  }),
} satisfies CommandRows;
