/** Pairs the command table entries of the JSON commands with their handlers. */
import { family } from '../../engine/command.ts';
import { withDryRun } from '../key-access.ts';
import { arrappend, arrinsert, arrpop, arrtrim } from './commands/array.ts';
import { clear, del } from './commands/delete.ts';
import { get, mget } from './commands/get.ts';
import { arrindex, arrlen, debug, objkeys, objlen, resp, strlen, type } from './commands/read.ts';
import { numincrby, nummultby, numpowby, strappend, toggle } from './commands/scalar.ts';
import { merge, mset, set } from './commands/set.ts';
import { jsonRows } from './rows.ts';

export const jsonCommands = family(jsonRows, {
  'json.arrappend': arrappend,
  'json.arrindex': arrindex,
  'json.arrinsert': arrinsert,
  'json.arrlen': arrlen,
  'json.arrpop': arrpop,
  'json.arrtrim': arrtrim,
  'json.clear': clear,
  'json.debug': debug,
  'json.del': del,
  'json.forget': del,
  'json.get': get,
  'json.merge': merge,
  'json.mget': mget,
  'json.mset': mset,
  'json.numincrby': numincrby,
  'json.nummultby': nummultby,
  'json.numpowby': numpowby,
  'json.objkeys': objkeys,
  'json.objlen': objlen,
  'json.resp': resp,
  'json.set': set,
  'json.strappend': strappend,
  'json.strlen': strlen,
  'json.toggle': toggle,
  'json.type': type,
}).map(withDryRun);
