/** The manual's modules, which every server of the matrix loads. */
import { compileFunction } from 'node:vm';
import type { Platform } from '../../src/platform/platform.ts';
import { sampleCode, sampleNames } from '../system/module-samples.ts';

const modules = new Map(
  sampleNames.map((name) => {
    const module = { exports: {} };
    compileFunction(sampleCode(name), ['module'])(module);
    return [`/${name}.js`, module];
  }),
);

export const moduleArgs = [...modules.keys()].flatMap((path) => ['--loadmodule', path]);

export function withModules(platform: Platform): Platform {
  return {
    ...platform,
    loadModule: (path) => ({ exports: modules.get(path)?.exports, text: '' }),
  };
}
