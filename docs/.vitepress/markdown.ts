/**
 * Makes VitePress render ordinary Markdown, so that no page has to be written for the site.
 * VitePress compiles a page as a Vue template, in which `<placeholder>` is an unclosed element and
 * `{{` starts an expression, and it would read a hash tag such as `{user}` as a list of attributes.
 */
import { existsSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import type { MarkdownOptions, MarkdownRenderer } from 'vitepress';
import { downloads, pages, resolveLink, root, sitePath } from './pages.ts';

type Token = ReturnType<MarkdownRenderer['parse']>[number];

export function markdownOptions(base: string): MarkdownOptions {
  return {
    html: false,
    attrs: { disable: true },
    anchor: { slugify },
    config(md) {
      md.disable(['emoji', 'snippet'], true);
      skipComments(md);
      allowLineBreaks(md);
      escapeInterpolation(md);
      fitDiagrams(md);
      rewriteLinks(md, base);
    },
  };
}

/** GitHub's rule, so that a link to a section works both in the repository and on the site. */
function slugify(title: string): string {
  return title
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(' ', '-');
}

function skipComments(md: MarkdownRenderer): void {
  const rule: Parameters<typeof md.block.ruler.push>[1] = (state, first, end, silent) => {
    const lineAt = (i: number): string => state.getLines(i, i + 1, 0, false).trim();
    if (!lineAt(first).startsWith('<!--')) return false;
    let last = first;
    while (last < end && !lineAt(last).includes('-->')) last++;
    if (last === end || !lineAt(last).endsWith('-->')) return false;
    if (!silent) state.line = last + 1;
    return true;
  };
  md.block.ruler.before('heading', 'comment', rule, { alt: ['paragraph'] });
}

/** `<br>` is the only way to break a line in a table cell. */
function allowLineBreaks(md: MarkdownRenderer): void {
  md.inline.ruler.push('br', (state, silent) => {
    const tag = /^<br ?\/?>/.exec(state.src.slice(state.pos, state.pos + 6))?.[0];
    if (tag === undefined) return false;
    if (!silent) state.push('hardbreak', 'br', 0);
    state.pos += tag.length;
    return true;
  });
}

/** Passes the width of each text diagram to the style sheet, which scales the font to fit. */
function fitDiagrams(md: MarkdownRenderer): void {
  const fence = md.renderer.rules.fence!;
  md.renderer.rules.fence = (tokens, index, ...rest) => {
    const { info, content } = tokens[index]!;
    const html = fence(tokens, index, ...rest);
    if (!['', 'text'].includes(info) || !/[│─▶]|-->|\+--/.test(content)) return html;
    const columns = Math.max(...content.split('\n').map((line) => line.length));
    return `<div class="diagram" style="--columns: ${columns}">${html}</div>`;
  };
}

function escapeInterpolation(md: MarkdownRenderer): void {
  const render = md.renderer.render.bind(md.renderer);
  md.renderer.render = (...args) => render(...args).replace(/\{(?=\{)/g, '&#123;');
}

function rewriteLinks(md: MarkdownRenderer, base: string): void {
  md.core.ruler.push('links', ({ env, tokens }) => {
    // `realPath` is the source file of a page that has another path in the site.
    const file: string | undefined = env.realPath ?? env.path;
    if (file === undefined) return;
    const page = relative(root, file).replaceAll(sep, '/');
    for (const children of tokens.map((token) => token.children ?? [])) {
      for (const [i, token] of children.entries()) {
        if (token.type !== 'link_open' || rewriteLink(token, page, base)) continue;
        token.attrs = null;
        token.hidden = true;
        children.find(({ type }, j) => j > i && type === 'link_close')!.hidden = true;
      }
    }
  });
}

/** Returns false for a link to a source file, which the site lacks and shows as plain text. */
function rewriteLink(link: Token, page: string, base: string): boolean {
  const href = link.attrGet('href')!;
  if (/^(?:#|[a-z]+:)/.test(href)) return true;
  const target = resolveLink(page, href);
  if (pages.includes(target)) {
    link.attrSet('href', `/${sitePath(target)}${/#.*/.exec(href)?.[0] ?? ''}`);
    return true;
  }
  if (downloads.includes(target)) {
    link.attrSet('href', base + sitePath(target));
    link.attrSet('download', '');
    return true;
  }
  if (!existsSync(join(root, target))) throw new Error(`${page}: broken link to ${href}`);
  return false;
}
