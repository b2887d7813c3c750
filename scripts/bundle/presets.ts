/**
 * The entry files of the presets for Vitest and Jest (`src/testkit/presets.ts`). They
 * refer to the rest of the package by relative paths, so the package can have any name.
 */

const vitest = `import { createRequire } from 'node:module';
import { beforeEach } from 'vitest';

const { setUpVitest } = createRequire(import.meta.url)('./main.cjs');
export const server = await setUpVitest(beforeEach);
`;

/**
 * The text of `jest.cjs`. Jest loads that file as the test environment, and again inside the
 * sandbox when a test imports `server`. A strict package manager does not make
 * `jest-environment-node` visible to this package. That module is therefore resolved from Jest's
 * runner, which has it as a dependency.
 */
const jest = `'use strict';
Object.defineProperty(exports, '__esModule', { value: true });
exports.default = function RedisEnvironment(config, context) {
  const fromRunner = require('node:module').createRequire(config.projectConfig.runner);
  let base;
  try {
    base = fromRunner('jest-environment-node');
  } catch {
    base = require('jest-environment-node');
  }
  return new (require('./main.cjs').jestEnvironment(base.TestEnvironment))(config, context);
};
exports.server = globalThis[Symbol.for('starling.preset')]?.server;
`;

function typesFrom(index: string): string {
  return `import type { RunningServer } from '${index}';

/** The server that \`REDIS_URL\` points to. It is reset before and after every test. */
export declare const server: RunningServer;
`;
}

/** File contents, by file name in the package. */
export const presetFiles: Readonly<Record<string, string>> = {
  'vitest.js': vitest,
  'vitest.d.ts': typesFrom('./index.js'),
  'jest.cjs': jest,
  'jest.d.cts': typesFrom('./index.cjs'),
};
