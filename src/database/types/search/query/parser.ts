/**
 * Parses a query by precedence climbing. The dialects differ in operator precedence, so dialects 1
 * and 2 each have a table of binding powers. Dialects 3 and 4 are parsed like dialect 2.
 *
 * An expression that consists only of stop words is parsed as `undefined` and omitted from its
 * parent node.
 */
import { refuse } from '../errors.ts';
import { parseAttributes } from './attributes.ts';
import {
  isPattern,
  isWord,
  parseBrackets,
  parseComparison,
  parseKnn,
  parseMissing,
  parseTags,
} from './field-clauses.ts';
import { type Token, type TokenKind, withoutEscapes, wordsOf } from './lexer.ts';
import { nestingMax, queryTokensMax } from './limits.ts';
import { type ParseContext, TokenStream } from './token-stream.ts';
import { childrenOf, type QueryNode, type TermNode } from './tree.ts';

type Expression = QueryNode | undefined;

/**
 * Binding powers: a higher power binds tighter. The parser keeps extending an operator's operand
 * while the next token has a higher power than the operator. Adjacent operands are joined by an
 * implied AND. The entry for a token that begins an operand gives the power of that AND.
 */
interface Precedence {
  readonly tokens: Partial<Record<TokenKind, number>>;
  readonly and: number;
  readonly not: number;
  readonly optional: number;
  readonly field: number;
}

function bindingPowers(power: number, kinds: readonly TokenKind[]): Precedence['tokens'] {
  return Object.fromEntries(kinds.map((kind) => [kind, power]));
}

const patternStarts = ['prefix', 'suffix', 'infix', 'wildcard', '%'] as const;

/**
 * In dialect 1, OR binds tighter than AND. The operand of `-` or `~` extends over most of the query
 * that follows the operator.
 */
const dialect1Precedence: Precedence = {
  tokens: {
    '~': 1,
    ...bindingPowers(2, ['"', '-']),
    ...bindingPowers(3, ['word', 'number', 'parameter', '(', 'field', ...patternStarts]),
    '|': 4,
    '=>': 5,
  },
  optional: 1,
  not: 2,
  and: 3,
  field: 3,
};

/**
 * As in Redis, a number, parameter or pattern binds to the operand before it, even if that operand
 * is negated: `-a 1` means `-(a 1)`.
 */
const dialect2Precedence: Precedence = {
  tokens: {
    '|': 1,
    ...bindingPowers(2, ['word', 'quoted', '(', 'field', '-', '~']),
    '=>': 3,
    ...bindingPowers(4, ['number', 'parameter', ...patternStarts]),
  },
  optional: 2,
  not: 2,
  and: 2,
  field: 3,
};

const fuzzyDistanceMax = 3;

export function parseQuery(query: string, context: ParseContext): QueryNode {
  return new Parser(new TokenStream(query, context)).query();
}

class Parser {
  readonly #tokens: TokenStream;
  readonly #precedence: Precedence;
  #depth = 0;
  #phraseWords = 0;
  /** The TEXT fields to search, as limited by enclosing field prefixes such as `@title:`. */
  #fields: readonly string[] | undefined;

  constructor(tokens: TokenStream) {
    this.#tokens = tokens;
    this.#precedence = tokens.isDialect1 ? dialect1Precedence : dialect2Precedence;
  }

  query(): QueryNode {
    const tokens = this.#tokens;
    let root: QueryNode = { kind: 'nothing' };
    const isAll = tokens.accept('*');
    if (isAll) root = { kind: 'all' };
    else if (tokens.kind !== 'end') root = this.#expression(0) ?? root;
    if (tokens.kind === '=>[') {
      if (tokens.isDialect1) tokens.reject('KNN requires DIALECT 2');
      tokens.take();
      root = parseKnn(tokens, root);
      tokens.expect('end', 'the KNN clause must end the query');
    }
    if (tokens.kind !== 'end') {
      if (isAll) tokens.reject("'*' matches all documents and cannot be combined");
      this.#rejectOperand();
    }
    checkDepth(root);
    return root;
  }

