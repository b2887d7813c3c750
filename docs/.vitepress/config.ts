/**
 * The manual as a static site: `npm run docs` builds it into `dist/site`. To serve it below a path
 * such as `/starling/`, set STARLING_DOCS_BASE for the build.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig } from 'vitepress';
import { markdownOptions } from './markdown.ts';
import { downloads, root, sitePath } from './pages.ts';
import { search } from './search.ts';
import { sidebar } from './sidebar.ts';

const base = (process.env.STARLING_DOCS_BASE ?? '').replace(/\/?$/, '/');

// biome-ignore lint/style/noDefaultExport: VitePress requires it
export default defineConfig({
  title: 'Starling',
  description: 'The manual of Starling, a Redis-compatible database in TypeScript',
  base,
  // Keeps browsers from requesting a favicon that does not exist.
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  srcDir: root,
  srcExclude: readdirSync(root)
    .filter((name) => name !== 'docs' && !name.endsWith('.md'))
    .map((name) => `${name}/**`),
  outDir: join(root, 'dist', 'site'),
  cacheDir: join(root, 'node_modules', '.cache', 'starling', 'site'),
  rewrites: sitePath,
  ignoreDeadLinks: 'localhostLinks',
  markdown: markdownOptions(base),
  // The search index is one large chunk, which is loaded only when the reader searches.
  vite: { build: { chunkSizeWarningLimit: 2000 } },
  themeConfig: {
    // Without a target, VitePress would treat the link as one of its own pages.
    nav: [{ text: 'Playground', link: '/playground/index.html', target: '_self' }],
    sidebar: sidebar(),
    search: { provider: 'local', options: search },
    outline: [2, 3],
  },
  buildEnd({ outDir }) {
    for (const path of downloads) cpSync(join(root, path), join(outDir, sitePath(path)));
    const playground = join(root, 'scripts', 'playground.ts');
    execFileSync(process.execPath, [playground, '--out', join(outDir, 'playground')]);
  },
});
