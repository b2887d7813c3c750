/**
 * Reads the exact size, the type and the TTL of every key of one database on one node.
 *
 * (1) A script measures the keys of one SCAN call, because a command for each key would take 100
 *     times as long. A script blocks other clients, so it has a budget of elements to visit. Keys
 *     that exceed the budget get a MEMORY USAGE of their own, which the server runs in slices.
 *     A user who may not run scripts gets the slow way.
 * (2) No command here counts as an access to a key, so eviction is not affected.
 * (3) A cluster node refuses the keys of a slot that it does not own, such as one that it imports.
 *     They are skipped, and the scan then ends with `SlotsMoving`.
 */
import {
  bytesOf,
  errorOf,
  isTruncated,
  listOf,
  numberOf,
  type Reply,
  redirectionOf,
} from '../../../../common/replies/reply.ts';

export interface MeasuredKey {
  /** A byte string. A name of more than `nameBytesMax` is cut, and ends with its SHA-1 digest. */
  readonly name: string;
  readonly type: string;
  /** -1 if the key has no TTL. */
  readonly ttlMs: number;
  readonly bytes: number;
}

export interface Step {
  readonly keys: readonly MeasuredKey[];
  /** The number of keys that SCAN returned, including those below `bytesMin`. */
  readonly scanned: number;
}

export interface MeasureOptions {
  /** Returns one reply for each command, including error replies. */
  readonly run: (commands: readonly (string | number)[][]) => Promise<readonly Reply[]>;
  /** False if no application uses the server. Steps are then longer, which is faster. */
  readonly hasTraffic: boolean;
  /** False if the user may not run EVAL_RO. */
  readonly mayScript?: boolean;
  /** Keys that are smaller than its result may be left out. */
  readonly bytesMin?: () => number;
}

export class SlotsMoving extends Error {
  override message = 'slots were moving during the scan. Repeat it when they have moved.';
}

/** With traffic, a step takes about 1 ms of server time. */
const paces = {
  careful: { stepKeys: 200, budgetBytes: 256 * 1024 },
  fast: { stepKeys: 5000, budgetBytes: 2 ** 40 },
};
const nameBytesMax = 4096;
const unmeasured = -1;

/**
 * A sample of one element can be far from the size, but it is never less than a few bytes for each
 * element, so it bounds the work. The keys are packed into two strings, which are cheap to
 * transfer.
 */
const script = `local reply = redis.call('SCAN', ARGV[1], 'COUNT', ARGV[2])
local budget, least = tonumber(ARGV[3]), tonumber(ARGV[4])
local names, facts, refused = {}, {}, 0
for _, name in ipairs(reply[2]) do
  local found = redis.pcall('TYPE', name)
  if found.err and not found.err:find('non local key') then return found end
  if found.err then refused = refused + 1 end
  local kind = found.ok
  local size = kind and redis.call('MEMORY', 'USAGE', name, 'SAMPLES', '1')
  if size and kind ~= 'string' then
    if size <= budget or #name > ${nameBytesMax} then
      budget = budget - size
      size = redis.call('MEMORY', 'USAGE', name, 'SAMPLES', '0')
    else
      size = ${unmeasured}
    end
  end
  if size and kind ~= 'none' and (size >= least or size == ${unmeasured}) then
    local ttl = redis.call('PTTL', name)
    if #name > ${nameBytesMax} then name = name:sub(1, ${nameBytesMax}) .. redis.sha1hex(name) end
    names[#names + 1] = name
    facts[#names] = #name .. ' ' .. kind .. ' ' .. ttl .. ' ' .. size
  end
end
return { reply[1], #reply[2], table.concat(facts, ' '), table.concat(names), refused }`;

