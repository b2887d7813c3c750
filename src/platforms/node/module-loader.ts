/**
 * Loads a module's file with `require`. Unlike `import()`, that is synchronous, as the start of a
 * drop-in client's server must be, and it works in a script that has a code cache.
 */
import { readFileSync } from 'node:fs';
import Module from 'node:module';
import { byteText, unicodeText } from '../../common/base/byte-text.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { ModuleLoader } from '../../common/platform/module-loader.ts';
import { attempt } from './failures.ts';

const toolchainHint =
  "The server loads the file without the project's aliases and loaders. Bundle the file, or pass " +
  'the module in the modules option (open() then needs inline: true).';

export const nodeModuleLoader: ModuleLoader = (bytePath) => {
  const path = unicodeText(bytePath);
  const text = attempt(() => readFileSync(path, 'latin1'));
  if (text instanceof Failure) return text;
  try {
    // Jest's class extends Node's, and its own `require` cannot load an ES module.
    const base: Partial<typeof Module> | null = Object.getPrototypeOf(Module);
    const createRequire = base?.createRequire ?? Module.createRequire;
    // webpack would try to analyze a direct call.
    return { exports: Reflect.apply(createRequire, undefined, [path])(path), text };
  } catch (error) {
    return new Failure('EINVAL', byteText(causeOf(error)));
  }
};

function causeOf(error: unknown): string {
  const { code = '', message, name, stack } = Object(error) as NodeJS.ErrnoException;
  if (typeof message !== 'string') return 'it threw a value that is not an Error';
  const text = `${name}: ${message.split('\n', 1)[0]}`;
  if (code === 'ERR_REQUIRE_ASYNC_MODULE') {
    return 'A module and its imports must not use top-level await.';
  }
  if (/TYPESCRIPT_SYNTAX|TYPE_STRIPPING/.test(code) && !code.includes('INVALID')) {
    return `${text}. Compile the file to JavaScript.`;
  }
  if (/MODULE_NOT_FOUND|DIR_IMPORT/.test(code)) return `${text}. ${toolchainHint}`;
  if (/^(?:Cannot use import statement|Unexpected token 'export')/.test(message)) {
    return `${text}. In a CommonJS project, give an ES module the extension .mts or .mjs.`;
  }
  // A syntax error has its position before the message, and other errors in the first frame.
  const top = String(stack).split(/(?<=^\s+at .*)\n/m, 1)[0];
  const position = /(?:^|[ (])((?:file:|\/|[A-Z]:\\).*:\d+)\)?$/m.exec(top)?.[1];
  return position === undefined ? text : `${text} (${position})`;
}
