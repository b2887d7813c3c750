/**
 * Expands and validates `proc-title-template`. In a template, `{name}` is a variable and `{{` is a
 * literal brace. A template is valid if all its variables are known and its expansion is not empty.
 */
import type { CheckContext } from './directive.ts';

export const procTitleTemplateDefault = '{title} {listen-addr} {server-mode}';

export interface TitleWords {
  /** The value of `{title}`: the name under which the program was started. */
  readonly title: string;
  /** The absolute path of the configuration file, or empty. */
  readonly configFile: string;
}

/** Returns the expanded and trimmed template, or undefined if it is malformed. */
export function expandProcTitle(
  template: string,
  words: TitleWords,
  checkContext: CheckContext,
): string | undefined {
  let expanded = '';
  let at = 0;
  for (;;) {
    const open = template.indexOf('{', at);
    if (open < 0) return trimSpaces(expanded + template.slice(at));
    expanded += template.slice(at, open);
    if (template[open + 1] === '{') {
      expanded += '{';
      at = open + 2;
      continue;
    }
    const close = template.indexOf('}', open + 1);
    if (close < 0) return undefined;
    const value = titleVariable(template.slice(open + 1, close), words, checkContext);
    if (value === undefined) return undefined;
    expanded += value;
    at = close + 1;
  }
}

export function checkProcTitle(template: string, checkContext: CheckContext): string | undefined {
  const expanded = expandProcTitle(template, { title: '', configFile: '' }, checkContext);
  if (expanded !== undefined && expanded !== '') return undefined;
  return 'template format is invalid or contains unknown variables';
}

function titleVariable(
  name: string,
  words: TitleWords,
  checkContext: CheckContext,
): string | undefined {
  switch (name) {
    case 'title':
      return words.title;
    case 'config-file':
      return words.configFile === '' ? '-' : words.configFile;
    case 'listen-addr':
      return listenAddress(checkContext);
    case 'server-mode':
      if (checkContext.textOf('cluster-enabled') === 'yes') return '[cluster]';
      return checkContext.isSentinel ? '[sentinel]' : '';
    case 'port':
    case 'tls-port':
    case 'unixsocket':
      return checkContext.textOf(name);
    default:
      return undefined;
  }
}

function listenAddress(checkContext: CheckContext): string {
  const port =
    checkContext.textOf('port') === '0'
      ? checkContext.textOf('tls-port')
      : checkContext.textOf('port');
  if (port === '0') return `unixsocket:${checkContext.textOf('unixsocket')}`;
  const binds = checkContext.textOf('bind');
  return `${binds === '' ? '*' : binds.split(' ', 1)[0]}:${port}`;
}

function trimSpaces(text: string): string {
  let start = 0;
  let end = text.length;
  while (start < end && text[start] === ' ') start++;
  while (end > start && text[end - 1] === ' ') end--;
  return text.slice(start, end);
}