/** Like SCAN, it may yield a key twice, and may miss keys that are added meanwhile. */
export async function* measureKeys(options: MeasureOptions): AsyncGenerator<Step, void> {
  const { bytesMin, hasTraffic, mayScript = true, run } = options;
  const { budgetBytes, stepKeys } = hasTraffic ? paces.careful : paces.fast;
  let count = stepKeys;
  let refused = 0;
  for (let cursor = '0'; ;) {
    const command = mayScript
      ? ['EVAL_RO', script, 0, cursor, count, budgetBytes, bytesMin?.() ?? 0]
      : ['SCAN', cursor, 'COUNT', count];
    const [reply] = (await run([command])).map(checked);
    const parts = listOf(reply);
    if (isTruncated(reply) || parts.some(isTruncated)) {
      if (count === 1) throw new Error('The names of the keys are too long to be listed.');
      count = Math.ceil(count / 4);
      continue;
    }
    const step = mayScript ? await scriptStep(parts, run) : await plainStep(parts, run);
    yield { keys: step.keys, scanned: step.scanned };
    cursor = bytesOf(parts[0]);
    refused += step.refused;
    if (cursor === '0') break;
  }
  if (refused > 0) throw new SlotsMoving();
}

type Run = MeasureOptions['run'];
type CountedStep = Step & { readonly refused: number };

async function scriptStep(parts: readonly Reply[], run: Run): Promise<CountedStep> {
  const keys = await completed(unpack(bytesOf(parts[2]), bytesOf(parts[3])), run);
  return { keys, scanned: numberOf(parts[1]), refused: numberOf(parts[4]) };
}

async function plainStep([, found]: readonly Reply[], run: Run): Promise<CountedStep> {
  const names = listOf(found).map(bytesOf);
  const replies = await run(names.flatMap((name) => detailCommands(name, 0)));
  for (const reply of replies) if (!redirectionOf(reply)) checked(reply);
  const keys = names.map((name, i) => detailsOf(name, replies.slice(3 * i, 3 * i + 3)));
  return {
    keys: keys.filter(({ bytes, type }) => type !== '' && type !== 'none' && bytes >= 0),
    scanned: names.length,
    refused: replies.filter(redirectionOf).length,
  };
}

export function detailCommands(name: string, samples: number): (string | number)[][] {
  return [
    ['TYPE', name],
    ['PTTL', name],
    ['MEMORY', 'USAGE', name, 'SAMPLES', samples],
  ];
}

/** Reads the replies to `detailCommands`. */
export function detailsOf(name: string, [type, ttl, size]: readonly Reply[]): MeasuredKey {
  return { name, type: bytesOf(type), ttlMs: numberOf(ttl), bytes: numberOf(size) };
}

function checked(reply: Reply): Reply {
  const error = errorOf(reply);
  if (error === undefined) return reply;
  if (error.includes('non local key')) throw new SlotsMoving();
  if (!/^(?:NOPERM|ERR ACL failure)/.test(error)) throw new Error(error);
  throw new Error(
    'Measuring needs read access to all keys, and permission for SCAN, TYPE, PTTL and ' +
      'MEMORY USAGE. This user lacks some of that.',
  );
}

function unpack(facts: string, names: string): MeasuredKey[] {
  const words = facts === '' ? [] : facts.split(' ');
  const keys: MeasuredKey[] = [];
  for (let i = 0, at = 0; i < words.length; i += 4) {
    const name = names.slice(at, at + Number(words[i]));
    at += name.length;
    keys.push({
      name,
      type: words[i + 1],
      ttlMs: Number(words[i + 2]),
      bytes: Number(words[i + 3]),
    });
  }
  return keys;
}

/** Measures the keys that exceeded the script's budget, and drops those that are gone by then. */
async function completed(keys: MeasuredKey[], run: Run): Promise<MeasuredKey[]> {
  const large = keys.filter(({ bytes }) => bytes === unmeasured);
  if (large.length === 0) return keys;
  const replies = await run(large.map(({ name }) => ['MEMORY', 'USAGE', name, 'SAMPLES', 0]));
  const sizeOf = (reply: Reply): number =>
    redirectionOf(reply) ? unmeasured : numberOf(checked(reply));
  const measured = large.map((key, i) => ({ ...key, bytes: sizeOf(replies[i]) }));
  return [...keys, ...measured].filter(({ bytes }) => bytes >= 0);
}
