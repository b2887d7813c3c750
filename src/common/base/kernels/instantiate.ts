/**
 * Loads a WebAssembly module that has its own memory. Every caller has a fallback in JavaScript.
 */
import { systemMemory } from '../system-memory.ts';

declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: unknown };
};

/** Returns the module's exports, or undefined if it cannot run here. */
export function instantiate<Exports>(bytes: readonly number[]): Exports | undefined {
  // The memory takes 10 GiB of address space.
  if (systemMemory.isLimited) return undefined;
  try {
    return new WebAssembly.Instance(new WebAssembly.Module(Uint8Array.from(bytes)))
      .exports as Exports;
  } catch {
    // Node has no WebAssembly without a JIT, and CPUs from before 2008 lack the SIMD instructions.
    return undefined;
  }
}
