/** Directives: Raft mode. Redis has none of them. */
import { asciiLower } from '../../../../common/base/ascii.ts';
import { type DirectiveTable, int64Max } from '../directive.ts';

export const raftMembersMax = 15;

/** Parses `host:port` or `[IPv6 address]:port`. */
export function parseMemberAddress(
  address: string,
): { readonly host: string; readonly port: number } | undefined {
  const found = /^(?:([\w.-]{1,253})|\[([\w:.%]{2,64})\]):([1-9]\d{0,4})$/.exec(address);
  const port = Number(found?.[3]);
  return found === null || port > 65_535 ? undefined : { host: found[1] ?? found[2], port };
}

function addressesIn(value: string): string[] {
  return asciiLower(value)
    .split(/[ \t-\r,]+/)
    .filter((word) => word !== '');
}

function checkMembers(value: string): string | undefined {
  const addresses = addressesIn(value);
  const wrong = addresses.find((address) => parseMemberAddress(address) === undefined);
  if (wrong !== undefined) return 'each member must be given as host:port';
  if (new Set(addresses).size < addresses.length) return 'a member is listed twice';
  return addresses.length > raftMembersMax
    ? `a group has at most ${raftMembersMax} members`
    : undefined;
}

export const raftDirectives = {
  'raft-members': {
    kind: 'text',
    default: '',
    emptyIsUnset: true,
    // Hidden, because tools set every directive that CONFIG GET * lists and they do not know.
    flags: ['immutable', 'multi', 'hidden'],
    check: checkMembers,
    normalize: (value: string) => addressesIn(value).join(' '),
  },
  'cluster-join': {
    kind: 'text',
    default: '',
    emptyIsUnset: true,
    flags: ['immutable', 'multi', 'hidden'],
    check: checkMembers,
    normalize: (value: string) => addressesIn(value).join(' '),
  },
  'cluster-move-rate': {
    kind: 'integer',
    default: 128 * 1024 * 1024,
    min: 0,
    max: int64Max,
    unit: 'memory',
  },
  'raft-group-name': {
    kind: 'text',
    default: 'mymaster',
    check: (name: string) =>
      /^[!-~]{1,128}$/.test(name) ? undefined : 'the name must be one word',
  },
  'raft-clone': {
    kind: 'text',
    default: '',
    flags: ['immutable', 'hidden'],
    check: (name: string) =>
      /^[!-~]{0,128}$/.test(name) ? undefined : 'the name must be one word',
  },
  'raft-sentinel-port': {
    kind: 'integer',
    default: 0,
    min: 0,
    max: 65_535,
    flags: ['immutable', 'hidden'],
  },
  'raft-election-timeout': { kind: 'integer', default: 600, min: 200, max: 60_000 },
  'raft-wait-timeout': { kind: 'integer', default: 5000, min: 100, max: 3_600_000 },
  'raft-priority': { kind: 'integer', default: 100, min: 0, max: 1000 },
  'raft-stale-reads': { kind: 'bool', default: false },
  'raft-tls': { kind: 'enum', default: 'auto', choices: ['auto', 'yes', 'optional', 'no'] },
  'raft-log-size': {
    kind: 'integer',
    default: 64 * 1024 * 1024,
    min: 4096,
    max: int64Max,
    unit: 'memory',
  },
} as const satisfies DirectiveTable;