  #expression(power: number): Expression {
    const tokens = this.#tokens;
    const precedence = this.#precedence;
    if (++this.#depth > nestingMax) tooDeep();
    let left = this.#operand();
    for (;;) {
      const { kind } = tokens;
      const next = precedence.tokens[kind] ?? 0;
      if (next <= power) break;
      if (tokens.accept('=>')) parseAttributes(tokens, left);
      else if (tokens.accept('|')) left = this.#join('union', left, this.#expression(next));
      else if (next > precedence.and) left = this.#run(left);
      else left = this.#join('intersection', left, this.#expression(precedence.and));
    }
    this.#depth--;
    return left;
  }

  /**
   * Parses a sequence of operands that bind tighter than AND. They group from the right. A loop is
   * used so that a long sequence does not count as deep nesting.
   */
  #run(first: Expression): Expression {
    const tokens = this.#tokens;
    const operands = [first];
    while (
      tokens.kind !== '=>' &&
      (dialect2Precedence.tokens[tokens.kind] ?? 0) > dialect2Precedence.and
    ) {
      const operand = this.#operand();
      while (tokens.accept('=>')) parseAttributes(tokens, operand);
      operands.push(operand);
    }
    return operands.reduceRight((right, left) => this.#join('intersection', left, right));
  }

