/**
 * The entry files of the presets for Vitest and Jest (`src/api/testkit/presets.ts`). They
 * refer to the rest of the package by relative paths, so the package can have any name.
 */

const vitest = `import { createRequire } from 'node:module';
import { beforeEach } from 'vitest';

const { setUpVitest } = createRequire(import.meta.url)('./main.cjs');
export const server = await setUpVitest(beforeEach);
export const loadModules = (...modules) =>
  globalThis[Symbol.for('starling.preset')].loadModules(modules);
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
const preset = () => globalThis[Symbol.for('starling.preset')];
// A set-up file loads this module before the server exists, and the tests get the same exports.
exports.server = preset()?.server ?? new Proxy({}, {
  get(_, name) {
    const value = preset()?.server[name];
    return typeof value === 'function' ? value.bind(preset().server) : value;
  },
});
exports.loadModules = async (...modules) => {
  if (preset() !== undefined) await preset().loadModules(modules);
  else (globalThis[Symbol.for('starling.preset.modules')] ??= []).push(...modules);
};
`;

function typesFrom(index: string): string {
  return `import type { RunningServer } from '${index}';

/** The server that \`REDIS_URL\` points to. It is reset before and after every test. */
export declare const server: RunningServer;
/**
 * Gives the server the commands of these results of \`defineModule\`. Call it in one of the
 * runner's \`setupFiles\`, because a server that is running restarts, which disconnects its
 * clients. Experimental.
 */
export declare function loadModules(
  ...modules: { name: string; commands: object }[]
): Promise<void>;
`;
}

/** File contents, by file name in the package. */
export const presetFiles: Readonly<Record<string, string>> = {
  'vitest.js': vitest,
  'vitest.d.ts': typesFrom('./index.js'),
  'jest.cjs': jest,
  'jest.d.cts': typesFrom('./index.cjs'),
};
