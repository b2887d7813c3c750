/**
 * Bundles the lab (`src/api/testkit/lab`), which runs an application and its servers in a
 * simulation. The lab becomes a separate script next to the package's main script. It contains only
 * the lab and the simulator, and imports all other modules from the main script.
 */
import { dirname, join, relative, resolve, sep } from 'node:path';
import { type BuildOptions, type BuildResult, build, type Plugin } from 'esbuild';
import { withLoaders } from './deferred.ts';
import { javascriptOf } from './javascript.ts';

const entry = ['api', 'testkit', 'lab', 'index.ts'];
/** Directories that the main script does not include. */
const ownDirectories = ['platforms/sim', 'api/testkit/lab'];

type Options = BuildOptions & { readonly write: false };

export class LabBundle {
  readonly #sources: string;
  readonly #options: Options;
  /** Modules shared with the main script, by path relative to the sources. */
  readonly #shared = new Set<string>();

  constructor(sources: string, options: Options) {
    this.#sources = sources;
    this.#options = options;
  }

  /** `mainScript` is the path of the main script, relative to the lab's script. */
  async make(mainScript: string): Promise<BuildResult<{ readonly write: false }>> {
    return build({
      ...this.#options,
      format: 'cjs',
      entryPoints: { lab: join(this.#sources, ...entry) },
      outExtension: { '.js': '.cjs' },
      external: [mainScript],
      plugins: [this.#sharing(mainScript)],
    });
  }

  /** Replaces each shared module with a stub that gets it from the main script. */
  #sharing(mainScript: string): Plugin {
    return {
      name: 'modules of the main script',
      setup: ({ onLoad, onResolve }) => {
        onResolve({ filter: /^\./ }, ({ importer, path }) => {
          const target = resolve(dirname(importer), path);
          const name = relative(this.#sources, target).split(sep).join('/');
          if (importer === '' || this.#isOwn(target) || path === mainScript) return undefined;
          this.#shared.add(name);
          return { path: name, namespace: 'shared' };
        });
        onLoad({ filter: /./, namespace: 'shared' }, ({ path }) => ({
          contents: `module.exports = require('${mainScript}').modules['${path}'];`,
          resolveDir: this.#sources,
        }));
      },
    };
  }

  #isOwn(path: string): boolean {
    return ownDirectories.some((directory) =>
      path.startsWith(join(this.#sources, directory) + sep),
    );
  }

  /** Returns a plugin that makes the main script export the shared modules. Call `make` first. */
  exports(): Plugin {
    const main = join(this.#sources, 'apps', 'programs', 'main.ts');
    const names = [...this.#shared].sort();
    const imports = names.map((name, i) => `import * as shared${i} from '../../${name}';`);
    const rows = names.map((name, i) => `'${name}': shared${i},`);
    const more = [...imports, 'export const modules = {', ...rows, '};', ''].join('\n');
    return {
      name: 'exports for the lab',
      setup: ({ onLoad }) => {
        onLoad({ filter: /[\\/]programs[\\/]main\.ts$/ }, async () => {
          const contents = withLoaders(await javascriptOf(main));
          const end = contents.lastIndexOf('//# sourceMappingURL');
          return { contents: `${contents.slice(0, end)}${more}${contents.slice(end)}` };
        });
      },
    };
  }
}
