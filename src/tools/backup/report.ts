/**
 * The tool's output. Results go to standard output, as text or as one JSON document. Warnings go to
 * standard error, and so does the progress: as one line on a terminal, and otherwise as a new line
 * from time to time.
 */

import { unicodeText } from '../../common/base/byte-text.ts';
import { latin1Bytes } from '../../common/base/bytes.ts';
import { sizeText } from '../../server/services/backup/size-text.ts';
import type { BackupSource } from '../../server/services/backup/source.ts';
import { withProgress } from '../../server/services/backup/transfer/progress.ts';
import { formatStandard } from '../cli/format.ts';
import { print, printError } from '../cli/output.ts';

const redrawMs = 200;
const linePeriodMs = 30_000;
const clearLine = '\r\x1b[K';

export class Report {
  readonly isJson: boolean;
  readonly #warnings: string[] = [];
  #drawnMs = Date.now();
  #hasProgress = false;

  constructor(isJson: boolean) {
    this.isJson = isJson;
  }

  /** Prints a line of the text output. */
  line(text: string): void {
    if (this.isJson) return;
    this.endProgress();
    print(`${text}\n`);
  }

  warn(text: string): void {
    this.#warnings.push(text);
    this.endProgress();
    if (!this.isJson) printError(`Warning: ${text}`);
  }

  /** Ends the output and returns the exit code. Strings in `fields` hold one character per byte. */
  finish(fields: object, error?: string): number {
    this.endProgress();
    if (this.isJson) {
      const result = { ok: error === undefined, error, ...fields, warnings: this.#warnings };
      const text = JSON.stringify(result, (_, value) =>
        typeof value === 'string' ? unicodeText(value) : value,
      );
      print(`${Buffer.from(text).toString('latin1')}\n`);
    } else if (error !== undefined) printError(error);
    return error === undefined ? 0 : 1;
  }

  progress(text: string): void {
    const nowMs = Date.now();
    if (!process.stderr.isTTY) {
      if (this.isJson || nowMs - this.#drawnMs < linePeriodMs) return;
      this.#drawnMs = nowMs;
      printError(text);
      return;
    }
    if (this.#hasProgress && nowMs - this.#drawnMs < redrawMs) return;
    this.#drawnMs = nowMs;
    this.#hasProgress = true;
    const width = (process.stderr.columns || 80) - 1;
    process.stderr.write(clearLine + text.slice(0, width), 'latin1');
  }

  endProgress(): void {
    if (this.#hasProgress) process.stderr.write(clearLine);
    this.#hasProgress = false;
  }

  /** Wraps the source so that its reads show the progress of a search of the change log. */
  searching(source: BackupSource): BackupSource {
    const changes = source.files.filter(({ is }) => is === 'changes');
    return this.watching(source, 'Searching', totalSize(changes));
  }

  /** Wraps the source so that its reads show progress towards `totalBytes`. */
  watching(source: BackupSource, label: string, totalBytes: number): BackupSource {
    const store = withProgress(source.store, totalBytes, (percent) =>
      this.progress(`${label} ${source.directory}: ${percent}% of ${sizeText(totalBytes)}`),
    );
    return { ...source, store };
  }
}

export function totalSize(files: readonly { readonly sizeBytes: number }[]): number {
  return files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** Quotes and escapes a key, so that it cannot send control sequences to the terminal. */
export function quoted(key: string): string {
  return formatStandard({ is: 'bulk', bytes: latin1Bytes(key) }, '').slice(0, -1);
}

/** Formats a command from the change log. Only the arguments that need it are quoted. */
export function commandText(words: readonly string[]): string {
  return words.map((word) => (/^[\w.:{}*+@$/-]+$/.test(word) ? word : quoted(word))).join(' ');
}
