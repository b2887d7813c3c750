/**
 * Builds the web console from `src/apps/console`, as one script that holds these files, gzipped:
 *
 *   console/index.html           references the script and the style sheet
 *   console/assets/NAME-HASH.*   named by content hash, so browsers can cache them for a long time
 *
 * If the console's dependencies are not installed, a warning is printed and the package is built
 * without the console.
 *
 * (1) The page has no external resources and no inline scripts or styles, because the server's
 *     Content Security Policy forbids both.
 */
import { existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';

/** Returns a CommonJS module that exports the gzipped files in base64, keyed by path. */
export async function consoleScriptOf(root: string): Promise<string> {
  const rows = (await consoleFiles(root)).map(([name, contents]) => [
    `console/${name}.gz`,
    gzipSync(contents).toString('base64'),
  ]);
  return `module.exports = ${JSON.stringify(Object.fromEntries(rows))};\n`;
}

async function consoleFiles(root: string): Promise<(readonly [name: string, Uint8Array])[]> {
  const source = join(root, 'src', 'apps', 'console');
  if (!['preact', 'uplot'].every((name) => existsSync(join(root, 'node_modules', name)))) {
    console.warn('The console has no page: `npm ci` installs the packages that it is made of.');
    return [];
  }
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: { main: join(source, 'view', 'main.tsx'), style: join(source, 'style.css') },
    outdir: 'assets',
    entryNames: '[name]-[hash]',
    bundle: true,
    minify: true,
    write: false,
    platform: 'browser',
    format: 'esm',
    target: ['chrome111', 'firefox114', 'safari16.4'],
    inject: [join(root, 'src', 'api', 'browser', 'stand-ins', 'globals.ts')],
    jsx: 'automatic',
    jsxImportSource: 'preact',
    tsconfigRaw: {},
    legalComments: 'eof',
    logLevel: 'warning',
  });
  const assets = outputFiles.map(
    ({ contents, path }) => [`assets/${basename(path)}`, contents] as const,
  );
  const addressOf = (ending: string): string => {
    const asset = assets.find(([name]) => name.endsWith(ending));
    if (asset === undefined) throw new Error(`the page has no ${ending}`);
    return asset[0];
  };
  const document = readFileSync(join(source, 'index.html'), 'utf8')
    .replace('style.css', addressOf('.css'))
    .replace('main.js', addressOf('.js'));
  return [['index.html', Buffer.from(document)], ...assets];
}
