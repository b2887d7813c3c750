/** COMMAND DOCS entries for the filters that CLIENT KILL and CLIENT LIST share. */
import type { ArgumentDoc } from '../../engine/command-doc.ts';

const [since, optional] = ['9.0.0', true] as const;
const display = 'ip:port';

export const clientFilters: readonly ArgumentDoc[] = [
  { name: 'name', type: 'string', token: 'NAME', since, optional },
  { name: 'idle', type: 'integer', token: 'IDLE', since, optional },
  { name: 'flags', type: 'string', token: 'FLAGS', since, optional },
  { name: 'lib-name', type: 'string', token: 'LIB-NAME', since, optional },
  { name: 'lib-ver', type: 'string', token: 'LIB-VER', since, optional },
  { name: 'db', type: 'integer', token: 'DB', since, optional },
  { name: 'capa', type: 'string', token: 'CAPA', since, optional },
  { name: 'ip', type: 'string', token: 'IP', since, optional },
];

/**
 * The negated filters (NOT-ID and so on). NOT-TYPE is left out, because CLIENT KILL and CLIENT LIST
 * document different client types for that filter.
 */
export const clientExceptions: readonly ArgumentDoc[] = [
  { name: 'not-client-id', type: 'integer', token: 'NOT-ID', since, optional, multiple: true },
  { name: 'not-username', type: 'string', token: 'NOT-USER', since, optional },
  { name: 'not-addr', type: 'string', display, token: 'NOT-ADDR', since, optional },
  { name: 'not-laddr', type: 'string', display, token: 'NOT-LADDR', since, optional },
  { name: 'not-name', type: 'string', token: 'NOT-NAME', since, optional },
  { name: 'not-flags', type: 'string', token: 'NOT-FLAGS', since, optional },
  { name: 'not-lib-name', type: 'string', token: 'NOT-LIB-NAME', since, optional },
  { name: 'not-lib-ver', type: 'string', token: 'NOT-LIB-VER', since, optional },
  { name: 'not-db', type: 'integer', token: 'NOT-DB', since, optional },
  { name: 'not-capa', type: 'string', token: 'NOT-CAPA', since, optional },
  { name: 'not-ip', type: 'string', token: 'NOT-IP', since, optional },
];
