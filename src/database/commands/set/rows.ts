/** Command table rows for the set commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { countedKeys, keyAt, keysFrom } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'set', categories: 'set' });

export const setRows = {
  sadd: row(-3, 'write denyoom fast', { since: '1.0.0', key: 'RW insert' }),
  scard: row(2, 'readonly fast', { since: '1.0.0', key: 'RO' }),
  sdiff: row(-2, 'readonly', {
    since: '1.0.0',
    keys: [keysFrom(1, 'RO access')],
    tips: ['nondeterministic_output_order'],
  }),
  sdiffstore: row(-3, 'write denyoom', {
    since: '1.0.0',
    keys: [keyAt(1, 'OW update'), keysFrom(2, 'RO access')],
  }),
  sinter: row(-2, 'readonly', {
    since: '1.0.0',
    keys: [keysFrom(1, 'RO access')],
    tips: ['nondeterministic_output_order'],
  }),
  sintercard: row(-3, 'readonly', {
    since: '7.0.0',
    keys: [countedKeys(1, 'RO access')],
    keyFinder: 'counted',
  }),
  sinterstore: row(-3, 'write denyoom', {
    since: '1.0.0',
    keys: [keyAt(1, 'RW update'), keysFrom(2, 'RO access')],
  }),
  sismember: row(3, 'readonly fast', { since: '1.0.0', key: 'RO' }),
  smembers: row(2, 'readonly', {
    since: '1.0.0',
    key: 'RO access',
    tips: ['nondeterministic_output_order'],
  }),
  smismember: row(-3, 'readonly fast', { since: '6.2.0', key: 'RO access' }),
  smove: row(4, 'write fast', {
    since: '1.0.0',
    keys: [keyAt(1, 'RW access delete'), keyAt(2, 'RW insert')],
  }),
  spop: row(-2, 'write fast', {
    since: '1.0.0',
    key: 'RW access delete',
    tips: ['nondeterministic_output'],
  }),
  srandmember: row(-2, 'readonly', {
    since: '1.0.0',
    key: 'RO access',
    tips: ['nondeterministic_output'],
  }),
  srem: row(-3, 'write fast', { since: '1.0.0', key: 'RW delete' }),
  sscan: row(-3, 'readonly', {
    since: '2.8.0',
    key: 'RO access',
    traits: 'cursor',
    tips: ['nondeterministic_output'],
  }),
  sunion: row(-2, 'readonly', {
    since: '1.0.0',
    keys: [keysFrom(1, 'RO access')],
    tips: ['nondeterministic_output_order'],
  }),
  sunionstore: row(-3, 'write denyoom', {
    since: '1.0.0',
    keys: [keyAt(1, 'OW update'), keysFrom(2, 'RO access')],
  }),
  saddex: row(-5, 'write denyoom fast', { since: '8.12.0', key: 'RW update' }),
  sdiffcard: row(-3, 'readonly', {
    since: '8.10.0',
    keys: [countedKeys(1, 'RO access')],
    keyFinder: 'counted',
  }),
  sexpire: row(-6, 'write fast', { since: '8.12.0', key: 'RW update' }),
  sexpireat: row(-6, 'write fast', { since: '8.12.0', key: 'RW update' }),
  sexpiretime: row(-5, 'readonly fast', { since: '8.12.0', key: 'RO access' }),
  spersist: row(-5, 'write fast', { since: '8.12.0', key: 'RW update' }),
  spexpire: row(-6, 'write fast', { since: '8.12.0', key: 'RW update' }),
  spexpireat: row(-6, 'write fast', { since: '8.12.0', key: 'RW update' }),
  spexpiretime: row(-5, 'readonly fast', { since: '8.12.0', key: 'RO access' }),
  spttl: row(-5, 'readonly fast', {
    since: '8.12.0',
    key: 'RO access',
    tips: ['nondeterministic_output'],
  }),
  sttl: row(-5, 'readonly fast', {
    since: '8.12.0',
    key: 'RO access',
    tips: ['nondeterministic_output'],
  }),
  sunioncard: row(-3, 'readonly', {
    since: '8.10.0',
    keys: [countedKeys(1, 'RO access')],
    keyFinder: 'counted',
  }),
} satisfies CommandRows;
