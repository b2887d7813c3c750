/** Parses expressions, and provides the token helpers that the whole parser uses. */

import { pow } from '../../common/base/portable-math/precise.ts';
import { type Lexer, tokens, tokenText } from './lexer.ts';
import { modulo } from './operators.ts';
import { Scopes } from './scope.ts';
import type {
  BinaryOperator,
  Block,
  CallExpression,
  Expression,
  FunctionBody,
  TableExpression,
  Target,
} from './syntax.ts';
import { isTrue } from './value.ts';

/** The maximum nesting depth of the syntax. */
const depthMax = 200;

/** The left and right binding priority of each operator. */
const priorities = new Map<string, readonly [left: number, right: number]>(
  Object.entries<[number, number]>({
    '+': [6, 6],
    '-': [6, 6],
    '*': [7, 7],
    '/': [7, 7],
    '%': [7, 7],
    '^': [10, 9],
    '..': [5, 4],
    '~=': [3, 3],
    '==': [3, 3],
    '<': [3, 3],
    '<=': [3, 3],
    '>': [3, 3],
    '>=': [3, 3],
    and: [2, 2],
    or: [1, 1],
  }),
);
const unaryPriority = 8;

export abstract class ExpressionParser {
  protected readonly lexer: Lexer;
  protected readonly scopes: Scopes;
  protected depth = 0;
  protected readonly pinned = new Set<number>();
  readonly #placeholders: ReadonlySet<number> | undefined;
  #literalCount = 0;

  constructor(lexer: Lexer, placeholders: ReadonlySet<number> | undefined) {
    this.lexer = lexer;
    this.#placeholders = placeholders;
    this.scopes = new Scopes(this.lexer);
  }

  /** Parses the statements of a function's body. */
  protected abstract statements(): Block;

  protected enter(): void {
    if (++this.depth > depthMax) this.lexer.failWithoutToken('chunk has too many syntax levels');
  }

  protected leave(): void {
    this.depth--;
  }

  /** Skips the token if it is the current one. */
  protected test(token: string): boolean {
    if (this.lexer.token !== token) return false;
    this.lexer.next();
    return true;
  }

  protected check(token: string): void {
    if (this.lexer.token !== token) this.lexer.fail(`'${tokenText(token)}' expected`);
  }

  protected expect(token: string): void {
    this.check(token);
    this.lexer.next();
  }

  /** Expects the closing `token` that matches the `opening` token on `line`. */
  protected match(token: string, opening: string, line: number): void {
    if (this.test(token)) return;
    if (line === this.lexer.line) this.check(token);
    this.lexer.fail(`'${token}' expected (to close '${opening}' at line ${line})`);
  }

  protected name(): string {
    this.check(tokens.name);
    const name = this.lexer.value as string;
    this.lexer.next();
    return name;
  }

  protected expressions(): Expression[] {
    const found = [this.expression()];
    while (this.test(',')) {
      this.load(found.at(-1));
      found.push(this.expression());
    }
    return found;
  }

  protected expression(): Expression {
    return this.#operation(0);
  }

  /**
   * Sets the expression's line to the line of the last token read. Call this at the point where PUC
   * Lua (the reference implementation) emits the instruction that loads the expression, so that our
   * line numbers match PUC Lua's.
   */
  protected load(expression: Expression | undefined): void {
    const { lastLine } = this.lexer;
    switch (expression?.is) {
      case 'constant':
      case 'global':
      case 'index':
      case 'local':
        expression.line = lastLine;
    }
  }

  /** Parses a variable name and resolves it. */
  protected variable(): Target {
    const name = this.name();
    const found = this.scopes.find(name);
    const line = this.lexer.lastLine;
    return found === undefined ? { is: 'global', name, line } : { is: 'local', ...found, line };
  }

