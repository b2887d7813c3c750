/** Three versions of the manual's module `limit`, and traffic that calls it. */
import assert from 'node:assert/strict';
import { blocksFor } from '../compat/manual/blocks.ts';

export type Change = 'first' | 'compatible' | 'incompatible';

const [shown] = blocksFor('test/system/module-releases.ts', 'embedding/modules.md');
const incompatible = shown.slice(
  shown.indexOf('defineModule({') + 'defineModule'.length,
  shown.lastIndexOf(';'),
);
const first = incompatible
  .replace('version: 2', 'version: 1')
  .replace('compatibleSince: 2,', '')
  .replace('[seconds, limit]', '[limit, seconds]');
const compatible = first
  .replace('version: 1', 'version: 2')
  .replace('run:', "optional: ['string'], run:");

/** Each is an expression. */
export const moduleCode: Readonly<Record<Change, string>> = { first, compatible, incompatible };

/**
 * An application's code, which sets a limit of 5 for 3,600 seconds under new keys until its input
 * ends. It prints each outcome that differs from the one before. `connect` defines `client`.
 */
export function trafficCode(change: Change, connect: string): string {
  return `import { commandsOf } from 'starling/module';
    const module = ${moduleCode[change]};
    ${connect}
    const limit = commandsOf(module, client);
    let isOver = false;
    stay().on('end', () => (isOver = true));
    for (let i = 0, last; !isOver; i++) {
      const args = ${change === 'incompatible' ? '[3600, 5]' : '[5, 3600]'};
      const outcome = await limit.set(['${change}:' + i], args).catch(({ message }) => message);
      if (outcome !== last) console.log((last = outcome));
      await new Promise((resolve) => setTimeout(resolve, 1));
    }
    await close();`;
}

/** Checks every write of the traffic, and that each of the versions has made one. */
export async function expectRightWrites(
  call: (...words: [string, ...string[]]) => Promise<unknown>,
  change: Change,
): Promise<void> {
  const keys = (await call('KEYS', '*')) as string[];
  assert.deepEqual(new Set(keys.map((key) => key.split(':')[0])), new Set(['first', change]));
  assert.deepEqual(new Set((await call('MGET', ...keys)) as string[]), new Set(['5']));
}

export const refusal = (caller: number, server: number): string =>
  `WRONGVERSION 'limit.set' changed incompatibly in version 2: the caller has version ${caller} ` +
  `of the module 'limit', and the server has version ${server}`;

export const warningsIn = (errors: string): string[] => errors.match(/StarlingWarning: .*/g) ?? [];
