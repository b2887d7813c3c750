#!/usr/bin/env node
/**
 * A single executable that runs any of Starling's programs, selected by its first argument or its
 * own file name. See `src/apps/programs/joint-program.ts`.
 */
import { realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { buildName } from '../../database/engine/version.ts';
import { hasHelperOption, helperOption } from '../../platforms/node/mount/messages.ts';
import { assetOf, isStandaloneExecutable } from '../../platforms/node/standalone-executable.ts';
import { choose, type ProgramName, usage } from '../programs/joint-program.ts';

const programs: Readonly<Record<ProgramName, () => Promise<unknown>>> = {
  server: () => import('./starling-server.ts'),
  sentinel: () => import('./starling-sentinel.ts'),
  cli: () => import('./starling-cli.ts'),
  benchmark: () => import('./starling-benchmark.ts'),
  'check-aof': () => import('./starling-check-aof.ts'),
  'check-rdb': () => import('./starling-check-rdb.ts'),
  backup: () => import('./starling-backup.ts'),
  doctor: () => import('./starling-doctor.ts'),
  compare: () => import('./starling-compare.ts'),
  cluster: () => import('./starling-cluster.ts'),
  lab: () => import('./starling-lab.ts'),
};

const [runtime, own, ...words] = process.argv;
const choice = choose([own, ...words]);
const license = choice === undefined && words[0] === '--license' ? assetOf('LICENSE') : undefined;
if (isStandaloneExecutable()) Reflect.set(globalThis, hasHelperOption, true);
if (words[0] === helperOption) {
  void import('../../platforms/node/mount/helper-main.ts');
} else if (license !== undefined) {
  process.stdout.write(license);
} else if (choice === undefined && (words[0] === '--version' || words[0] === '-v')) {
  process.stdout.write(`starling ${buildName}\n`);
} else if (choice === undefined) {
  const isAsked = words.length === 0 || words[0] === '--help' || words[0] === '-h';
  (isAsked ? process.stdout : process.stderr).write(usage);
  if (isAsked && isStandaloneExecutable())
    process.stdout.write('Run with --license to print the licenses.\n');
  process.exitCode = isAsked ? 0 : 1;
} else {
  // The name that the program sees in argv. A server uses it to re-execute itself.
  const file = `starling-${choice.name}`;
  const name =
    choice.calledAs ??
    (isStandaloneExecutable() ? file : join(dirname(realpathSync(own)), `${file}.js`));
  process.argv.splice(0, process.argv.length, runtime, name, ...choice.args);
  void programs[choice.name]();
}
