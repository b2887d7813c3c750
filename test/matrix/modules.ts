/** The manual's modules, which every server of the matrix loads. */
import { compileFunction } from 'node:vm';
import type { Platform } from '../../src/common/platform/platform.ts';
import { sampleCode, sampleNames } from '../system/module-samples.ts';

const modules = new Map(
  sampleNames.map((name) => {
    const module = { exports: {} };
    compileFunction(sampleCode(name), ['module'])(module);
    return [`/${name}.js`, module];
  }),
);

export const moduleArgs = [...modules.keys()].flatMap((path) => ['--loadmodule', path]);

/** A server that loads this module has `RELAY key JSON`, which runs the command in JSON. */
export const relayPath = '/relay.js';
const relay = {
  name: 'relay',
  commands: {
    relay: {
      access: 'write',
      keys: 1,
      args: ['string'],
      run: (redis: { call(...words: string[]): unknown }, _keys: string[], [words]: string[]) =>
        redis.call(...JSON.parse(words)),
    },
  },
};

export function withModules(platform: Platform): Platform {
  return {
    ...platform,
    loadModule: (path) => ({
      exports: path === relayPath ? { default: relay } : modules.get(path)?.exports,
      text: '',
    }),
  };
}
