/** The script cache, indexed by SHA-1. */

import { asciiLower } from '../../common/base/ascii.ts';
import { sourceView } from '../../common/base/bytes.ts';
import { emptySlots } from '../../common/base/shapes.ts';
import type { Args } from '../engine/args.ts';
import { type Compilable, CompiledScripts } from './compiled-scripts.ts';

/**
 * The limit on cached scripts that were sent with EVAL and never with SCRIPT LOAD. A limit is
 * needed because some clients generate a new script for each call.
 */
const evalScriptsMax = 500;
/** The heap that a script takes without its text and code. */
const scriptBytes = 512;
const recentSlots = 128;
const textSlots = 1024;
/** The number of characters that choose a text's slot. */
const textSamples = 16;

export interface Script extends Compilable {
  readonly sha: string;
  /** `sha` as words, which are compared faster than bytes. */
  readonly shaWords: readonly number[];
  readonly text: string;
  readonly flags: number;
  /** A logical timestamp for LRU eviction. */
  lastUse: number;
}

type Victim = Pick<Script, 'lastUse' | 'sha'>;

export class ScriptCache {
  readonly #scripts = new Map<string, Script>();
  /** Evictable scripts: those that were not loaded with SCRIPT LOAD. */
  readonly #evictable = new Set<Script>();
  compiled = new CompiledScripts();
  /** Total size of the scripts' source code. */
  textBytes = 0;
  /** The heap that the scripts of SCRIPT LOAD take, and that the others take. */
  keptBytes = 0;
  #evictableBytes = 0;
  /** Number of EVAL scripts evicted. */
  evicted = 0;
  /** Called when a script is added or removed, or becomes exempt from eviction. */
  changed: ((sha: string) => void) | undefined;
  #uses = 0;
  /** The evictable scripts at some earlier time, the oldest last. Those used since are skipped. */
  #victims: Victim[] = [];
  #recent = emptySlots<Script>(recentSlots);
  #byText = emptySlots<Script>(textSlots);

  get size(): number {
    return this.#scripts.size;
  }

  get all(): Iterable<Script> {
    return this.#scripts.values();
  }

  find(sha: string): Script | undefined {
    return this.#scripts.get(asciiLower(sha));
  }

  /**
   * Finds the script whose SHA-1 is the 40-byte argument at `index`. If the script was used
   * recently, the lookup does not allocate a string.
   */
  findBy(args: Args, index: number): Script | undefined {
    const start = args.start(index);
    const slot = shaSlot(args.bytes[start], args.bytes[start + 1]);
    const recent = this.#recent[slot];
    if (recent !== undefined && hasSha(recent, args.bytes, start)) return recent;
    this.#recent[slot] = this.find(args.text(index));
    return this.#recent[slot];
  }

  /** Finds a recently used script by its text, which is much faster than computing the SHA-1. */
  findText(text: string): Script | undefined {
    const recent = this.#byText[textSlot(text)];
    return recent?.text === text ? recent : undefined;
  }

  noteText(script: Script): void {
    this.#byText[textSlot(script.text)] = script;
  }

  add(script: Script): void {
    this.use(script);
    this.#scripts.set(script.sha, script);
    this.#evictable.add(script);
    this.textBytes += script.body.length;
    this.#evictableBytes += cachedBytes(script.text);
    this.changed?.(script.sha);
    if (this.#evictable.size > evalScriptsMax) this.#forgetOldest();
  }

  /** Exempts the script from eviction. */
  keep(script: Script): void {
    if (!this.#evictable.delete(script)) return;
    this.#evictableBytes -= cachedBytes(script.text);
    this.keptBytes += cachedBytes(script.text);
    this.changed?.(script.sha);
  }

  /** Evicts scripts until the evictable ones fit in `bytesMax`, except for the one used last. */
  trim(bytesMax: number): void {
    while (this.#evictableBytes > bytesMax && this.#evictable.size > 1) this.#forgetOldest();
  }

  isEvictable(script: Script): boolean {
    return this.#evictable.has(script);
  }

  use(script: Script): void {
    script.lastUse = ++this.#uses;
  }

  /** Replaces the content with a copy of `other`, except for code, which belongs to a Lua state. */
  become(other: ScriptCache): void {
    if (other === this) return;
    this.clear();
    for (const script of other.#scripts.values()) {
      const own = { ...script, main: undefined };
      this.#scripts.set(own.sha, own);
      if (other.#evictable.has(script)) this.#evictable.add(own);
      this.changed?.(own.sha);
    }
    this.textBytes = other.textBytes;
    this.keptBytes = other.keptBytes;
    this.#evictableBytes = other.#evictableBytes;
    this.#uses = other.#uses;
  }

  clear(): void {
    for (const sha of this.#scripts.keys()) this.changed?.(sha);
    this.#scripts.clear();
    this.#evictable.clear();
    this.compiled = new CompiledScripts();
    this.#victims = [];
    this.textBytes = 0;
    this.keptBytes = 0;
    this.#evictableBytes = 0;
    this.#recent = emptySlots(recentSlots);
    this.#byText = emptySlots(textSlots);
  }

  #forgetOldest(): void {
    for (;;) {
      if (this.#victims.length === 0) {
        this.#victims = [...this.#evictable].map(({ lastUse, sha }) => ({ lastUse, sha }));
        this.#victims.sort((a, b) => b.lastUse - a.lastUse);
      }
      const { lastUse, sha } = this.#victims.pop() as Victim;
      const script = this.#scripts.get(sha);
      if (script?.lastUse !== lastUse || !this.#evictable.has(script)) continue;
      this.evicted++;
      this.remove(sha);
      return;
    }
  }

  remove(sha: string): void {
    const script = this.#scripts.get(sha);
    if (script === undefined) return;
    if (this.#evictable.delete(script)) this.#evictableBytes -= cachedBytes(script.text);
    else this.keptBytes -= cachedBytes(script.text);
    this.compiled.remove(script);
    this.#scripts.delete(sha);
    this.textBytes -= script.body.length;
    this.#recent[shaSlot(sha.charCodeAt(0), sha.charCodeAt(1))] = undefined;
    if (this.findText(script.text) === script) this.#byText[textSlot(script.text)] = undefined;
    this.changed?.(sha);
  }
}

export function cachedBytes(text: string): number {
  return scriptBytes + text.length;
}

/** Ignores case, so that a script can be in one slot only. */
function shaSlot(first: number, second: number): number {
  return ((first | 32) * 23 + (second | 32)) % recentSlots;
}

function textSlot(text: string): number {
  const step = Math.ceil(text.length / textSamples);
  let hash = text.length;
  for (let at = text.length - 1; at >= 0; at -= step) hash = (hash * 31 + text.charCodeAt(at)) | 0;
  return (hash >>> 0) % textSlots;
}

function hasSha({ shaWords }: Script, bytes: Uint8Array, start: number): boolean {
  const view = sourceView(bytes);
  for (let i = 0; i < shaWords.length; i++) {
    if (view.getInt32(start + 4 * i, true) !== shaWords[i]) return false;
  }
  return true;
}
