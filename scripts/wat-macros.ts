/**
 * Adds macros to the WebAssembly text format, which has none of its own.
 *
 *   (macro double (%x) (i32.shl %x (i32.const 1)))    defines a macro
 *   (double (local.get $n))                           uses it
 *
 * The body of a macro can consist of several expressions. A parameter can also be part of a token,
 * as in `offset=%at+8`. Sums in offsets are evaluated.
 */

type Form = string | Form[];

interface Macro {
  readonly parameters: readonly string[];
  readonly body: readonly Form[];
}

export function expandMacros(text: string): string {
  return expand(parse(text), new Map()).map(print).join('\n');
}

function parse(text: string): Form[] {
  const open: Form[][] = [[]];
  for (const [token] of text.matchAll(/;;.*|"(?:[^"\\]|\\.)*"|[()]|[^\s()]+/g)) {
    if (token === '(') open.unshift([]);
    else if (token === ')') {
      const form = open.shift() ?? [];
      open[0].push(form);
    } else if (!token.startsWith(';;')) open[0].push(token);
  }
  if (open.length !== 1) throw new Error('unbalanced parentheses');
  return open[0];
}

function expand(forms: readonly Form[], macros: Map<Form, Macro>): Form[] {
  return forms.flatMap((form): Form[] => {
    if (typeof form === 'string') return [form];
    const [head, ...rest] = form;
    if (head === 'macro') {
      macros.set(rest[0], { parameters: rest[1] as string[], body: rest.slice(2) });
      return [];
    }
    const macro = macros.get(head);
    if (macro === undefined) return [expand(form, macros)];
    if (rest.length !== macro.parameters.length) throw new Error(`bad arguments: ${print(form)}`);
    const values = new Map(macro.parameters.map((name, i) => [name, rest[i]]));
    return expand(substitute(macro.body, values), macros);
  });
}

function substitute(forms: readonly Form[], values: ReadonlyMap<string, Form>): Form[] {
  return forms.map((form) => {
    if (typeof form !== 'string') return substitute(form, values);
    return values.get(form) ?? form.replace(/%\w+/g, (name) => print(values.get(name) ?? name));
  });
}

function print(form: Form): string {
  if (typeof form !== 'string') return `(${form.map(print).join(' ')})`;
  if (!form.startsWith('offset=')) return form;
  const terms = form.slice('offset='.length).split('+');
  return `offset=${terms.reduce((sum, term) => sum + Number(term), 0)}`;
}
