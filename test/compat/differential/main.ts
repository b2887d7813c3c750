/**
 * Runs the differential test from the command line. See `options.ts` for the options.
 *
 *     node test/compat/differential/main.ts --commands 200000 --seed 7 --peer redis-server
 */
import { differential } from './differential.ts';
import { readOptions } from './options.ts';

const options = readOptions(process.argv.slice(2), process.env);
for (let i = 0; i < options.seeds; i++) {
  const report = await differential({ ...options, seed: options.seed + i });
  console.log(report.text);
  if (!report.isEqual) process.exit(1);
}
process.exit(0);
