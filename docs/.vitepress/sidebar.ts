/**
 * The sidebar, derived from the pages and their titles. Within a section, pages are in the order in
 * which the home page or the directory's README.md links to them; any others follow by file name.
 */
import { posix } from 'node:path';
import type { DefaultTheme } from 'vitepress';
import { pages, resolveLink, sitePath, textOf } from './pages.ts';

function linksOf(page: string): string[] {
  if (!pages.includes(page)) return [];
  return [...textOf(page).matchAll(/\]\(([^)\s]+)\)/g)].map(([, href]) => resolveLink(page, href));
}

function item(page: string): DefaultTheme.SidebarItem {
  const title = /^# +(.+)$/m.exec(textOf(page))?.[1] ?? posix.basename(page, '.md');
  const name = page === 'README.md' ? 'README' : title;
  const text = name.replaceAll('`', '').replaceAll('&', '&amp;').replaceAll('<', '&lt;');
  return { text, link: `/${sitePath(page).replace(/(?:(?<=^|\/)index)?\.md$/, '')}` };
}

function itemsIn(directory: string): DefaultTheme.SidebarItem[] {
  const index = `${directory}/README.md`;
  const order = new Set([index, ...linksOf('docs/index.md'), ...linksOf(index), ...pages]);
  return [...order]
    .filter((page) => pages.includes(page) && posix.dirname(page) === directory)
    .map(item);
}

function group(text: string, items: DefaultTheme.SidebarItem[]): DefaultTheme.SidebarItem {
  return { text, collapsed: false, items };
}

/** The pages for contributors have a sidebar of their own, and the home page links to them. */
export function sidebar(): DefaultTheme.SidebarMulti {
  const start = ['docs/index.md', 'docs/getting-started.md', 'docs/playground.md'];
  const limits = [
    'docs/reference/compatibility.md',
    'docs/maturity.md',
    'docs/reference/performance.md',
    'docs/releasing.md',
    'SECURITY.md',
    'CHANGELOG.md',
  ].map(item);
  const reference = itemsIn('docs/reference').filter(({ link }) =>
    limits.every((one) => one.link !== link),
  );
  const manual = [
    group('Getting started', start.map(item)),
    group('Testing', itemsIn('docs/testing')),
    group('Embedding and extending', itemsIn('docs/embedding')),
    group('Data types', itemsIn('docs/data-types')),
    group('Operations', [...itemsIn('docs/operations'), ...itemsIn('docs/deployment')]),
    group('Runbooks', itemsIn('docs/runbooks')),
    group('Differences and limits', limits),
    group('Reference', reference),
  ];
  const contributors = [
    group('Project', ['docs/index.md', 'ARCHITECTURE.md', 'CONTRIBUTING.md'].map(item)),
    group('Internals', itemsIn('docs/internals')),
    group('Formats', itemsIn('docs/formats')),
    group('Decisions', itemsIn('docs/decisions')),
  ];
  return {
    '/internals/': contributors,
    '/formats/': contributors,
    '/decisions/': contributors,
    '/project/architecture': contributors,
    '/project/contributing': contributors,
    '/': manual,
  };
}
