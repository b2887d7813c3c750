/**
 * Bundles the lab (`src/api/testkit/lab`), which runs an application and its servers in a
 * simulation. The lab becomes a separate script next to the package's main script. It contains only
 * the lab and the simulator, and imports all other modules from the main script.
 */
import { readFileSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { type BuildOptions, type BuildResult, build, type Plugin } from 'esbuild';
import { withLoaders } from './deferred.ts';

const entry = ['api', 'testkit', 'lab', 'index.js'];
/** Directories that the main script does not include. */
const ownDirectories = ['platforms/sim', 'api/testkit/lab'];

type Options = BuildOptions & { readonly write: false };

export class LabBundle {
  readonly #compiled: string;
  readonly #options: Options;
  /** Modules shared with the main script, by path relative to the compiled sources. */
  readonly #shared = new Set<string>();

  constructor(compiled: string, options: Options) {
    this.#compiled = compiled;
    this.#options = options;
  }

  /** `mainScript` is the path of the main script, relative to the lab's script. */
  async make(mainScript: string): Promise<BuildResult<{ readonly write: false }>> {
    return build({
      ...this.#options,
      format: 'cjs',
      entryPoints: { lab: join(this.#compiled, ...entry) },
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
          const name = relative(this.#compiled, target).split(sep).join('/');
          if (importer === '' || this.#isOwn(target) || path === mainScript) return undefined;
          this.#shared.add(name);
          return { path: name, namespace: 'shared' };
        });
        onLoad({ filter: /./, namespace: 'shared' }, ({ path }) => ({
          contents: `module.exports = require('${mainScript}').modules['${path}'];`,
          resolveDir: this.#compiled,
        }));
      },
    };
  }

  #isOwn(path: string): boolean {
    return ownDirectories.some((directory) =>
      path.startsWith(join(this.#compiled, directory) + sep),
    );
  }

  /** Returns a plugin that makes the main script export the shared modules. Call `make` first. */
  exports(): Plugin {
    const main = join(this.#compiled, 'apps', 'programs', 'main.js');
    const names = [...this.#shared].sort();
    const imports = names.map((name, i) => `import * as shared${i} from '../../${name}';`);
    const rows = names.map((name, i) => `'${name}': shared${i},`);
    const more = [...imports, 'export const modules = {', ...rows, '};', ''].join('\n');
    return {
      name: 'exports for the lab',
      setup: ({ onLoad }) => {
        onLoad({ filter: /[\\/]programs[\\/]main\.js$/ }, () => {
          const contents = withLoaders(readFileSync(main, 'utf8'));
          const end = contents.lastIndexOf('//# sourceMappingURL');
          return { contents: `${contents.slice(0, end)}${more}${contents.slice(end)}` };
        });
      },
    };
  }
}
