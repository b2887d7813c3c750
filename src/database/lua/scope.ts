/** Resolves names to variables, and enforces Lua's limits on locals and upvalues. */
import type { Lexer } from './lexer.ts';
import type { FunctionBody, Variable } from './syntax.ts';

const localsMax = 200;
const upvaluesMax = 60;

/** The scope of a function that is being parsed. */
class FunctionScope {
  readonly body: FunctionBody;
  readonly outer: FunctionScope | undefined;
  /** The variables in scope. A later one shadows an earlier one with the same name. */
  readonly visible: Variable[] = [];
  /** The number of tokens before this function, and in its inner functions. */
  earlierTokens = 0;
  innerTokens = 0;
  /** The number of registers that PUC Lua uses for the control variables of enclosing loops. */
  hidden = 0;
  loops = 0;

  constructor(body: FunctionBody, outer: FunctionScope | undefined) {
    this.body = body;
    this.outer = outer;
  }
}

export interface ResolvedVariable {
  readonly variable: Variable;
  readonly isUpvalue: boolean;
}

export class Scopes {
  /** The names of the global variables that the chunk refers to. */
  readonly globalNames = new Set<string>();
  readonly #lexer: Lexer;
  #current: FunctionScope | undefined;

  constructor(lexer: Lexer) {
    this.#lexer = lexer;
  }

  get body(): FunctionBody {
    return this.#scope.body;
  }

  get #scope(): FunctionScope {
    return this.#current as FunctionScope;
  }

  enterFunction(body: FunctionBody): void {
    this.#current = new FunctionScope(body, this.#current);
    this.#current.earlierTokens = this.#lexer.tokenCount;
  }

  leaveFunction(): void {
    const { body, outer, earlierTokens, innerTokens } = this.#scope;
    const count = this.#lexer.tokenCount - earlierTokens;
    body.tokenCount = count - innerTokens;
    if (outer !== undefined) outer.innerTokens += count;
    this.#current = outer;
  }

  /**
   * Creates a variable that is not in scope until `activate` is called. `pending` is the number of
   * earlier variables in the same declaration, which are not in scope yet either.
   */
  create(name: string, pending: number): Variable {
    const { visible, hidden } = this.#scope;
    this.#limit(visible.length + hidden + pending + 1, localsMax, 'local variables');
    return { name, isAssigned: false, isCaptured: false, isCounter: false, constant: undefined };
  }

  activate(variables: readonly Variable[]): void {
    this.#scope.visible.push(...variables);
  }

  /** Runs `read` in a new block scope. */
  block<T>(read: () => T): T {
    const { visible } = this.#scope;
    const count = visible.length;
    const result = read();
    visible.length = count;
    return result;
  }

  /** Like `block`, for a loop. `hidden` is the number of the loop's internal control variables. */
  loop<T>(hidden: number, read: () => T): T {
    const scope = this.#scope;
    scope.loops++;
    scope.hidden += hidden;
    const result = this.block(read);
    scope.hidden -= hidden;
    scope.loops--;
    return result;
  }

  get isInLoop(): boolean {
    return this.#scope.loops > 0;
  }

  /** Resolves a name in the current scope. Returns undefined for a global. */
  find(name: string): ResolvedVariable | undefined {
    for (let scope = this.#current; scope !== undefined; scope = scope.outer) {
      const { visible } = scope;
      let at = visible.length - 1;
      while (at >= 0 && visible[at].name !== name) at--;
      if (at < 0) continue;
      const variable = visible[at];
      const isUpvalue = scope !== this.#current;
      if (isUpvalue) this.#capture(variable, scope);
      return { variable, isUpvalue };
    }
    this.globalNames.add(name);
    return undefined;
  }

  /**
   * Adds the variable as an upvalue to every function between the variable's use and its
   * declaration.
   */
  #capture(variable: Variable, owner: FunctionScope): void {
    variable.isCaptured = true;
    for (let scope = this.#scope; scope !== owner; scope = scope.outer as FunctionScope) {
      const { upvalues } = scope.body;
      if (!upvalues.includes(variable)) upvalues.push(variable);
      this.#limit(upvalues.length, upvaluesMax, 'upvalues', scope.body);
    }
  }

  #limit(count: number, max: number, what: string, body: FunctionBody = this.body): void {
    if (count <= max) return;
    const owner = body.line === 0 ? 'main function' : `function at line ${body.line}`;
    this.#lexer.failWithoutToken(`${owner} has more than ${max} ${what}`);
  }
}
