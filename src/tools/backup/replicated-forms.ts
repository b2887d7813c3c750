/**
 * The commands that stand in the change log for a command that a client sent. Redis, Valkey and
 * Starling replicate the effect of a command if the command could block, depends on the time or on
 * chance, or is unknown to older replicas. The tables hold the forms of all three servers.
 */

const deletions = 'del unlink';
const drops = 'ft.dropindex ft.drop ft._dropindexifx ft._dropifx';

/** The usual forms of the commands on the left, in addition to each command's own name. */
const usual = tableOf([
  [`${deletions} getdel delex delifeq migrate ft.del`, deletions],
  ['trimslots sflush cluster', `${deletions} trimslots`],
  ['getset setex psetex setnx msetex incrbyfloat increx bitop', 'set'],
  ['expire pexpire expireat', 'pexpireat'],
  ['getex', 'pexpireat persist'],
  ['restore-asking', 'restore'],
  ['hincrbyfloat', 'hset hsetex'],
  ['hsetex ft.add', 'hset'],
  ['hexpire hpexpire hexpireat', 'hpexpireat'],
  ['hgetex', 'hpexpireat hpersist'],
  ['hgetdel', 'hdel'],
  ['blpop', 'lpop'],
  ['brpop', 'rpop'],
  ['lmpop blmpop', 'lpop rpop'],
  ['blmove', 'lmove'],
  ['brpoplpush', 'rpoplpush'],
  ['spop', 'srem'],
  ['bzpopmin', 'zpopmin'],
  ['bzpopmax', 'zpopmax'],
  ['zmpop bzmpop', 'zpopmin zpopmax'],
  ['geoadd', 'zadd'],
  ['xreadgroup xautoclaim xnack', 'xclaim'],
  ['xdelex', 'xdel'],
  ['xackdel', 'xack xdel'],
  ['json.del json.forget', 'json.del json.forget'],
  ['ft.create', 'ft._createifnx ft._restoreifnx'],
  ['ft.alter', 'ft._alterifnx'],
  ['ft.aliasadd', 'ft._aliasaddifnx'],
  ['ft.aliasdel', 'ft._aliasdelifx'],
  [drops, drops],
]);

/**
 * The forms that a command takes only in special cases, such as EXPIRE with a time in the past.
 * These forms usually stand for another command.
 */
const exceptional = tableOf([
  ['expire pexpire expireat pexpireat getex restore increx bitop spop', deletions],
  ['hexpire hpexpire hexpireat hpexpireat hgetex hsetex', 'hdel'],
  ['zunionstore zinterstore geosearchstore georadius georadiusbymember', `zadd ${deletions}`],
  ['zrangestore', `zadd ${deletions}`],
  ['zremrangebylex', 'zremrangebyrank'],
  ['sort', `rpush ${deletions}`],
  ['xreadgroup xclaim xautoclaim', 'xgroup xack'],
  ['xdelex', 'xack'],
  ['xtrim', 'xdel'],
  ['bf.reserve', 'bf.loadchunk'],
  ['cf.reserve', 'cf.loadchunk'],
]);

/** Commands that run other commands. The log has those others, in a transaction if several. */
const containers = new Set('multi exec eval evalsha fcall'.split(' '));

/** `name` is in lower case, as are the results. */
export function usualForms(name: string): ReadonlySet<string> {
  return new Set([name, ...(usual.get(name) ?? [])]);
}

export function exceptionalForms(name: string): ReadonlySet<string> {
  return new Set(exceptional.get(name));
}

export function runsOtherCommands(name: string): boolean {
  return containers.has(name);
}

/** Returns true for a command that the deletions of a slot migration could be mistaken for. */
export function resemblesMigration(name: string): boolean {
  if (['migrate', 'trimslots', 'cluster'].includes(name)) return false;
  return usualForms(name).has('del') || exceptionalForms(name).has('del') || containers.has(name);
}

export function dropsIndex(name: string): boolean {
  return usual.get(name)?.includes('ft.dropindex') === true;
}

function tableOf(rows: readonly (readonly [string, string])[]): ReadonlyMap<string, string[]> {
  return new Map(
    rows.flatMap(([names, forms]) => names.split(' ').map((name) => [name, forms.split(' ')])),
  );
}
