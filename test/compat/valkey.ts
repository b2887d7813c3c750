/** Valkey 9 or later for tests, from `STARLING_VALKEY` or PATH. */
import { spawnSync } from 'node:child_process';

export const valkey = process.env.STARLING_VALKEY ?? 'valkey-server';
const version = spawnSync(valkey, ['--version'], { encoding: 'utf8' }).stdout ?? '';
const isThere = Number(/v=(\d+)/.exec(version)?.[1]) >= 9;
/** The reason for skipping the tests that need Valkey, or false if they can run. */
export const skipWithoutValkey = isThere
  ? false
  : 'no valkey-server 9 on PATH or in STARLING_VALKEY';
