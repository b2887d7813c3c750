/**
 * Turns generated code into a function. `--disallow-code-generation-from-strings` disables the
 * `Function` constructor, so the platform can supply the runtime's own compiler.
 */
type Loaded = ReturnType<FunctionConstructor>;
type Loader = (code: string, parameters: string[]) => Loaded;

let fallback: Loader | undefined;

export function useFallbackLoader(loader: Loader): void {
  fallback = loader;
}

/** Returns undefined if the runtime has no way to compile code. */
export function loadCode(code: string, parameters: string[]): Loaded | undefined {
  try {
    return new Function(...parameters, code);
  } catch (error) {
    if (error instanceof EvalError) return fallback?.(code, parameters);
    throw error;
  }
}
