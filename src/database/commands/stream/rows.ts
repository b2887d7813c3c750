/** Command table rows for the stream commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { keyAt, keysAfter, noted } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'stream', categories: 'stream' });

export const streamRows = {
  xack: row(-4, 'write fast', { since: '5.0.0', key: 'RW update' }),
  xackdel: row(-6, 'write fast', { since: '8.2.0', key: 'RW update delete' }),
  xadd: row(-5, 'write denyoom fast', {
    since: '5.0.0',
    keys: [noted(keyAt(1, 'RW update'), 'it updates, since it may trim')],
    tips: ['nondeterministic_output'],
  }),
  xautoclaim: row(-6, 'write fast', {
    since: '6.2.0',
    key: 'RW delete',
    tips: ['nondeterministic_output'],
  }),
  xcfgset: row(-2, 'write fast', { since: '8.6.0', key: 'RW update' }),
  xclaim: row(-6, 'write fast', {
    since: '5.0.0',
    key: 'RW update',
    tips: ['nondeterministic_output'],
  }),
  xdel: row(-3, 'write fast', { since: '5.0.0', key: 'RW delete' }),
  xdelex: row(-5, 'write fast', { since: '8.2.0', key: 'RW delete' }),
  xgroup: {
    ...row(-2, '', { since: '5.0.0', categories: '' }),
    subcommands: {
      create: row(-5, 'write denyoom', { since: '5.0.0', keys: [keyAt(2, 'RW insert')] }),
      createconsumer: row(5, 'write denyoom', { since: '6.2.0', keys: [keyAt(2, 'RW insert')] }),
      delconsumer: row(5, 'write', { since: '5.0.0', keys: [keyAt(2, 'RW delete')] }),
      destroy: row(4, 'write', { since: '5.0.0', keys: [keyAt(2, 'RW delete')] }),
      help: row(2, 'loading stale', { since: '5.0.0' }),
      setid: row(-5, 'write', { since: '5.0.0', keys: [keyAt(2, 'RW update')] }),
    },
  },
  xidmprecord: row(5, 'write denyoom fast', { since: '8.6.2', key: 'RW update' }),
  xinfo: {
    ...row(-2, '', { since: '5.0.0', categories: '' }),
    subcommands: {
      consumers: row(4, 'readonly', {
        since: '5.0.0',
        keys: [keyAt(2, 'RO access')],
        tips: ['nondeterministic_output'],
      }),
      groups: row(3, 'readonly', { since: '5.0.0', keys: [keyAt(2, 'RO access')] }),
      help: row(2, 'loading stale', { since: '5.0.0' }),
      stream: row(-3, 'readonly', { since: '5.0.0', keys: [keyAt(2, 'RO access')] }),
    },
  },
  xlen: row(2, 'readonly fast', { since: '5.0.0', key: 'RO' }),
  xnack: row(-7, 'write fast', { since: '8.8.0', key: 'RW update' }),
  xpending: row(-3, 'readonly', {
    since: '5.0.0',
    key: 'RO access',
    tips: ['nondeterministic_output'],
  }),
  xrange: row(-4, 'readonly', { since: '5.0.0', key: 'RO access' }),
  xread: row(-4, 'readonly blocking', {
    since: '5.0.0',
    keys: [keysAfter({ keyword: 'STREAMS', startFrom: 1 }, 'RO access', { lastKey: -1, limit: 2 })],
    keyFinder: 'streamRead',
  }),
  xreadgroup: row(-7, 'write blocking', {
    since: '5.0.0',
    keys: [keysAfter({ keyword: 'STREAMS', startFrom: 4 }, 'RO access', { lastKey: -1, limit: 2 })],
    keyFinder: 'streamRead',
  }),
  xrevrange: row(-4, 'readonly', { since: '5.0.0', key: 'RO access' }),
  xsetid: row(-3, 'write denyoom fast', { since: '5.0.0', key: 'RW update' }),
  xtrim: row(-4, 'write', { since: '5.0.0', key: 'RW delete', tips: ['nondeterministic_output'] }),
} satisfies CommandRows;
