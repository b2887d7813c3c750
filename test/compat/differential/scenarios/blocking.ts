/** Scenarios with blocking commands. */
import { choice, pick, some } from '../sources/draws.ts';
import { sources } from '../sources.ts';
import { idOf, type Step, waiterCount, waitersAt } from '../step.ts';
import { compileTemplate, type Draw, type Sources } from '../template.ts';
import { batchOn, type Draws, exact } from './draws.ts';

const key = choice('b0', 'b1', 'b2');

const here: Sources = {
  ...sources,
  b: key,
  bs: some(key, 3),
  'n-bs': (prng) => {
    const keys = some(key, 3)(prng);
    return [String(keys.length), ...keys];
  },
  waiter: (prng) => [idOf(waitersAt + prng.below(waiterCount))],
};

function compiled(...templates: readonly string[]): readonly Draw[] {
  return templates.map((template) => compileTemplate(template, here));
}

const waiters = compiled(
  'BLPOP <bs> 0',
  'BRPOP <bs> 0',
  'BLMOVE <b> <b> (LEFT|RIGHT) (LEFT|RIGHT) 0',
  'BRPOPLPUSH <b> <b> 0',
  'BLMPOP 0 <n-bs> (LEFT|RIGHT) [COUNT <count>]',
  'BZPOPMIN <bs> 0',
  'BZPOPMAX <bs> 0',
  'BZMPOP 0 <n-bs> (MIN|MAX) [COUNT <count>]',
  'XREAD [COUNT <count>] BLOCK 0 STREAMS <b> ($|0|2-5)',
  'XREAD [COUNT <count>] BLOCK 0 STREAMS <b> <b> $ $',
  'XREADGROUP GROUP g <consumer> [COUNT <count>] BLOCK 0 [NOACK] STREAMS <b> >',
);

const others = compiled(
  'RPUSH <b> {<member>}',
  'LPUSH <b> {<member>}',
  'LPUSHX <b> <member>',
  'LINSERT <b> BEFORE a b',
  'ZADD <b> {<small> <member>}',
  'ZADD <b> {<small> <member>}',
  'ZINCRBY <b> <small> <member>',
  'XADD <b> 3-* <pairs>',
  'XADD <b> 3-* <pairs>',
  'XADD <b> MAXLEN 1 3-* <pairs>',
  'XGROUP CREATE <b> g $ MKSTREAM',
  'XGROUP DESTROY <b> g',
  'XGROUP SETID <b> g 0',
  'XDEL <b> 3-1',
  'SET <b> <value>',
  'SADD <b> {<member>}',
  'DEL <bs>',
  'RENAME <b> <b>',
  'COPY <b> <b> [REPLACE]',
  'LPOP <b>',
  'ZPOPMIN <b>',
  'LMOVE <b> <b> LEFT RIGHT',
  'RPOPLPUSH <b> <b>',
  'SORT <b> BY nosort STORE <b>',
  'ZUNIONSTORE <b> <n-bs>',
  'ZRANGESTORE <b> <b> 0 -1',
  'EXPIRE <b> 100000',
  'PEXPIRE <b> -1',
  'PERSIST <b>',
  'MOVE <b> 1',
  'SWAPDB 0 1',
  'CLIENT UNBLOCK <waiter> [TIMEOUT|ERROR]',
  'LLEN <b>',
  'TYPE <b>',
);

/** Up to three connections block while a fourth writes, sometimes in a transaction. */
export function blocked({ prng }: Draws): Step[] {
  const connection = prng.below(2) as 0 | 1;
  const drawn = Array.from({ length: 1 + prng.below(8) }, () => pick(prng, others)(prng));
  // Redis serves the keys that SWAPDB makes ready in no fixed order. If there is a SWAPDB, leave
  // out MOVE, so that no keys are moved to the other database.
  const isSwapped = drawn.some(([name]) => name === 'SWAPDB');
  const kept = drawn.filter(([name]) => !isSwapped || name !== 'MOVE');
  const commands = kept.map((words) => exact(...words));
  const { length } = commands;
  const start = prng.below(length);
  const end = start + prng.below(length - start + 1);
  const isWhole = prng.chance(0.6);
  const run = [exact('MULTI'), ...commands.slice(start, end), exact('EXEC')];
  const mixed = [...commands.slice(0, start), ...run, ...commands.slice(end)];
  const cleared = exact('DEL', 'b0', 'b1', 'b2');
  // XREADGROUP blocks only if the group exists.
  const grouped = prng.chance(0.4) ? [exact('XGROUP', 'CREATE', 'b0', 'g', '0', 'MKSTREAM')] : [];
  const elsewhere = [exact('SELECT', '1'), cleared, exact('SELECT', '0')];
  return [
    batchOn(connection, ...elsewhere, ...(prng.chance(0.8) ? [cleared] : []), ...grouped),
    {
      is: 'waiting',
      waiters: Array.from({ length: 1 + prng.below(waiterCount) }, () => pick(prng, waiters)(prng)),
      batch: batchOn(connection, ...(isWhole ? commands : mixed)),
      end: pick(prng, ['TIMEOUT', 'ERROR']),
    },
  ];
}
