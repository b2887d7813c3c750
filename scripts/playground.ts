/**
 * Builds the playground, a directory of static files, and serves it:
 *
 *   npm run playground [PORT]                        serve it on the loopback interface
 *   node scripts/playground.ts --out DIRECTORY  write it; `npm run docs` does this
 *
 * The playground is not part of the package, so `npm ci` does not build it.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, extname, join } from 'node:path';
import { type BuildOptions, build } from 'esbuild';
import { browserTargets, forBrowsers } from './bundle/browser.ts';
import { noticesFile, thirdPartyNotices } from './bundle/notices.ts';
import { sourceCommit } from './source-commit.ts';

const root = join(import.meta.dirname, '..');
const source = join(root, 'src', 'apps', 'playground');
const sources = join(root, 'src');

/**
 * The parts of the test kit that serve applications on Node.js. Its simulated groups import them,
 * but use them only for features that the playground leaves alone.
 */
const nodeOnly =
  /[\\/]testkit[\\/](?:live[\\/](?!launch\.)|lab[\\/](?:program|timers)\.|data[\\/]sources\.)/;

const contentTypes: Readonly<Record<string, string>> = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.css': 'text/css',
};

/** The content of each file, by name. */
export type PlaygroundFiles = ReadonlyMap<string, Uint8Array | string>;

export async function playgroundFiles(): Promise<PlaygroundFiles> {
  const common = {
    absWorkingDir: root,
    outdir: 'playground',
    entryNames: '[name]-[hash]',
    bundle: true,
    write: false,
    logLevel: 'warning',
  } satisfies BuildOptions;
  const worker = await build({
    ...common,
    ...forBrowsers(sources, (path) => nodeOnly.test(path)),
    entryPoints: { worker: join(sources, 'apps', 'playground', 'worker', 'main.ts') },
    define: { STARLING_COMMIT: JSON.stringify(sourceCommit(root)) },
  });
  const page = await build({
    ...common,
    entryPoints: { main: join(source, 'view', 'main.tsx'), style: join(source, 'style.css') },
    define: { WORKER_SCRIPT: JSON.stringify(basename(worker.outputFiles[0].path)) },
    minify: true,
    format: 'esm',
    target: browserTargets,
    inject: [join(root, 'src', 'api', 'browser', 'stand-ins', 'globals.ts')],
    jsx: 'automatic',
    jsxImportSource: 'preact',
    tsconfigRaw: {},
  });
  const outputs = [...worker.outputFiles, ...page.outputFiles];
  const assets = outputs.map(({ contents, path }) => [basename(path), contents] as const);
  const hashed = (name: string): string =>
    assets.find(([asset]) => asset.replace(/-\w+/, '') === name)?.[0] ?? name;
  const html = readFileSync(join(source, 'index.html'), 'utf8').replace(
    /main\.js|style\.css/g,
    hashed,
  );
  return new Map<string, Uint8Array | string>([
    ['index.html', html],
    [noticesFile, thirdPartyNotices(root)],
    ...assets,
  ]);
}

/** Serves the playground at `/playground/`, where the documentation site has it. */
export function playgroundSite(files: PlaygroundFiles): RequestListener {
  return ({ url = '' }, response) => {
    const path = url.replace(/\?.*/, '');
    const name = /^\/playground\/(.*)/.exec(path)?.[1];
    const send = (body: Uint8Array | string | undefined, type = 'text/plain'): void => {
      const headers = { 'Content-Type': `${type}; charset=utf-8` };
      response.writeHead(body === undefined ? 404 : 200, headers).end(body ?? 'Not found');
    };
    if (path === '/') response.writeHead(302, { Location: '/playground/' }).end();
    else if (name === undefined) send(manualPage(path));
    else send(files.get(name || 'index.html'), contentTypes[extname(name || 'index.html')]);
  };
}

/** Building the site takes minutes, so a link to the manual gets the page's Markdown. */
function manualPage(path: string): Uint8Array | undefined {
  const [, name] = /^\/([\w/-]+)\.html$/.exec(path) ?? [];
  const file = join(root, 'docs', `${name}.md`);
  return existsSync(file) ? readFileSync(file) : undefined;
}

async function main([first = '8080', directory]: readonly string[]): Promise<void> {
  if (
    first === '--out' ? directory === undefined : !/^\d+$/.test(first) || Number(first) > 65_535
  ) {
    console.error('Usage: npm run playground [PORT]');
    process.exit(2);
  }
  const files = await playgroundFiles();
  if (first === '--out') {
    mkdirSync(directory, { recursive: true });
    for (const [name, contents] of files) writeFileSync(join(directory, name), contents);
    return;
  }
  const server = createServer(playgroundSite(files)).listen(Number(first), '127.0.0.1', () => {
    const { port } = server.address() as AddressInfo;
    console.log(`The playground is at http://127.0.0.1:${port}/playground/`);
  });
  server.on('error', ({ message }) => {
    console.error(`${message}. Choose another port: npm run playground PORT`);
    process.exit(1);
  });
}

if (import.meta.main) await main(process.argv.slice(2));
