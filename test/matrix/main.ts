/**
 * Runs the matrix. The arguments are `[CASES] [--commands COMMANDS] [--seed N] [--until-failure]`.
 * CASES and COMMANDS are regular expressions that select a part of it.
 */
import { parseArgs } from 'node:util';
import { caseNames, runNamed } from './matrix.ts';
import { table } from './table.ts';
import { replyOf } from './traffic.ts';

const problemsShownMax = 12;
const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    commands: { type: 'string' },
    seed: { type: 'string' },
    'until-failure': { type: 'boolean' },
  },
});
const [pattern = ''] = positionals;
const { commands = '', seed = '1' } = values;
const names = caseNames.filter((name) => new RegExp(pattern).test(name));
const neverSucceeded = new Set(table);
let failed = 0;
let requests = 0;
let errors = 0;

for (const name of names) {
  const { exchanges, problems } = runNamed(name, Number(seed), new RegExp(commands));
  requests += exchanges.length;
  for (const { client, request } of exchanges) {
    if (replyOf(request, client).is === 'error') errors++;
    else neverSucceeded.delete(request.entry);
  }
  console.log(`${name}: ${problems.length === 0 ? 'ok' : `${problems.length} problems`}`);
  for (const problem of problems.slice(0, problemsShownMax)) console.log(`  ${problem}`);
  if (problems.length > 0) failed++;
  if (failed > 0 && values['until-failure']) break;
}
console.log(
  `${failed} of ${names.length} cases failed, with ${requests} requests, ${errors} of them refused`,
);
if (names.length === caseNames.length && commands === '') {
  console.log(`Only errors from: ${[...neverSucceeded].map(({ name }) => name).join(' ')}`);
}
process.exitCode = failed === 0 && names.length > 0 ? 0 : 1;
