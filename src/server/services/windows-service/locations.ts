/**
 * The directories in which the `--service-*` commands find system programs and store the service
 * host. The service host is the small program through which Windows starts and stops the server.
 *
 * The commands run elevated, and the service account can write to the data directory. If the
 * commands loaded code from the data directory, a compromised server could gain administrator
 * rights.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import type { Host } from '../../../common/platform/host.ts';

/** The .NET Framework directories, in order of preference. The native framework comes first. */
const frameworks = ['Framework64', 'FrameworkArm64', 'Framework'];

export class Locations {
  /** The directory in which the command was started. An installed server runs there. */
  readonly data: string;
  readonly system: string;
  /**
   * The directory of the service hosts. It is in Program Files, where only administrators can
   * create a directory.
   */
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

  /**
   * True if write access to the data directory would also give write access to system code or to a
   * service host.
   */
  get dataOverlapsSystem(): boolean {
    return [this.#windows, this.hosts].some(
      (directory) => contains(directory, this.data) || contains(this.data, directory),
    );
  }

  /**
   * For each of `paths` that lies in the data directory, finds the top-level file or subdirectory
   * that the path belongs to. Returns those entries without duplicates.
   */
  dataEntriesWith(paths: readonly string[]): readonly string[] {
    const prefixLength = comparable(this.data).length;
    const entries = paths
      .filter((path) => contains(this.data, path))
      .map((path) => path.slice(0, prefixLength) + path.slice(prefixLength).split(/[\\/]/)[0]);
    return [...new Set(entries)];
  }
}

/** Returns true if `path` is inside `directory` or is the directory itself. */
function contains(directory: string, path: string): boolean {
  return comparable(path).startsWith(comparable(directory));
}

function comparable(path: string): string {
  return `${asciiLower(path).replaceAll('/', '\\').replace(/\\$/, '')}\\`;
}
