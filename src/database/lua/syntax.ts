/**
 * The syntax tree of a chunk. Variables are resolved; their names are kept for error messages. A
 * node has the line number that PUC Lua gives to the corresponding instruction, so that errors
 * report the same lines as in PUC Lua.
 */
import type { LuaObject, LuaValue } from './value.ts';

export interface Chunk {
  readonly body: FunctionBody;
  /** The names of the global variables that the chunk refers to. */
  readonly globalNames: ReadonlySet<string>;
  /** The placeholders that could change an error message, and should be constants instead. */
  readonly pinned: ReadonlySet<number>;
}

/** A local variable or a parameter. */
export interface Variable {
  readonly name: string;
  /** True if the variable is assigned after its declaration. */
  isAssigned: boolean;
  /** True if an inner function uses the variable. */
  isCaptured: boolean;
  /**
   * True for the variable of a numeric `for` loop if the body never assigns to it. Such a variable
   * is always a number.
   */
  isCounter: boolean;
  /** The variable's value, if the code generator has found it to be constant (`bindings.ts`). */
  constant: LuaObject | undefined;
}

export interface FunctionBody {
  readonly parameters: Variable[];
  readonly isVariadic: boolean;
  /**
   * The implicit `arg` of a vararg function. It holds the extra arguments unless the function's
   * body uses `...`.
   */
  readonly arg: Variable | undefined;
  usesVarargs: boolean;
  /** The variables of outer functions that this function or its inner functions use. */
  readonly upvalues: Variable[];
  /** The variable that `local function` declares for this function. */
  self: Variable | undefined;
  /** The number of the function's tokens, without those of inner functions. */
  tokenCount: number;
  block: Block;
  readonly line: number;
  /** The line of the function's last token, which is also the line of the implicit return. */
  endLine: number;
}

export type Block = readonly Statement[];

/**
 * The `line` of a constant or variable is the line of the instruction that loads it. PUC Lua may
 * emit that instruction only after reading the next token, so the parser may update the line.
 */
export type Expression =
  | { readonly is: 'constant'; readonly value: LuaValue; line: number }
  /** Stands for the chunk's literal number `index`, which is given at run time (`templates.ts`). */
  | { readonly is: 'placeholder'; readonly index: number }
  | { readonly is: 'variadic'; readonly line: number }
  | { readonly is: 'function'; readonly body: FunctionBody }
  | { readonly is: 'local'; readonly variable: Variable; readonly isUpvalue: boolean; line: number }
  | { readonly is: 'global'; readonly name: string; line: number }
  | IndexExpression
  | CallExpression
  | { readonly is: 'parentheses'; readonly inner: Expression }
  | { readonly is: 'and' | 'or'; readonly left: Expression; readonly right: Expression }
  | BinaryExpression
  | UnaryExpression
  | TableExpression
  /** A value that the code generator (`function-writer.ts`) has put into a register. */
  | { readonly is: 'temporary'; readonly code: string; readonly origin: Expression };

export interface IndexExpression {
  readonly is: 'index';
  readonly object: Expression;
  readonly key: Expression;
  line: number;
}

export interface CallExpression {
  readonly is: 'call';
  readonly called: Expression;
  /** The method name in `object:method()`. In that case `called` is the object. */
  readonly method: string | undefined;
  readonly args: readonly Expression[];
  readonly line: number;
  /** The line of the call's last token. */
  readonly endLine: number;
}

export type BinaryOperator =
  '+' | '-' | '*' | '/' | '%' | '^' | '..' | '==' | '~=' | '<' | '<=' | '>' | '>=';

export interface BinaryExpression {
  readonly is: 'binary';
  readonly operator: BinaryOperator;
  readonly left: Expression;
  readonly right: Expression;
  readonly line: number;
}

export interface UnaryExpression {
  readonly is: 'unary';
  readonly operator: '-' | 'not' | '#';
  readonly operand: Expression;
  readonly line: number;
}

export interface TableExpression {
  readonly is: 'table';
  /** An item without a key is the next list element. */
  readonly items: readonly {
    readonly key: Expression | undefined;
    readonly value: Expression;
    readonly line: number;
  }[];
  readonly line: number;
  readonly endLine: number;
}

export type Target = Extract<Expression, { is: 'local' | 'global' | 'index' }>;

export type Statement =
  | {
      readonly is: 'declare';
      readonly variables: readonly Variable[];
      readonly values: readonly Expression[];
      readonly line: number;
    }
  /** `local function`. The variable is already in scope inside the function's body. */
  | { readonly is: 'declare-function'; readonly variable: Variable; readonly body: FunctionBody }
  | {
      readonly is: 'assign';
      readonly targets: readonly Target[];
      readonly values: readonly Expression[];
      readonly line: number;
    }
  | { readonly is: 'call'; readonly call: CallExpression }
  | { readonly is: 'block'; readonly block: Block }
  | {
      readonly is: 'while';
      readonly condition: Expression;
      readonly block: Block;
      readonly line: number;
      /** The line where the body ends and jumps back to the condition. */
      readonly endLine: number;
    }
  | {
      readonly is: 'repeat';
      readonly block: Block;
      readonly condition: Expression;
      readonly line: number;
    }
  | {
      readonly is: 'if';
      readonly arms: readonly Arm[];
      readonly otherwise: Block | undefined;
    }
  | NumericFor
  | GenericFor
  | { readonly is: 'return'; readonly values: readonly Expression[]; readonly line: number }
  | { readonly is: 'break'; readonly line: number };

export interface Arm {
  readonly condition: Expression;
  readonly block: Block;
  /** The line where the block ends and jumps over the remaining branches of the `if`. */
  readonly endLine: number;
}

export interface NumericFor {
  readonly is: 'numeric-for';
  readonly variable: Variable;
  readonly from: Expression;
  readonly to: Expression;
  readonly step: Expression | undefined;
  readonly block: Block;
  readonly line: number;
  /** The line of the loop test. */
  readonly loopLine: number;
}

export interface GenericFor {
  readonly is: 'generic-for';
  readonly variables: readonly Variable[];
  readonly values: readonly Expression[];
  readonly block: Block;
  readonly line: number;
  /** The line at which the loop starts, after `do`. */
  readonly startLine: number;
}
