/** Checks the JSON texts that other shards and members send; see docs/formats/shards.md. */
import { slotCount } from '../../base/crc16.ts';
import { parseMemberAddress, raftMembersMax } from '../../engine/config/directives/raft.ts';
import { type Endpoints, type Ownership, type ShardMap, shardsMax } from './shard-map.ts';

type Check = (value: unknown) => boolean;

export const shardIdDigits = 12;
export const problemLengthMax = 300;

const text = (pattern: RegExp): Check => {
  return (value) => typeof value === 'string' && pattern.test(value);
};
const list = (check: Check, lengthMax: number): Check => {
  return (value) => Array.isArray(value) && value.length <= lengthMax && value.every(check);
};
const shape = (fields: Readonly<Record<string, Check>>): Check => {
  return (value) =>
    value instanceof Object &&
    Object.entries(fields).every(([name, check]) => check(Reflect.get(value, name)));
};

const isFlag: Check = (value) => typeof value === 'boolean';
const isCount: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0;
const isWord = text(/^[!-~]{0,256}$/);
const isShardId = text(new RegExp(`^[0-9a-f]{${shardIdDigits}}$`));

const isClaims: Check = (claims) => {
  let next = 0;
  const follows: Check = (claim) => {
    if (!Array.isArray(claim) || claim[0] !== next || !isCount(claim[1])) return false;
    next = claim[1] + 1;
    return claim[1] >= claim[0] && isShardId(claim[2]) && isCount(claim[3]);
  };
  return list(follows, slotCount)(claims) && next === slotCount;
};

const endpointFields = {
  host: isWord,
  port: isCount,
  tlsPort: isCount,
  hostname: isWord,
  views: text(/^[ -~]{0,4096}$/),
};

const isMember = shape({
  ...endpointFields,
  id: isWord,
  address: (value) => typeof value === 'string' && parseMemberAddress(value) !== undefined,
  isDown: isFlag,
  offset: isCount,
});

const isMemberList = shape({
  version: isCount,
  members: (value) => list(isMember, 2 * raftMembersMax)(value) && (value as []).length > 0,
  hasLeft: isFlag,
  problem: text(new RegExp(`^[ -~]{0,${problemLengthMax}}$`)),
});

const isMap = shape({
  claims: isClaims,
  settings: isCount,
  rosters: (value) =>
    value instanceof Object &&
    list(isShardId, 2 * shardsMax)(Object.keys(value)) &&
    Object.values(value).every(isMemberList),
  plan: shape({
    version: isCount,
    controller: isShardId,
    shards: list(isShardId, shardsMax),
    draining: list(isShardId, shardsMax),
    removed: list(isShardId, shardsMax),
    isPaused: isFlag,
    goals: isClaims,
  }),
});

export function parseMap(json: string): ShardMap | undefined {
  return parse(json, isMap);
}

export function parseEndpoints(json: string): Endpoints | undefined {
  return parse(json, shape(endpointFields));
}

export function parseOwnership(json: string): Ownership | undefined {
  return parse(json, shape({ cluster: isShardId, id: isShardId, claims: isClaims }));
}

function parse<Value>(json: string, check: Check): Value | undefined {
  try {
    const value: unknown = JSON.parse(json);
    return check(value) ? (value as Value) : undefined;
  } catch {
    return undefined;
  }
}
