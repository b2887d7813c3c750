/**
 * The inputs of the benchmark: those of the command sweep, and ordinary calls of the commands for
 * which the sweep has only invalid or unusual ones. `test/sweep/template.ts` has the notation.
 */
import { families } from '../../test/sweep/families.ts';
import { modeFamilies } from '../../test/sweep/inputs/modes.ts';
import { type Family, fixturesOf, inputsOf, stepsOf } from '../../test/sweep/template.ts';

export interface Input {
  readonly family: string;
  /** The steps that build the data, which are not measured. */
  readonly setup: readonly string[];
  readonly steps: readonly string[];
  /** Multiplies the size. */
  readonly scale: number;
  /** False if a second call of a step would find other state, whatever its keys are. */
  readonly isRepeatable: boolean;
}

/** Stands for the number of a call within its pipeline. */
export const callNumber = '@@@';

const ordinary: Family = {
  fixtures: {
    text: 'SET :text <ab>',
    monday: 'PFADD :monday ( k# )',
    tuesday: 'PFADD :tuesday ( v# )',
  },
  inputs: `
    DIGEST :text
    PFCOUNT :monday :tuesday ; PFMERGE out :monday :tuesday
    INCR out ; DECR out ; INCRBY out 5 ; DECRBY out 5 ; INCREX out ; INCRBYFLOAT out 1.5
    INFO ; CONFIG GET * ; CONFIG GET maxmemory ; CLIENT LIST ; CLIENT INFO ; LATENCY HISTOGRAM
    COMMAND ; COMMAND DOCS ; COMMAND LIST ; COMMAND COUNT ; MODULE LIST ; FUNCTION LIST
    TIME ; ROLE ; LASTSAVE ; SELECT 0 ; WAIT 0 1 ; WAITAOF 0 0 1 ; AUTH default a
    SLOWLOG LEN ; LATENCY LATEST ; LATENCY HISTORY command ; LATENCY DOCTOR ; FUNCTION STATS
    ACL CAT ; ACL GENPASS ; ACL LOG ; ACL USERS ; ACL WHOAMI
    CLIENT ID ; CLIENT SETNAME a ; CLIENT GETNAME ; CLIENT SETINFO LIB-NAME a ; CLIENT GETREDIR
    CLIENT NO-EVICT OFF ; CLIENT NO-TOUCH OFF ; CLIENT REPLY ON ; CLIENT UNBLOCK 999999
    CLIENT PAUSE 0 WRITE ; CLIENT UNPAUSE ; CLIENT KILL ID 999999
    VADD out VALUES 2 1 1 a ; VSIM out ELE a`,
};

/** Collections that overlap only in part, scores with many digits, and a bitmap of 1.25 MB. */
const fivefold: Family = {
  fixtures: {
    bits: 'SET :bits <abcdefghijklmnopqrstuvwxy>',
    zeros: 'SETBIT :zeros $N00 1',
    weights: 'MSET ( w% % )',
    list: 'RPUSH :list ( % )',
    set: 'SADD :set ( k# )',
    others: 'SADD :others ( k#0 )',
    zset: 'ZADD :zset ( %.#%7 k# )',
    rivals: 'ZADD :rivals ( %.#%3 k#0 )',
  },
  inputs: `
    BITCOUNT :bits ; BITPOS :zeros 1 ; BITOP AND out :bits +bits
    SORT :list ; SORT :list ALPHA ; SORT :list LIMIT 0 10 DESC
    :weights ; SORT :list BY w* ; SORT :list BY w* LIMIT 0 10 GET w*
    ZRANGE :zset 0 -1 WITHSCORES
    SUNIONSTORE out :set :others
    ZUNIONSTORE out 2 :zset :rivals`,
};

export const inputs: readonly Input[] = [
  ...Object.entries({ ...families, ordinary })
    .filter(([name]) => !(name in modeFamilies))
    .flatMap(([name, one]) => inputsIn(name, one, 1)),
  ...inputsIn('fivefold', fivefold, 5),
];

/** Building a fixture is an input too. Inputs that need a replica are left out. */
function inputsIn(name: string, family: Family, scale: number): Input[] {
  const input = (line: string, fixtures: readonly string[]): Input => ({
    family: name,
    setup: [...new Set(fixtures)].flatMap((fixture) => validSteps(family.fixtures[fixture])),
    steps: validSteps(line).map((step) => step.replace(writtenIn(line), `$&${callNumber}`)),
    scale,
    isRepeatable: !/WATCH|SETUSER|TRACKING|HOTKEYS|FLUSHDB| SAVE|SLEEP| 0\.01/.test(line),
  });
  const lines = inputsOf(family).filter((line) => !line.includes('$P'));
  return [
    ...Object.values(family.fixtures).map((line) => input(line.replace(/ :\w+/g, ' out'), [])),
    ...lines.map((line) => input(line, fixturesOf(line))),
  ];
}

/** Matches the names of the keys or channels that an input creates. */
function writtenIn(line: string): RegExp {
  return /^(?:MSET|.?SUBSCRIBE)/.test(line) ? /k#/g : /\b(?:copy|out)\b/g;
}

/** Redis would run VSIM in a new thread, whose CPU time cannot be read after it has ended. */
function validSteps(line: string): string[] {
  const steps = stepsOf(line).filter(({ mustFail }) => !mustFail);
  return steps.map(({ template }) => template.replace(/^VSIM .*/, '$& NOTHREAD'));
}
