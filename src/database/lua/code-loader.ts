/**
 * Turns generated code into a function. `--disallow-code-generation-from-strings` disables the
 * `Function` constructor, so the platform can supply the runtime's own compiler.
 *
 * The code contains no constants or names, so Lua functions that differ only in those have the same
 * code. They share V8's compiled and optimized code through a cache.
 */
type Loaded = ReturnType<FunctionConstructor>;
type Loader = (code: string, parameters: string[]) => Loaded;

/** The cache is emptied when its code has this total length. */
const cachedLengthMax = 1024 * 1024;

const cache = new Map<string, Loaded>();
let cachedLength = 0;
let fallback: Loader | undefined;

export function useFallbackLoader(loader: Loader): void {
  fallback = loader;
}

/** Returns undefined if the runtime has no way to compile code. `parameters` must not vary. */
export function loadCode(code: string, parameters: string[]): Loaded | undefined {
  const known = cache.get(code);
  if (known !== undefined) return known;
  const loaded = compiled(code, parameters);
  if (loaded === undefined || code.length > cachedLengthMax) return loaded;
  if (cachedLength + code.length > cachedLengthMax) {
    cache.clear();
    cachedLength = 0;
  }
  cache.set(code, loaded);
  cachedLength += code.length;
  return loaded;
}

function compiled(code: string, parameters: string[]): Loaded | undefined {
  try {
    return new Function(...parameters, code);
  } catch (error) {
    if (error instanceof EvalError) return fallback?.(code, parameters);
    throw error;
  }
}
