/**
 * Parses a chunk into a syntax tree (`syntax.ts`). The parser accepts the same language as PUC Lua
 * 5.1, the reference implementation, and reports the same errors at the same positions.
 * `expression-parser.ts` parses expressions.
 */
import { ExpressionParser } from './expression-parser.ts';
import { type Lexer, tokens } from './lexer.ts';
import type {
  Arm,
  Block,
  Chunk,
  Expression,
  FunctionBody,
  Statement,
  Target,
  Variable,
} from './syntax.ts';

/** The limit on the sum of an assignment's target count and the current nesting depth. */
const targetsMax = 200;

/** `placeholders` are the positions, among the chunk's literals, of those to leave open. */
export function parse(lexer: Lexer, placeholders?: ReadonlySet<number>): Chunk {
  return new Parser(lexer, placeholders).chunk();
}

class Parser extends ExpressionParser {
  chunk(): Chunk {
    const body: FunctionBody = {
      parameters: [],
      isVariadic: true,
      arg: undefined,
      usesVarargs: true,
      upvalues: [],
      self: undefined,
      tokenCount: 0,
      block: [],
      line: 0,
      endLine: 0,
    };
    this.scopes.enterFunction(body);
    body.block = this.statements();
    this.check(tokens.end);
    body.endLine = this.lexer.lastLine;
    this.scopes.leaveFunction();
    return { body, globalNames: this.scopes.globalNames, pinned: this.pinned };
  }

  protected override statements(): Block {
    const found: Statement[] = [];
    this.enter();
    let isLast = false;
    while (!isLast && !this.#endsBlock()) {
      const statement = this.#statement();
      found.push(statement);
      isLast = statement.is === 'return' || statement.is === 'break';
      this.test(';');
    }
    this.leave();
    return found;
  }