  /** Parses an expression, and stops at the first operator whose priority is `limit` or lower. */
  #operation(limit: number): Expression {
    const { lexer } = this;
    this.enter();
    let left = this.#operand();
    for (;;) {
      const operator = lexer.token;
      const priority = priorities.get(operator);
      if (priority === undefined || priority[0] <= limit) break;
      lexer.next();
      this.load(left);
      const right = this.#operation(priority[1]);
      if (operator === 'and' || operator === 'or') {
        this.#pin(left);
        left = logicalExpression(operator, left, right);
      } else {
        const line = lexer.lastLine;
        const binary = operator as BinaryOperator;
        left = folded(binary, left, right, line) ?? {
          is: 'binary',
          operator: binary,
          left,
          right,
          line,
        };
      }
    }
    this.leave();
    return left;
  }

  #operand(): Expression {
    const { lexer } = this;
    const operator = lexer.token;
    if (operator !== 'not' && operator !== '-' && operator !== '#') return this.#simple();
    lexer.next();
    const operand = this.#operation(unaryPriority);
    if (operator === '-' && operand.is === 'constant' && typeof operand.value === 'number') {
      return { is: 'constant', value: -operand.value, line: lexer.lastLine };
    }
    if (operator === 'not' && operand.is === 'constant') {
      return { is: 'constant', value: !isTrue(operand.value), line: lexer.lastLine };
    }
    return { is: 'unary', operator, operand, line: lexer.lastLine };
  }

  #simple(): Expression {
    const { lexer } = this;
    switch (lexer.token) {
      case tokens.number:
      case tokens.string:
        return this.#literal();
      case 'nil':
        return this.#constant(undefined);
      case 'true':
        return this.#constant(true);
      case 'false':
        return this.#constant(false);
      case '...': {
        const { body } = this.scopes;
        if (!body.isVariadic) lexer.fail("cannot use '...' outside a vararg function");
        body.usesVarargs = true;
        const line = lexer.lastLine;
        lexer.next();
        return { is: 'variadic', line };
      }
      case '{':
        return this.#table();
      case 'function': {
        lexer.next();
        return { is: 'function', body: this.body(false, lexer.line) };
      }
      default:
        return this.suffixed();
    }
  }

  #literal(): Expression {
    const index = this.#literalCount++;
    if (this.#placeholders?.has(index) !== true) return this.#constant(this.lexer.value);
    this.lexer.next();
    return { is: 'placeholder', index };
  }

  /** Called where a constant would decide how error messages name an operand. */
  #pin(expression: Expression): void {
    if (this.#placeholders === undefined) return;
    for (const index of foldedPlaceholders(expression) ?? []) this.pinned.add(index);
  }

  #constant(value: string | number | boolean | undefined): Expression {
    this.lexer.next();
    return { is: 'constant', value, line: this.lexer.lastLine };
  }

  /** Parses a name or a parenthesised expression, followed by any fields, indexes and calls. */
  protected suffixed(): Expression {
    const { lexer } = this;
    let found = this.#prefix();
    for (;;) {
      switch (lexer.token) {
        case '.': {
          lexer.next();
          const key = this.#field();
          found = { is: 'index', object: found, key, line: lexer.lastLine };
          break;
        }
        case '[': {
          const key = this.#bracketed();
          this.#pin(key);
          found = { is: 'index', object: found, key, line: lexer.lastLine };
          break;
        }
        case ':':
          lexer.next();
          found = this.#call(found, this.name());
          break;
        case '(':
        case '{':
        case tokens.string:
          found = this.#call(found, undefined);
          break;
        default:
          return found;
      }
    }
  }

  #field(): Expression {
    const value = this.name();
    return { is: 'constant', value, line: this.lexer.lastLine };
  }

  #prefix(): Expression {
    const { lexer } = this;
    if (lexer.token === tokens.name) return this.variable();
    if (lexer.token !== '(') return lexer.fail('unexpected symbol');
    const { line } = lexer;
    lexer.next();
    const inner = this.expression();
    this.match(')', '(', line);
    // Constants are folded even if they are in parentheses.
    return inner.is === 'constant' ? inner : { is: 'parentheses', inner };
  }

  #bracketed(): Expression {
    this.lexer.next();
    const key = this.expression();
    this.expect(']');
    return key;
  }

  #call(called: Expression, method: string | undefined): CallExpression {
    const { lexer } = this;
    const { line } = lexer;
    const args = this.#args(line);
    return { is: 'call', called, method, args, line, endLine: lexer.lastLine };
  }

  #args(line: number): Expression[] {
    const { lexer } = this;
    if (lexer.token === '{') return [this.#table()];
    if (lexer.token === tokens.string) return [this.#literal()];
    if (lexer.token !== '(') return lexer.fail('function arguments expected');
    if (line !== lexer.lastLine) {
      lexer.fail('ambiguous syntax (function call x new statement)');
    }
    lexer.next();
    if (this.test(')')) return [];
    const args = this.expressions();
    this.match(')', '(', line);
    this.load(args.at(-1));
    return args;
  }

  #table(): TableExpression {
    const { lexer } = this;
    const { lastLine, line } = lexer;
    const items: TableExpression['items'][number][] = [];
    this.expect('{');
    do {
      if (lexer.token === '}') break;
      this.#loadItem(items.at(-1));
      let key: Expression | undefined;
      if (lexer.token === '[') key = this.#bracketed();
      else if (lexer.token === tokens.name && lexer.peek() === '=') {
        key = this.#field();
      }
      if (key !== undefined) this.expect('=');
      items.push({ key, value: this.expression(), line: lexer.lastLine });
    } while (this.test(',') || this.test(';'));
    this.match('}', '{', line);
    this.#loadItem(items.at(-1));
    return { is: 'table', items, line: lastLine, endLine: lexer.lastLine };
  }

  /**
   * Sets the line of a table constructor's item if the item has no key. PUC Lua loads such an item
   * only after reading the next token. An item with a key keeps its line, because PUC Lua stores
   * that item immediately.
   */
  #loadItem(item: TableExpression['items'][number] | undefined): void {
    if (item?.key === undefined) this.load(item?.value);
  }

  /** Parses a function's parameters, its statements and the closing `end`. */
  protected body(isMethod: boolean, line: number): FunctionBody {
    const { scopes } = this;
    const parameters: FunctionBody['parameters'] = [];
    const body: { -readonly [Key in keyof FunctionBody]: FunctionBody[Key] } = {
      parameters,
      isVariadic: false,
      arg: undefined,
      usesVarargs: false,
      upvalues: [],
      self: undefined,
      tokenCount: 0,
      block: [],
      line,
      endLine: line,
    };
    scopes.enterFunction(body);
    this.expect('(');
    if (isMethod) parameters.push(scopes.create('self', 0));
    if (this.lexer.token !== ')') {
      do {
        if (this.test('...')) {
          body.isVariadic = true;
          body.arg = scopes.create('arg', parameters.length);
        } else if (this.lexer.token === tokens.name) {
          parameters.push(scopes.create(this.name(), parameters.length));
        } else this.lexer.fail("<name> or '...' expected");
      } while (!body.isVariadic && this.test(','));
    }
    const { arg } = body;
    scopes.activate(arg === undefined ? parameters : [...parameters, arg]);
    this.expect(')');
    body.block = this.statements();
    this.match('end', 'function', line);
    body.endLine = this.lexer.lastLine;
    scopes.leaveFunction();
    return body;
  }
}

