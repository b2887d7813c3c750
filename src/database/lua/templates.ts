/**
 * Compiles scripts that differ only in their literals once. Some clients write their values into a
 * script's text, so that each call has a new text.
 *
 * Scripts with the same tokens on the same lines have the same *shape*. The literals that have
 * varied within a shape become *placeholders*, which the shared code reads at run time. A new text
 * then needs only the lexer.
 *
 * (1) A script behaves as if it had been compiled alone, including its error messages.
 * (2) No function outlives the run of its script, so the state holds the literals of one script.
 */
import { type Compiler, compile, compileChunk } from './compiler.ts';
import { LuaError } from './error.ts';
import type { FunctionCode } from './function-code.ts';
import type { Heap } from './heap.ts';
import { Lexer, tokens } from './lexer.ts';
import type { LuaFunction } from './value.ts';

const templatesMax = 64;
const textLengthMax = 16 * 1024;
/** Also bounds the depth of arithmetic that a placeholder keeps from being folded. */
const tokensMax = 1500;

type Literal = string | number;

interface Shape {
  readonly key: string;
  readonly literals: readonly Literal[];
}

interface Template {
  /** The literals of the first script. */
  readonly literals: readonly Literal[];
  readonly placeholders: Set<number>;
  /** Undefined if the placeholders would break invariant (1). */
  code: FunctionCode | undefined;
}

export class Templates {
  readonly #name: string;
  readonly #compiler: Compiler;
  #templates = new Map<string, Template>();

  constructor(name: string, compiler: Compiler) {
    this.#name = name;
    this.#compiler = compiler;
  }

  /** Like `compile` in `compiler.ts`. */
  compile(text: string): LuaFunction {
    const { env, linkage } = this.#compiler;
    const shape = text.length <= textLengthMax ? shapeOf(text, linkage.R.heap) : undefined;
    const code = shape && this.#codeOf(text, shape);
    if (shape === undefined || code === undefined) return compile(text, this.#name, this.#compiler);
    return code.close(env, shape.literals);
  }

  #codeOf(text: string, { key, literals }: Shape): FunctionCode | undefined {
    const template = this.#templates.get(key);
    if (template === undefined) {
      const { code } = compileChunk(text, this.#name, this.#compiler, undefined);
      // After `clear`, V8 would keep the old templates until its next full garbage collection.
      if (this.#templates.size === templatesMax) this.#templates = new Map();
      this.#templates.set(key, { literals, placeholders: new Set(), code });
      return code;
    }
    if (template.code === undefined) return undefined;
    const { placeholders } = template;
    const count = placeholders.size;
    for (let i = 0; i < literals.length; i++) {
      if (literals[i] !== template.literals[i]) placeholders.add(i);
    }
    if (placeholders.size === count) return template.code;
    // The old code lacks the new placeholders, and compiling can run out of memory.
    template.code = undefined;
    const { code, pinned } = compileChunk(text, this.#name, this.#compiler, placeholders);
    if (pinned.size === 0) template.code = code;
    return template.code;
  }
}

/** Returns undefined if the text has too many tokens or an invalid one. */
function shapeOf(text: string, heap: Heap): Shape | undefined {
  const literals: Literal[] = [];
  let key = '';
  try {
    for (const lexer = new Lexer(text, '', heap); lexer.token !== tokens.end; lexer.next()) {
      if (lexer.tokenCount > tokensMax) return undefined;
      const { line, token, value } = lexer;
      if (line !== lexer.lastLine) key += `\n${line}`;
      key += ` ${token === tokens.name ? value : token}`;
      if (token === tokens.number || token === tokens.string) literals.push(value);
    }
  } catch (error) {
    // The parser may find an earlier error.
    if (error instanceof LuaError) return undefined;
    throw error;
  }
  return { key, literals };
}
