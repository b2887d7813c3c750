/** Finds the names by which error messages refer to operands, as PUC Lua does from its bytecode. */
import type { Name } from './error.ts';
import type { CallExpression, Expression } from './syntax.ts';

/** Returns the name that error messages use for the expression's value. */
export function nameOf(expression: Expression): Name | undefined {
  switch (expression.is) {
    case 'local': {
      const { name } = expression.variable;
      return { kind: expression.isUpvalue ? 'upvalue' : 'local', name };
    }
    case 'global':
      return { kind: 'global', name: expression.name };
    case 'index': {
      const { key } = expression;
      const isKnown = key.is === 'constant' && typeof key.value === 'string';
      return { kind: 'field', name: isKnown ? (key.value as string) : '?' };
    }
    case 'parentheses':
      return nameOf(expression.inner);
    case 'and':
    case 'or':
      return jumpsToRight(expression.is, expression.left) ? nameOf(expression.right) : undefined;
    case 'temporary':
      return nameOf(expression.origin);
    default:
      return undefined;
  }
}

/**
 * Returns true if error messages use the right operand's name for an `and` or `or` expression. PUC
 * Lua finds the name by following the first jump in the expression's bytecode. In `(a and b) or c`
 * that jump leads to `c`, so the name of `c` is used. In `a or c` the jump skips `c`, so there is
 * no name.
 */
function jumpsToRight(is: 'and' | 'or', left: Expression): boolean {
  const other = is === 'and' ? 'or' : 'and';
  const outer = withoutParentheses(left);
  // If the left operand is a constant that does not short-circuit, PUC Lua emits no jump. It emits
  // only the right operand.
  if (outer.is === 'constant') {
    return (outer.value !== undefined && outer.value !== false) === (is === 'and');
  }
  let first: Expression = outer;
  while (first.is === other) first = withoutParentheses(first.left);
  return first !== outer && first.is !== is;
}

function withoutParentheses(expression: Expression): Expression {
  return expression.is === 'parentheses' ? withoutParentheses(expression.inner) : expression;
}

export function calledName(call: CallExpression): Name | undefined {
  return call.method === undefined ? nameOf(call.called) : { kind: 'method', name: call.method };
}