const arithmetic: Readonly<Record<string, (a: number, b: number) => number>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
  '%': modulo,
  '^': pow,
};

/** Folds an arithmetic operation on two constants. Returns undefined if it cannot be folded. */
function folded(
  operator: BinaryOperator,
  left: Expression,
  right: Expression,
  line: number,
): Expression | undefined {
  if (left.is !== 'constant' || right.is !== 'constant') return undefined;
  if (typeof left.value !== 'number' || typeof right.value !== 'number') return undefined;
  if (right.value === 0 && (operator === '/' || operator === '%')) return undefined;
  const value = arithmetic[operator]?.(left.value, right.value);
  return value === undefined || Number.isNaN(value) ? undefined : { is: 'constant', value, line };
}

/** Returns the placeholders in an expression, unless it depends on more than literals. */
function foldedPlaceholders(expression: Expression): number[] | undefined {
  switch (expression.is) {
    case 'constant':
      return [];
    case 'placeholder':
      return [expression.index];
    case 'parentheses':
      return foldedPlaceholders(expression.inner);
    case 'unary':
      return foldedPlaceholders(expression.operand);
    case 'binary': {
      const right = foldedPlaceholders(expression.right);
      return right && foldedPlaceholders(expression.left)?.concat(right);
    }
    default:
      return undefined;
  }
}

/**
 * Builds an `and` or `or` expression. If the left operand is a constant that does not
 * short-circuit, as in `true and x`, Lua drops the constant. Error messages then use the name of
 * the right operand.
 */
function logicalExpression(is: 'and' | 'or', left: Expression, right: Expression): Expression {
  const isDecided = left.is === 'constant' && isTrue(left.value) === (is === 'and');
  return isDecided ? { is: 'parentheses', inner: right } : { is, left, right };
}
