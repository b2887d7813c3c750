/**
 * Checks the files of an AOF, and can truncate the last one at an error or a timestamp. Output and
 * exit codes match redis-check-aof. The given path is one of:
 *
 *   a manifest          the base and incremental files are checked in order
 *   anything else       a single-file AOF, optionally with an RDB preamble
 *
 * (1) Truncation never splits a command or transaction. A file whose CRLF line endings were
 *     converted to LF is not truncated, because `line-ends.ts` may be able to recover all of it.
 * (2) Files are modified only by `--fix`, which first asks for confirmation, and by
 *     `--truncate-to-timestamp`.
 */

import { dirname } from 'node:path';
import { likelyCause } from '../../database/persistence/aof/command-prefix.ts';
import { errorLines } from '../../database/persistence/aof/directory.ts';
import {
  emptinessError,
  type Manifest,
  parseManifest,
} from '../../database/persistence/aof/manifest.ts';
import { signatures } from '../../database/persistence/rdb/types.ts';
import { RdbCheck } from '../check-rdb/check.ts';
import { messageOf } from '../failure.ts';
import { Input } from '../file-input.ts';
import { restoreLineEnds } from './line-ends.ts';
import { LogScan } from './scan.ts';

export interface CheckOptions {
  readonly path: string;
  readonly fixes: boolean;
  /** The Unix time in seconds to truncate to, or 0 to keep everything. */
  readonly untilSeconds: number;
}

export interface CheckHost {
  print(line: string): void;
  /** Prints a line in the format of the server's log. */
  warn(line: string): void;
  /** Asks a question. Returns true if the answer starts with y. */
  confirm(question: string): boolean;
  nowMs(): number;
}

/** Aborts the check with exit code 1. */
class Stop extends Error {}

type Outcome = 'ok' | 'empty' | 'truncated' | 'truncatedToTime' | 'restored';

/** The maximum length of a line read while detecting a manifest. */
const manifestLineMax = 1024;
const rdbBytesMin = 8;

export class Checker {
  readonly #options: CheckOptions;
  readonly #host: CheckHost;
  /** Shared by all files, so that the line count and last error carry over. */
  readonly #scan: LogScan;

  constructor(options: CheckOptions, host: CheckHost) {
    this.#options = options;
    this.#host = host;
    this.#scan = new LogScan(options.untilSeconds);
  }

