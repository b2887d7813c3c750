/**
 * Redis 7.2 commands that this version might not implement. A configuration file can disable one of
 * them (`rename-command EVAL ""`), and such a line must not prevent start-up even if the command
 * does not exist.
 *
 * It does no harm if the list below includes a command that is implemented.
 */
const names =
  'acl asking cluster eval eval_ro evalsha evalsha_ro fcall fcall_ro function geoadd geodist ' +
  'geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch ' +
  'geosearchstore migrate module pfadd pfcount pfdebug pfmerge pfselftest readonly readwrite ' +
  'restore-asking script spublish ssubscribe sunsubscribe xack xadd xautoclaim xclaim xdel ' +
  'xgroup xinfo xlen xpending xrange xread xreadgroup xrevrange xsetid xtrim';

const absent: ReadonlySet<string> = new Set(names.split(' '));

/** Returns true if the lower-case name is a Redis command that this version may lack. */
export function isAbsentCommand(name: string): boolean {
  return absent.has(name);
}
