/**
 * What each framework's application has besides the files that the manual shows: a second database
 * with a module, which the route `/probe` and the page `/shown` both use, and the route `/up`.
 */
import type { Files } from './project.ts';

export interface Application {
  /** The manual's files for this framework. */
  readonly documented: RegExp;
  readonly files: Files;
  /** The directory that takes the files of `lib`. */
  readonly lib: string;
  /** Identifies the manual's shell session, which builds and starts the application. */
  readonly build: string;
  readonly develop: string;
  /** The files that change for the second deployment, so that it covers another set-up. */
  readonly later: Files;
}

export const probeModule = (result: string, declaration = ''): string => `
  import { defineModule } from 'starling/module';
  import { label } from './label.js';
  export default defineModule({ name: 'probe', commands: {
    'probe.get': { access: 'read', ${declaration} run: () => ${result} },
  } });`;

export const sharedFiles: Files = {
  'lib/label.js': "export const label = () => 'first';",
  'lib/module.js': probeModule('label()'),
  'lib/probe.js': `
    import { open } from 'starling/embedded';
    import { commandsOf } from 'starling/module';
    import probeModule from './module.js';
    export async function probe() {
      const directory = (process.env.DATA_DIR ?? './data') + '-modules';
      try {
        const db = await open(directory, { inline: true, modules: [probeModule] });
        return 'probe: ' + (await commandsOf(probeModule, db).get());
      } catch (error) {
        return error.message;
      }
    }`,
};

const viteConfig = (more: string): string => `
  import adapter from '@sveltejs/adapter-node';
  import { sveltekit } from '@sveltejs/kit/vite';
  export default { plugins: [sveltekit({ adapter: adapter({ precompress: false }) })], ${more} };`;

const nuxtConfig = (more: string): string =>
  `export default { telemetry: false, devtools: { enabled: false }, ${more} };`;

export const applications: Readonly<Record<string, Application>> = {
  'Next.js': {
    documented: /^(?:lib|app|next)\b/,
    lib: 'lib',
    build: 'next build',
    develop: 'npx next dev --hostname 127.0.0.1',
    files: {
      'app/layout.js': 'export default ({ children }) => <html><body>{children}</body></html>;',
      'app/up/route.js': "export const GET = () => new Response('ok');",
      'app/probe/route.js': `import { probe } from '../../lib/probe.js';
        export const GET = async () => new Response(await probe());`,
      'app/shown/page.js': `import { connection } from 'next/server';
        import { probe } from '../../lib/probe.js';
        export default async function Page() {
          await connection();
          return <p>{await probe()}</p>;
        }`,
      // The build also traces the files of the other entry points.
      'app/kit/route.js': `import { startServer } from 'starling';
        export async function GET(request) {
          if (request.url.endsWith('drop-in')) await import('starling/ioredis');
          await (await startServer()).close();
          return new Response('started');
        }`,
    },
    later: { 'next.config.mjs': "export default { output: 'standalone' };" },
  },
  SvelteKit: {
    documented: /^(?:lib|src)\b/,
    lib: 'lib',
    build: 'vite build',
    develop: 'npx vite dev --host 127.0.0.1 --port $PORT',
    files: {
      'vite.config.js': viteConfig(''),
      'src/app.html':
        '<html><head>%sveltekit.head%</head><body><div>%sveltekit.body%</div></body></html>',
      'src/routes/up/+server.js': "export const GET = () => new Response('ok');",
      'src/routes/probe/+server.js': `import { probe } from '../../../lib/probe.js';
        export const GET = async () => new Response(await probe());`,
      'src/routes/shown/+page.server.js': `import { probe } from '../../../lib/probe.js';
        export const load = async () => ({ text: await probe() });`,
      'src/routes/shown/+page.svelte': '<script>let { data } = $props();</script>{data.text}',
    },
    later: { 'vite.config.js': viteConfig("ssr: { noExternal: ['starling'] }") },
  },
  Nuxt: {
    documented: /^(?:lib|server)\b/,
    lib: 'server/lib',
    build: 'nuxt build',
    develop: 'npx nuxt dev --host 127.0.0.1 --port $PORT',
    files: {
      'nuxt.config.js': nuxtConfig(''),
      'server/routes/up.js': "export default defineEventHandler(() => 'ok');",
      'server/routes/probe.js': `import { probe } from '../lib/probe.js';
        export default defineEventHandler(probe);`,
      'app/app.vue': `<script setup>const { data } = await useFetch('/probe');</script>
        <template><p>{{ data }}</p></template>`,
    },
    later: {},
  },
};
