/**
 * Decides which cached scripts keep their compiled code. That code is 30 to 80 times as large as a
 * script's text, and clients may cache any number of scripts that they hardly ever run. A script
 * without code is compiled again when it is next run.
 *
 * The scripts that were compiled last keep their code. After that, only those that have run more
 * than once keep it, up to a share of the heap. When that share is used up, a script can only
 * replace one that is idle. Otherwise, scripts that are called in rotation would all lose their
 * code just before they need it.
 *
 * The share is compared with an estimate, which dense code can exceed several times over. Scripts
 * therefore also lose their code when the heap is measured and found to be full.
 *
 * (1) A script has code if and only if it is in one of the two queues.
 */
import type { FunctionCode } from '../lua/function-code.ts';
import type { LuaFunction } from '../lua/value.ts';

/** An application with no more scripts than this never has one compiled twice. */
const recentScriptsMax = 100;
const frequentRunsMin = 2;
/** Estimates for a script's code, and for each script that shares the code of a template. */
const codeBytes = { base: 4000, perCharacter: 20, shared: 500 };

export interface Compilable {
  /** The source code without the shebang. */
  readonly body: string;
  main: LuaFunction | undefined;
  /** The number of runs since the script was cached, or since it last competed for room. */
  runs: number;
}

export class CompiledScripts {
  /** Both queues have their oldest script first. */
  readonly #recent = new Set<Compilable>();
  readonly #frequent = new Set<Compilable>();
  #frequentBytes = 0;
  /** The templates whose code the frequent scripts keep alive. Each counts once. */
  readonly #templates = new Map<FunctionCode, { readonly bytes: number; scripts: number }>();

  /** Gives a script its code. Others may lose theirs, to keep the frequent ones in `bytesMax`. */
  add(script: Compilable, main: LuaFunction, bytesMax: number): void {
    script.main = main;
    this.#recent.add(script);
    if (this.#recent.size <= recentScriptsMax) return;
    const [oldest] = this.#recent;
    if (oldest.runs >= frequentRunsMin) this.#promote(oldest, bytesMax);
    else this.remove(oldest);
  }

  remove(script: Compilable): void {
    if (this.#frequent.delete(script)) this.#frequentBytes -= this.#count(script, -1);
    else this.#recent.delete(script);
    script.main = undefined;
  }

  /** Frees the code of the frequent scripts, or else of the recent. False if there is none. */
  drop(): boolean {
    const scripts = this.#frequent.size > 0 ? this.#frequent : this.#recent;
    if (scripts.size === 0) return false;
    for (const script of scripts) this.remove(script);
    return true;
  }

  #promote(script: Compilable, bytesMax: number): void {
    this.#recent.delete(script);
    this.#frequent.add(script);
    this.#frequentBytes += this.#count(script, 1);
    while (this.#frequentBytes > bytesMax) {
      const [oldest] = this.#frequent;
      if (oldest.runs === 0) {
        this.remove(oldest);
        continue;
      }
      // The oldest script is in use, so it moves to the back and the new one has to go.
      oldest.runs = script.runs = 0;
      this.#frequent.delete(oldest);
      this.#frequent.add(oldest);
      this.remove(script);
    }
  }

  /** Counts a script in or out, and returns the memory that this takes or frees. */
  #count({ body, main }: Compilable, change: 1 | -1): number {
    const bytes = codeBytes.base + codeBytes.perCharacter * body.length;
    const code = main?.code;
    if (code?.chunk.isTemplate !== true) return bytes;
    // Each script has its own literals, which can be as long as its text.
    const ownBytes = codeBytes.shared + body.length;
    const template = this.#templates.get(code) ?? { bytes, scripts: 0 };
    const wasUnused = template.scripts === 0;
    template.scripts += change;
    if (template.scripts === 0) this.#templates.delete(code);
    else this.#templates.set(code, template);
    return wasUnused || template.scripts === 0 ? ownBytes + template.bytes : ownBytes;
  }
}
