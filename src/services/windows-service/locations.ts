/**
 * Where the service commands find system programs and store the service host.
 *
 * The commands run elevated, and the service account can write to the data directory. Code that was
 * loaded from there would therefore let a compromised server gain administrator rights.
 */
import { asciiLower } from '../../base/ascii.ts';
import type { Host } from '../../platform/host.ts';

/** In order of preference: the native .NET Framework first. */
const frameworks = ['Framework64', 'FrameworkArm64', 'Framework'];

export class Locations {
  /** The directory in which the command was started. An installed server runs there. */
  readonly data: string;
  readonly system: string;
  /** Holds the service hosts. Only administrators can create a directory in Program Files. */
  readonly hosts: string;
  readonly frameworks: readonly string[];
  readonly #windows: string;

  constructor(host: Pick<Host, 'currentDirectory' | 'environment'>) {
    const directory = (variable: string, fallback: string): string => {
      const path = host.environment(variable) ?? '';
      return /^[a-z]:\\./i.test(path) ? path.replace(/\\$/, '') : fallback;
    };
    this.data = host.currentDirectory();
    this.#windows = directory('SystemRoot', 'C:\\Windows');
    this.system = `${this.#windows}\\System32`;
    this.hosts = `${directory('ProgramFiles', 'C:\\Program Files')}\\Starling Services`;
    this.frameworks = frameworks.map(
      (name) => `${this.#windows}\\Microsoft.NET\\${name}\\v4.0.30319`,
    );
  }

  /** Whether write access to the data directory would include system code or a service host. */
  get dataOverlapsSystem(): boolean {
    return [this.#windows, this.hosts].some(
      (directory) => contains(directory, this.data) || contains(this.data, directory),
    );
  }

  /** For each path inside the data directory, returns the top-level entry that leads to it. */
  dataEntriesWith(paths: readonly string[]): readonly string[] {
    const prefixLength = comparable(this.data).length;
    const entries = paths
      .filter((path) => contains(this.data, path))
      .map((path) => path.slice(0, prefixLength) + path.slice(prefixLength).split(/[\\/]/)[0]);
    return [...new Set(entries)];
  }
}

/** A directory also contains itself. */
function contains(directory: string, path: string): boolean {
  return comparable(path).startsWith(comparable(directory));
}

function comparable(path: string): string {
  return `${asciiLower(path).replaceAll('/', '\\').replace(/\\$/, '')}\\`;
}
