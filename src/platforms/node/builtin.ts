/**
 * Loads a built-in module on first use, so that servers that never need it start faster.
 *
 * `process.getBuiltinModule` exists only from Node 20.16 and 22.3, so older versions use
 * `createRequire`. `import()` is not used, because it is asynchronous and some test runners lack
 * it.
 */
import { createRequire } from 'node:module';

interface Builtins {
  'bun:jsc': { heapSize(): number };
  'node:child_process': typeof import('node:child_process');
  'node:crypto': typeof import('node:crypto');
  'node:http': typeof import('node:http');
  'node:https': typeof import('node:https');
  'node:net': typeof import('node:net');
  'node:tls': typeof import('node:tls');
  'node:zlib': typeof import('node:zlib');
}

export function builtin<Name extends keyof Builtins>(name: Name): Builtins[Name] {
  // The path plays no part in resolving a built-in module, but webpack would try to analyze it in a
  // direct call.
  return (
    process.getBuiltinModule?.(name) ??
    Reflect.apply(createRequire, undefined, [process.execPath])(name)
  );
}
