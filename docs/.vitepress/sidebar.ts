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

export function sidebar(): DefaultTheme.SidebarItem[] {
  const start = [
    'docs/index.md',
    'docs/getting-started.md',
    'docs/playground.md',
    'docs/maturity.md',
  ];
  const project = pages.filter((page) => /^(?:docs\/)?[^/]+$/.test(page) && !start.includes(page));
  return [
    { text: 'Getting started', items: start.map(item) },
    { text: 'Testing', collapsed: false, items: itemsIn('docs/testing') },
    { text: 'Data types', collapsed: false, items: itemsIn('docs/data-types') },
    { text: 'Operations', collapsed: false, items: itemsIn('docs/operations') },
    { text: 'Deployment', collapsed: false, items: itemsIn('docs/deployment') },
    { text: 'Runbooks', collapsed: false, items: itemsIn('docs/runbooks') },
    { text: 'Reference', collapsed: false, items: itemsIn('docs/reference') },
    {
      text: 'Internals',
      collapsed: true,
      items: [
        ...itemsIn('docs/internals'),
        { text: 'Formats', collapsed: true, items: itemsIn('docs/formats') },
        { text: 'Decisions', collapsed: true, items: itemsIn('docs/decisions') },
      ],
    },
    { text: 'Project', collapsed: true, items: project.map(item) },
  ];
}