  #join(kind: 'union' | 'intersection', left: Expression, right: Expression): Expression {
    if (left === undefined || right === undefined) return left ?? right;
    if (this.#canExtend(left, kind)) {
      left.children.push(right);
      return left;
    }
    if (!this.#tokens.isDialect1 && this.#canExtend(right, kind)) {
      right.children.push(left);
      return right;
    }
    const children = [left, right];
    return this.#scoped(kind === 'union' ? { kind, children } : intersectionOf(children));
  }

  #canExtend(node: QueryNode, kind: string): node is QueryNode & { children: QueryNode[] } {
    if (node.kind !== kind || (node.kind === 'intersection' && node.isPhrase)) return false;
    const attribute = node.weight ?? node.slop ?? node.inOrder ?? node.phonetic;
    return attribute === undefined && node.fields === this.#fields;
  }

  #scoped<Node extends QueryNode>(node: Node): Node {
    if (this.#fields !== undefined) node.fields = this.#fields;
    return node;
  }

  #operand(): Expression {
    const tokens = this.#tokens;
    const { kind } = tokens;
    if (isPattern(kind)) return this.#scoped({ kind, text: tokens.takeTerm() });
    if (!tokens.isDialect1 && tokens.isKeyword('ismissing') && tokens.peek(1).kind === '(') {
      tokens.take();
      tokens.take();
      return parseMissing(tokens);
    }
    if (isWord(kind)) return tokens.isDialect1 ? this.#words() : this.#word();
    switch (kind) {
      case '(':
        return this.#group();
      case '-':
        return this.#unary('not');
      case '~':
        return this.#unary('optional');
      case '%':
        return this.#fuzzy();
      case 'field':
        return this.#field();
      case 'quoted':
        return this.#phrase();
      default:
        return kind === '"' && tokens.isDialect1 ? this.#dialect1Phrase() : this.#rejectOperand();
    }
  }

  #rejectOperand(): never {
    const tokens = this.#tokens;
    const { kind } = tokens;
    if (kind === 'end') tokens.reject('the query ends where a term is expected');
    if (kind === '"') tokens.reject('the phrase has no closing quotation mark');
    if (kind === '=>[') tokens.reject('the KNN clause must follow the whole query');
    if (kind === '{' || kind === '[') tokens.reject(`'${kind}' must follow '@field:'`);
    if (kind.length > 1 || tokens.peek(-1).kind === '(') tokens.reject('a term is expected');
    return tokens.reject(`to search for '${kind}', escape it as '\\${kind}'`);
  }

  #term(text: string, isVerbatim: boolean): TermNode {
    return this.#scoped({ kind: 'term', text, isVerbatim });
  }

  #word(isQuoted = false): TermNode | undefined {
    const tokens = this.#tokens;
    const { kind } = tokens;
    const text = tokens.takeTerm();
    if (kind === 'word' && tokens.context.isStopWord(text)) return undefined;
    return this.#term(text, isQuoted || kind === 'number');
  }

  /** In dialect 1, adjacent words form one operand. */
  #words(isQuoted = false): Expression {
    const terms: QueryNode[] = [];
    while (isWord(this.#tokens.kind)) {
      const term = this.#word(isQuoted);
      if (term !== undefined) terms.push(term);
    }
    return terms.length < 2 ? terms[0] : this.#scoped(intersectionOf(terms, isQuoted));
  }

  #dialect1Phrase(): Expression {
    const tokens = this.#tokens;
    tokens.take();
    if (!isWord(tokens.kind))
      tokens.reject('a phrase needs a word; an empty one requires DIALECT 2');
    const phrase = this.#words(true);
    const isOpen = tokens.kind === 'end';
    tokens.expect('"', isOpen ? 'the phrase is not closed' : 'escape punctuation in a phrase');
    return phrase;
  }

  /** Stop words have no position in the index, so they are dropped from the phrase. */
  #phrase(): Expression {
    const { context } = this.#tokens;
    const { text } = this.#tokens.take();
    if (text === '') return this.#term('', true);
    const words = /^\$\w+$/.test(text) ? [withoutEscapes(text)] : wordsOf(text);
    this.#phraseWords += words.length;
    if (this.#phraseWords > queryTokensMax)
      refuse('LIMIT_OVER', `Query has more than ${queryTokensMax} terms`);
    const terms = words.filter((word) => !context.isStopWord(word));
    if (terms.length === 0) return undefined;
    const children = terms.map((word) => this.#term(word, true));
    return this.#scoped(intersectionOf(children, true));
  }

  #group(): Expression {
    const tokens = this.#tokens;
    tokens.take();
    const isAll = !tokens.isDialect1 && this.#fields === undefined && tokens.accept('*');
    const inner: Expression = isAll ? { kind: 'all' } : this.#expression(0);
    if (tokens.kind === 'end') tokens.reject("a '(' is not closed");
    return tokens.accept(')') ? inner : this.#rejectOperand();
  }

  #unary(kind: 'not' | 'optional'): Expression {
    this.#tokens.take();
    const child = this.#expression(this.#precedence[kind]);
    return child === undefined ? undefined : this.#scoped({ kind, child });
  }

  #fuzzy(): Expression {
    const tokens = this.#tokens;
    const form = "a fuzzy term has one to three '%' on each side; escape a literal '%' as '\\%'";
    let distance = 0;
    while (distance < fuzzyDistanceMax && tokens.accept('%')) distance++;
    tokens.checkValue(form);
    const text = tokens.takeTerm();
    for (let i = 0; i < distance; i++) tokens.expect('%', form);
    return this.#scoped({ kind: 'fuzzy', text, distance });
  }

  #field(): Expression {
    const tokens = this.#tokens;
    if (!tokens.isDialect1 && this.#fields !== undefined) {
      tokens.reject('a field prefix cannot stand inside another one');
    }
    const first = tokens.take();
    if (tokens.kind === 'comparison') return parseComparison(tokens, first);
    const names = [first];
    while (tokens.accept('|')) {
      const name = tokens.expect('word', 'several fields are written as @first|second:');
      names.push({ ...name, text: withoutEscapes(name.text) });
    }
    if (!tokens.accept(':')) {
      tokens.reject("a field name is followed by ':'; escape a literal '@' as '\\@'");
    }
    if (names.length === 1 && tokens.accept('{')) return parseTags(tokens, first);
    if (names.length === 1 && tokens.accept('[')) return parseBrackets(tokens, first);
    return this.#inFields(names);
  }

  #inFields(names: readonly Token[]): Expression {
    const outer = this.#fields;
    const known = names.filter((name) => this.#tokens.checkField(name, 'TEXT'));
    const fields = [...new Set(known.map(({ text }) => text))];
    this.#fields = fields.filter((name) => outer?.includes(name) ?? true);
    const inner = this.#expression(this.#precedence.field);
    this.#fields = outer;
    return inner;
  }
}

function intersectionOf(children: QueryNode[], isPhrase = false): QueryNode {
  return { kind: 'intersection', children, isPhrase };
}

/**
 * Checks the depth of the finished tree. Operators can also nest to the left, which deepens the
 * tree without deepening the parser's recursion.
 */
function checkDepth(root: QueryNode): void {
  let level: readonly QueryNode[] = [root];
  for (let depth = 0; level.length > 0; depth++) {
    if (depth > nestingMax) tooDeep();
    level = level.flatMap(childrenOf);
  }
}

function tooDeep(): never {
  return refuse('LIMIT_OVER', `Query is nested more than ${nestingMax} levels deep`);
}