  #endsBlock(): boolean {
    const { token } = this.lexer;
    return (
      token === 'else' ||
      token === 'elseif' ||
      token === 'end' ||
      token === 'until' ||
      token === tokens.end
    );
  }

  #block(): Block {
    return this.scopes.block(() => this.statements());
  }

  #statement(): Statement {
    const { lexer } = this;
    const { line, token } = lexer;
    switch (token) {
      case 'if':
        return this.#if(line);
      case 'while':
        return this.#while(line);
      case 'do': {
        lexer.next();
        const block = this.#block();
        this.match('end', 'do', line);
        return { is: 'block', block };
      }
      case 'for':
        return this.#for(line);
      case 'repeat':
        return this.#repeat(line);
      case 'function':
        return this.#function(line);
      case 'local':
        lexer.next();
        return this.test('function') ? this.#localFunction() : this.#local();
      case 'return':
        return this.#return();
      case 'break':
        lexer.next();
        if (!this.scopes.isInLoop) lexer.fail('no loop to break');
        return { is: 'break', line };
      default:
        return this.#callOrAssignment();
    }
  }

  #if(line: number): Statement {
    const arms = [this.#arm()];
    while (this.lexer.token === 'elseif') arms.push(this.#arm());
    const otherwise = this.test('else') ? this.#block() : undefined;
    this.match('end', 'if', line);
    return { is: 'if', arms, otherwise };
  }

  #arm(): Arm {
    this.lexer.next();
    const condition = this.expression();
    this.expect('then');
    return { condition, block: this.#block(), endLine: this.lexer.lastLine };
  }

  #while(line: number): Statement {
    this.lexer.next();
    const condition = this.expression();
    const block = this.scopes.loop(0, () => {
      this.expect('do');
      return this.#block();
    });
    const endLine = this.lexer.lastLine;
    this.match('end', 'while', line);
    return { is: 'while', condition, block, line, endLine };
  }

  #repeat(line: number): Statement {
    return this.scopes.loop(0, () => {
      this.lexer.next();
      // The condition sees the variables of the block.
      return this.scopes.block((): Statement => {
        const block = this.statements();
        this.match('until', 'repeat', line);
        return { is: 'repeat', block, condition: this.expression(), line };
      });
    });
  }

  #for(line: number): Statement {
    const { lexer } = this;
    return this.scopes.loop(3, () => {
      lexer.next();
      const name = this.name();
      if (lexer.token === '=') return this.#numericFor(name, line);
      if (lexer.token === ',' || lexer.token === 'in') return this.#genericFor(name, line);
      return lexer.fail("'=' or 'in' expected");
    });
  }

  #numericFor(name: string, line: number): Statement {
    const { scopes } = this;
    const variable = scopes.create(name, 0);
    this.expect('=');
    const from = this.expression();
    this.expect(',');
    const to = this.expression();
    const step = this.test(',') ? this.expression() : undefined;
    const doLine = this.lexer.line;
    const block = this.#loopBody([variable], line);
    variable.isCounter = !variable.isAssigned;
    const loopLine = line;
    return { is: 'numeric-for', variable, from, to, step, block, line: doLine, loopLine };
  }

  #genericFor(name: string, line: number): Statement {
    const { scopes } = this;
    const variables = [scopes.create(name, 0)];
    while (this.test(',')) variables.push(scopes.create(this.name(), variables.length));
    this.expect('in');
    const callLine = this.lexer.line;
    const values = this.expressions();
    const startLine = this.lexer.line;
    const block = this.#loopBody(variables, line);
    return { is: 'generic-for', variables, values, block, line: callLine, startLine };
  }

  #loopBody(variables: readonly Variable[], line: number): Block {
    this.expect('do');
    const block = this.scopes.block(() => {
      this.scopes.activate(variables);
      return this.#block();
    });
    this.match('end', 'for', line);
    return block;
  }

  #function(line: number): Statement {
    const { lexer } = this;
    lexer.next();
    let target: Target = this.variable();
    let isMethod = false;
    while (!isMethod && (lexer.token === '.' || lexer.token === ':')) {
      isMethod = lexer.token === ':';
      lexer.next();
      const key: Expression = { is: 'constant', value: this.name(), line: lexer.line };
      target = { is: 'index', object: target, key, line: lexer.lastLine };
    }
    markAssigned(target);
    const body = this.body(isMethod, line);
    return { is: 'assign', targets: [target], values: [{ is: 'function', body }], line };
  }

  #localFunction(): Statement {
    const variable = this.scopes.create(this.name(), 0);
    this.scopes.activate([variable]);
    const body = this.body(false, this.lexer.line);
    body.self = variable;
    return { is: 'declare-function', variable, body };
  }

  #local(): Statement {
    const { scopes } = this;
    const variables: Variable[] = [];
    do variables.push(scopes.create(this.name(), variables.length));
    while (this.test(','));
    const values = this.test('=') ? this.expressions() : [];
    scopes.activate(variables);
    return { is: 'declare', variables, values, line: this.lexer.lastLine };
  }

  #return(): Statement {
    this.lexer.next();
    const isEmpty = this.#endsBlock() || this.lexer.token === ';';
    const values = isEmpty ? [] : this.expressions();
    return { is: 'return', values, line: this.lexer.lastLine };
  }

  #callOrAssignment(): Statement {
    const { lexer } = this;
    const found = this.suffixed();
    if (found.is === 'call') return { is: 'call', call: found };
    const targets = [this.#target(found)];
    while (this.test(',')) {
      const next = this.suffixed();
      if (targets.length > targetsMax - this.depth) {
        const owner =
          this.scopes.body.line === 0
            ? 'main function'
            : `function at line ${this.scopes.body.line}`;
        const max = targetsMax - this.depth;
        lexer.failWithoutToken(`${owner} has more than ${max} variables in assignment`);
      }
      targets.push(this.#target(next));
    }
    this.expect('=');
    const values = this.expressions();
    return { is: 'assign', targets, values, line: lexer.lastLine };
  }

  #target(found: Expression): Target {
    if (found.is !== 'local' && found.is !== 'global' && found.is !== 'index') {
      return this.lexer.fail('syntax error');
    }
    markAssigned(found);
    return found;
  }
}

function markAssigned(target: Target): void {
  if (target.is === 'local') target.variable.isAssigned = true;
}
