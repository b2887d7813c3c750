/**
 * Reads lines from a terminal with `node:readline`: editing, history, completion, and a grey hint
 * after the cursor.
 *
 *   127.0.0.1:6379> SET key value [NX|XX] [GET] [EX seconds|…]
 *                                ^ cursor; the rest is a hint, erased before the next key
 *
 * (1) The terminal is in raw mode only while a line is being read, so that Ctrl-C can stop a
 *     running command.
 * (2) readline keeps its own history, which must match our `History`. A line that `History` rejects
 *     is therefore removed from readline's history too.
 * (3) Lines that were pasted together are queued and returned one by one.
 * (4) The completer that is passed to readline returns no candidates. It only records that Tab was
 *     pressed, and this class then completes the line. In pasted text, Tab is an ordinary
 *     character.
 */
import { createInterface, type Interface } from 'node:readline';
import { byteText, unicodeText } from '../../common/base/byte-text.ts';
import { Completion } from './completion.ts';
import type { History } from './history.ts';
import type { LineSource } from './line-source.ts';
import { print } from './output.ts';

export interface LineHelpers {
  /** Returns the hint to show after the line. */
  readonly hint: (line: string) => string | undefined;
  /** Returns all completions of the line. */
  readonly complete: (line: string) => string[];
  /** Called if the user presses Ctrl-C while Pub/Sub messages are being shown. */
  readonly interrupt: () => void;
}

interface Key {
  readonly name?: string;
  readonly ctrl?: boolean;
}

const eraseRest = '\x1b[0K';
const grey = '\x1b[90m';
const plain = '\x1b[0m';
const bell = '\x07';

export class TerminalLines implements LineSource {
  readonly #history: History;
  readonly #assistance: LineHelpers;
  readonly #lines: string[] = [];
  #editor: Interface | undefined;
  #ended = false;
  #isHintShown = false;
  /** The last key was Tab; see (4). */
  #isCompleting = false;
  #completion: Completion | undefined;
  /** True while the prompt is shown and a line is being typed. */
  #isPrompting = false;
  #wake: (() => void) | undefined;
  #begin: { readonly prompt: string; readonly resolve: () => void } | undefined;

  constructor(history: History, assistance: LineHelpers) {
    this.#history = history;
    this.#assistance = assistance;
    process.stdin.prependListener('keypress', (_: unknown, key: Key) => this.#beforeKey(key));
  }

  async next(prompt: string): Promise<string | undefined> {
    if (this.#lines.length === 0 && !this.#isPrompting) this.#ask(prompt);
    if (this.#lines.length === 0 && !this.#ended) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    this.#ended = false;
    this.#isPrompting = false;
    this.#rest();
    return this.#lines.shift();
  }

  begun(prompt: string): Promise<void> {
    if (this.#lines.length > 0 || this.#isPrompting || this.#ended) return Promise.resolve();
    this.#open().resume();
    process.stdin.setRawMode(true);
    return new Promise((resolve) => {
      this.#begin = { prompt, resolve };
    });
  }

  remember(line: string): void {
    this.#history.add(line);
  }

  #ask(prompt: string): void {
    const editor = this.#open();
    this.#isPrompting = true;
    process.stdin.setRawMode(true);
    editor.setPrompt(prompt);
    // Keys that were typed before the prompt appeared become the start of this line.
    editor.prompt(true);
  }

  /** Pauses the editor and leaves raw mode; see (1). */
  #rest(): void {
    this.#editor?.pause();
    process.stdin.setRawMode(false);
  }

  #open(): Interface {
    if (this.#editor !== undefined) return this.#editor;
    const editor = createInterface({
      input: process.stdin,
      output: process.stdout,
      terminal: true,
      completer: (line: string) => {
        this.#isCompleting = true;
        return [[], line];
      },
      history: this.#history.newestFirst.map(unicodeText),
      historySize: this.#history.linesMax,
    });
    editor.on('line', (line) => {
      this.#lines.push(byteText(line));
      this.#wakeUp();
    });
    editor.on('history', (lines) => this.#syncHistory(lines));
    editor.on('SIGINT', () => this.#handleInterrupt());
    editor.on('close', () => this.#handleClose());
    process.stdin.on('keypress', this.#afterKey);
    this.#editor = editor;
    return editor;
  }

  /** If `History` rejects the newest line, removes that line from readline's history; see (2). */
  #syncHistory(lines: string[]): void {
    const newest = lines[0];
    if (newest !== undefined && !this.#history.accepts(byteText(newest))) lines.shift();
  }

  #completions(line: string): string[] {
    return this.#assistance.complete(byteText(line)).map(unicodeText);
  }

  #complete(editor: Interface): void {
    this.#completion ??= new Completion(editor.line, this.#completions(editor.line));
    const { line, rings } = this.#completion.next();
    if (rings) print(bell);
    replaceLine(editor, line);
  }

  #followCompletion(editor: Interface, key: Key | undefined): void {
    if (this.#isCompleting) this.#complete(editor);
    else if (this.#completion !== undefined) {
      if (key?.name === 'escape') replaceLine(editor, this.#completion.typed);
      this.#completion = undefined;
    }
    this.#isCompleting = false;
  }

  #handleInterrupt(): void {
    if (this.#begin !== undefined) {
      // Ctrl-C closes the connection, which ends the Pub/Sub messages. Stop waiting for a key.
      this.#begin = undefined;
      this.#assistance.interrupt();
      return;
    }
    print('^C\r\n');
    this.#editor?.close();
  }

  #handleClose(): void {
    process.stdin.off('keypress', this.#afterKey);
    this.#editor = undefined;
    this.#ended = true;
    this.#wakeUp();
    this.#endBegin();
  }

  #wakeUp(): void {
    const wake = this.#wake;
    this.#wake = undefined;
    wake?.();
  }

  #beforeKey(key: Key): void {
    if (this.#isHintShown) print(eraseRest);
    this.#isHintShown = false;
    const isInterrupt = key.ctrl === true && key.name === 'c';
    if (this.#begin === undefined || isInterrupt) return;
    print(`\r${eraseRest}`);
    this.#ask(this.#begin.prompt);
    this.#endBegin();
  }

  #endBegin(): void {
    const begin = this.#begin;
    this.#begin = undefined;
    begin?.resolve();
  }

  /**
   * Prints the hint and moves the cursor back to the end of the typed text. The hint is shown only
   * if the cursor is at the end of the line and the line fits on one row.
   */
  readonly #afterKey = (_: unknown, key: Key | undefined): void => {
    const editor = this.#editor;
    if (editor === undefined || !this.#isPrompting) return;
    this.#followCompletion(editor, key);
    if (editor.line === '') return;
    if (editor.cursor !== editor.line.length) return;
    const { rows, cols } = editor.getCursorPos();
    const room = process.stdout.columns - cols - 1;
    const hint = this.#assistance.hint(byteText(editor.line));
    if (hint === undefined || hint === '' || rows > 0 || room <= 0) return;
    const gap = editor.line.endsWith(' ') ? '' : ' ';
    const shown = `${gap}${hint}`.slice(0, room);
    print(`${eraseRest}${grey}${shown}${plain}\x1b[${shown.length}D`);
    this.#isHintShown = true;
  };
}

function replaceLine(editor: Interface, line: string): void {
  if (editor.line === line) return;
  editor.write(null, { ctrl: true, name: 'e' });
  editor.write(null, { ctrl: true, name: 'u' });
  editor.write(line);
}
