/**
 * Writes the generated pages of `docs/reference/` (`npm run reference`). `reference.test.ts` fails
 * if the committed pages differ, so no page may depend on the machine, the time or the Node
 * version.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { apiPage } from './reference/api.ts';
import { commandsPage } from './reference/commands.ts';
import { directivesPage } from './reference/directives.ts';
import { infoPage } from './reference/info.ts';
import { metricsPage } from './reference/metrics.ts';

export const root = join(import.meta.dirname, '..');

/** The generator of each page, by the page's path in the project. */
export const pages: Readonly<Record<string, () => string | Promise<string>>> = {
  'docs/reference/api.md': () => apiPage(),
  'docs/reference/commands.md': commandsPage,
  'docs/reference/directives.md': directivesPage,
  'docs/reference/info.md': () => infoPage(root),
  'docs/reference/metrics.md': metricsPage,
};

if (import.meta.main) {
  for (const [path, generate] of Object.entries(pages)) {
    writeFileSync(join(root, path), await generate());
  }
}
