/**
 * Decides which cached scripts keep their compiled code. That code is about 30 times as large as a
 * script's text, and clients may cache any number of scripts that they hardly ever run. A script
 * without code is compiled again when it is next run.
 *
 * The scripts that were compiled last keep their code. After that, only those that have run often
 * enough to repay a compilation keep it, up to a total size.
 *
 * (1) A script has code if and only if it is in one of the two queues.
 */
import type { LuaFunction } from '../lua/value.ts';

/** Applications with no more scripts than this never compile one twice. */
export const recentScriptsMax = 100;
const frequentRunsMin = 8;
/** The total size of the frequent scripts, in characters. Their code takes about 30 MB. */
const frequentSizeMax = 2_000_000;
/** What every script's code costs besides its text, and what a script from a template costs. */
const ownCodeSize = 300;
const sharedCodeSize = 64;

export interface Compilable {
  /** The source code without the shebang. */
  readonly body: string;
  main: LuaFunction | undefined;
  /** The number of runs since the script was cached, or since it left the frequent scripts. */
  runs: number;
}

export class CompiledScripts {
  /** Both queues have their oldest script first. */
  readonly #recent = new Set<Compilable>();
  readonly #frequent = new Set<Compilable>();
  #frequentSize = 0;

  /** Gives a script its code. Other scripts may lose theirs. */
  add(script: Compilable, main: LuaFunction): void {
    script.main = main;
    this.#recent.add(script);
    if (this.#recent.size <= recentScriptsMax) return;
    const [oldest] = this.#recent;
    if (oldest.runs >= frequentRunsMin) this.#promote(oldest);
    else this.remove(oldest);
  }

  remove(script: Compilable): void {
    if (this.#frequent.delete(script)) this.#frequentSize -= sizeOf(script);
    else this.#recent.delete(script);
    script.main = undefined;
  }

  #promote(script: Compilable): void {
    this.#recent.delete(script);
    this.#frequentSize += sizeOf(script);
    for (const oldest of this.#frequent) {
      if (this.#frequentSize <= frequentSizeMax) break;
      this.remove(oldest);
      oldest.runs = 0;
    }
    this.#frequent.add(script);
  }
}

function sizeOf({ body, main }: Compilable): number {
  return main?.code?.chunk.isTemplate === true ? sharedCodeSize : ownCodeSize + body.length;
}