  /** Returns the exit code. */
  run(): number {
    try {
      const { path } = this.#options;
      if (this.#isManifest(path)) this.#checkAll(path);
      else this.#checkOld(path);
      return 0;
    } catch (error) {
      if (error instanceof Stop) return 1;
      throw error;
    }
  }

  // File type detection.

  #isManifest(path: string): boolean {
    return this.#look(path, (input) => {
      for (;;) {
        const line = input.line(manifestLineMax);
        if (line === undefined || !line.startsWith('#')) return line?.startsWith('file') === true;
      }
    });
  }

  #isRdb(path: string): boolean {
    return this.#look(path, (input) => {
      if (input.size < rdbBytesMin) return false;
      const { text } = input.take(rdbBytesMin, rdbBytesMin);
      return signatures.some((signature) => text.startsWith(signature));
    });
  }

  #look(path: string, see: (input: Input) => boolean): boolean {
    const input = this.#open(path, 'r', (why) => `Cannot open file ${path}: ${why}`);
    if (input.isDirectory) this.#stop(`Cannot read file: ${path}`);
    const seen = input.size > 0 && see(input);
    input.close();
    return seen;
  }

  #open(path: string, mode: 'r' | 'r+', complaint: (why: string) => string): Input {
    try {
      return new Input(path, mode);
    } catch (error) {
      return this.#stop(complaint(messageOf(error)));
    }
  }

  // Multi-part AOFs.

  #checkAll(path: string): void {
    const { print } = this.#host;
    print('Start checking Multi Part AOF');
    const { base, increments } = this.#manifest(path);
    const directory = dirname(path);
    if (base !== undefined) {
      const filePath = `${directory}/${base.name}`;
      const isRdb = this.#isRdb(filePath);
      print(`Start to check BASE AOF (${isRdb ? 'RDB' : 'RESP'} format).`);
      const isLast = increments.length === 0;
      const outcome = this.#checkFile({ name: base.name, path: filePath, isLast, isRdb });
      const error = outcome === 'empty' ? emptinessError(base, 0) : undefined;
      if (error !== undefined) this.#stop(error);
      this.#report(outcome, 'BASE AOF', base.name);
    }
    if (increments.length > 0) print('Start to check INCR files.');
    for (const [i, { name }] of increments.entries()) {
      const isLast = i === increments.length - 1;
      const file = { name, path: `${directory}/${name}`, isLast, isRdb: false };
      this.#report(this.#checkFile(file), 'INCR AOF', name);
    }
    print('All AOF files and manifest are valid');
  }

  #manifest(path: string): Manifest {
    const input = this.#open(
      path,
      'r',
      (why) => `Fatal error: can't open the AOF manifest file ${path} for reading: ${why}`,
    );
    const { text } = input.take(input.size, input.size);
    input.close();
    const manifest = parseManifest(text);
    if (!('error' in manifest)) return manifest;
    for (const line of errorLines(manifest)) this.#host.warn(line);
    throw new Stop();
  }

  #checkOld(path: string): void {
    const isRdb = this.#isRdb(path);
    this.#host.print('Start checking Old-Style AOF');
    this.#report(this.#checkFile({ name: path, path, isLast: true, isRdb }), 'AOF', path);
  }

  #report(outcome: Outcome, kind: string, name: string): void {
    const { untilSeconds } = this.#options;
    const lines = {
      ok: `${kind} ${name} is valid`,
      empty: `${kind} ${name} is empty`,
      restored: `Successfully restored AOF ${name}`,
      truncated: `Successfully truncated AOF ${name}`,
      truncatedToTime: `Successfully truncated AOF ${name} to timestamp ${untilSeconds}`,
    };
    this.#host.print(lines[outcome]);
  }

  // Single files.

  #checkFile(file: CheckedFile): Outcome {
    const { name, path } = file;
    const input = this.#open(path, 'r+', (why) => `Cannot open file ${path}: ${why}, aborting...`);
    try {
      if (input.size === 0) return 'empty';
      if (file.isRdb) this.#checkRdb(input, path);
      const end = this.#scan.run(input, path);
      if (end.is === 'tooNew') return this.#cutToTime(input, file, end.at);
      if (end.is === 'badStamp') this.#stop('Invalid timestamp annotation');
      if (end.is === 'badStart') this.#host.print(`AOF ${name} format error`);
      if (this.#scan.error !== '') this.#host.print(this.#scan.error);
      return this.#judge(input, file);
    } finally {
      input.close();
    }
  }

  #checkRdb(input: Input, path: string): void {
    const { print, warn } = this.#host;
    print(`[offset 0] Checking RDB file ${path}`);
    const check = new RdbCheck(input, { print, warn, nowMs: this.#host.nowMs() });
    const outcome = check.run();
    if (outcome === 'broken') throw new Stop();
    if (outcome === 'bad') this.#stop('RDB preamble of AOF file is not sane, aborting.');
    this.#host.print('RDB preamble is OK, proceeding with AOF tail...');
    input.position = check.position;
  }

  #cutToTime(input: Input, { isLast, path }: CheckedFile, at: number): Outcome {
    const { untilSeconds } = this.#options;
    if (at === 0) {
      this.#stop(`AOF ${path} has nothing before timestamp ${untilSeconds}, aborting...`);
    }
    if (!isLast) {
      this.#host.print(
        `Failed to truncate AOF ${path} to timestamp ${untilSeconds} to offset ${at} because it ` +
          'is not the last file.',
      );
      this.#stop(
        'If you insist, please delete all files after this file according to the manifest file ' +
          'and delete the corresponding records in manifest file manually. Then re-run ' +
          'redis-check-aof.',
      );
    }
    try {
      input.truncate(at);
    } catch {
      this.#stop(`Failed to truncate AOF ${path} to timestamp ${untilSeconds}`);
    }
    return 'truncatedToTime';
  }

  /** Reports the result of the scan, and repairs the file if requested. */
  #judge(input: Input, file: CheckedFile): Outcome {
    const { isLast, name } = file;
    const { print } = this.#host;
    const { size } = input;
    const { goodUntil, lines } = this.#scan;
    const rest = size - goodUntil;
    const { fixes, untilSeconds } = this.#options;
    if (rest === 0 && untilSeconds !== 0) {
      print(`Truncate nothing in AOF ${name} to timestamp ${untilSeconds}`);
      return 'ok';
    }
    print(
      `AOF analyzed: filename=${name}, size=${size}, ok_up_to=${goodUntil}, ` +
        `ok_up_to_line=${lines}, diff=${rest}`,
    );
    if (rest === 0) return 'ok';
    const cause = causeAt(input, goodUntil);
    if (cause !== undefined) {
      // Windows replaces no open file.
      input.close();
      return this.#restore(file, cause);
    }
    if (!fixes) this.#stop(`AOF ${name} is not valid. Use the --fix option to try fixing it.`);
    if (!isLast) this.#stop(`Failed to truncate AOF ${name} because it is not the last file`);
    print(
      `This will shrink the AOF ${name} from ${size} bytes, with ${rest} bytes, to ${goodUntil} ` +
        'bytes',
    );
    if (!this.#host.confirm('Continue? [y/N]: ')) this.#stop('Aborting...');
    try {
      input.truncate(goodUntil);
    } catch {
      this.#stop(`Failed to truncate AOF ${name}`);
    }
    return 'truncated';
  }

  /** Restores CRLF line endings if requested. On failure the file is unchanged. */
  #restore({ name, path }: CheckedFile, cause: string): Outcome {
    const { print } = this.#host;
    print(`AOF ${name} is not valid. ${cause}`);
    if (!this.#options.fixes) throw new Stop();
    if (!this.#host.confirm('Restore the CRLF line endings? [y/N]: ')) this.#stop('Aborting...');
    if (restoreLineEnds(path, this.#scan.goodUntil)) return 'restored';
    return this.#stop('Cannot repair the file: the damage is not limited to line endings.');
  }

  #stop(line: string): never {
    this.#host.print(line);
    throw new Stop();
  }
}

/**
 * Returns an explanation if the whole file appears to have been altered by a text editor or a
 * similar tool, for example by a conversion to LF line endings. Truncation cannot repair such a
 * file.
 */
function causeAt(input: Input, position: number): string | undefined {
  input.position = position;
  const bytes = input.piece();
  return likelyCause(bytes, 0, bytes.length);
}

interface CheckedFile {
  readonly name: string;
  readonly path: string;
  readonly isLast: boolean;
  readonly isRdb: boolean;
}
