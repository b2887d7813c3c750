/**
 * The prompt: reads commands line by line and runs them. On a terminal it adds hints, preferences
 * and a history. While subscribed, it prints messages until a key is pressed.
 *
 *   read ──line──▶ built-in? ──▶ run it ─────┐
 *    ▲                └─ else ──▶ send it ───┤
 *    └────── a key ◀── show messages ◀───────┴─ subscribed
 */
import { isatty } from 'node:tty';
import { splitWords } from '../../common/base/words.ts';
import { issueCommand, readReply } from './command.ts';
import { formatReply } from './format.ts';
import type { LineSource } from './line-source.ts';
import type { Options } from './options.ts';
import { Exit, print, printError } from './output.ts';
import { PipedLines } from './piped-lines.ts';
import { type Preferences, setPreference } from './preferences.ts';
import { Session } from './session.ts';

/** If a command takes at least this long, its duration is printed. */
const slowCommandMs = 500;
const weakTerminals = ['dumb', 'cons25', 'emacs'];
const readingMessages = 'Reading messages... (press Ctrl-C to quit or any key to type command)\r';

export async function runPrompt(options: Options): Promise<number> {
  const session = new Session(options);
  await session.connect({});
  const prompt = await openPrompt(session);
  try {
    await prompt.run();
  } finally {
    session.disconnect();
  }
  return 0;
}

export async function openPrompt(session: Session): Promise<Prompt> {
  session.interactive = true;
  process.on('SIGINT', () => {
    if (!session.interrupt()) process.exit(1);
  });
  const preferences: Preferences = { hints: true };
  return new Prompt(session, await openLines(session, preferences), preferences);
}

async function openLines(session: Session, preferences: Preferences): Promise<LineSource> {
  const isTerminal = isatty(0);
  const isWeak = weakTerminals.includes(process.env.TERM?.toLowerCase() ?? '');
  if (!isTerminal || isWeak) return new PipedLines(process.stdin, isTerminal);
  const { openTerminal } = await import('./terminal.ts');
  return openTerminal(session, preferences);
}

class Prompt {
  readonly #session: Session;
  readonly #lines: LineSource;
  readonly #preferences: Preferences;

  constructor(session: Session, lines: LineSource, preferences: Preferences) {
    this.#session = session;
    this.#lines = lines;
    this.#preferences = preferences;
  }

  /** Returns `restart` if the user is debugging a Lua script and asks to start it again. */
  async run(): Promise<'quit' | 'restart'> {
    for (;;) {
      const line = await this.#lines.next(this.#session.prompt);
      if (line === undefined) {
        if (!(await this.#leaveSubscription())) return 'quit';
        continue;
      }
      const outcome = line === '' ? 'done' : await this.#runLine(line);
      if (outcome !== 'done') return outcome;
      if (this.#session.subscribed) await this.#showMessages();
    }
  }

  /**
   * Handles the end of input. If the session is subscribed, reconnects to end the subscription and
   * returns true, so that the prompt continues.
   */
  async #leaveSubscription(): Promise<boolean> {
    return this.#session.subscribed && (await this.#session.connect({ force: true }));
  }

  async #runLine(line: string): Promise<'quit' | 'restart' | 'done'> {
    const words = (this.#session.debugging.isOn && codeWords(line)) || splitWords(line);
    if (words === undefined) {
      print('Invalid argument(s)\n');
      this.#lines.remember(line);
      return 'done';
    }
    if (words.length === 0) return 'done';
    const repeat = words.length > 1 ? readRepeat(words[0]) : undefined;
    if (repeat !== undefined && (repeat <= 0 || !Number.isSafeInteger(repeat))) {
      print('Invalid starling-cli repeat command option value.\n');
      return 'done';
    }
    this.#lines.remember(line);
    const first = words[0].toLowerCase();
    if (first === 'quit' || first === 'exit') return 'quit';
    if (first === 'restart' && this.#session.options.debug !== 'no') return 'restart';
    if (!(await this.#runOwn(words, first))) {
      await this.#send(repeat === undefined ? words : words.slice(1), repeat ?? 1);
    }
    return 'done';
  }

  /** Runs a built-in command. Returns false if the line must go to the server. */
  async #runOwn(words: readonly string[], first: string): Promise<boolean> {
    if (first.startsWith(':')) {
      setPreference(this.#preferences, words, '');
    } else if (first === 'restart') {
      print("Use 'restart' only in Lua debugging mode.\n");
    } else if (first === 'clear' && words.length === 1) {
      print('\x1b[H\x1b[2J');
    } else if (first === 'connect' && words.length === 3) {
      this.#session.host = words[1];
      this.#session.port = Number.parseInt(words[2], 10) || 0;
      await this.#session.connect({ force: true });
    } else return false;
    return true;
  }

  async #send(words: readonly string[], repeat: number): Promise<void> {
    const startMs = Date.now();
    await issueCommand(this.#session, words, repeat);
    if (this.#session.debugging.state === 'ended') await this.#endDebugging();
    const tookMs = Date.now() - startMs;
    if (tookMs >= slowCommandMs && this.#session.options.output === 'standard') {
      print(`(${(tookMs / 1000).toFixed(2)}s)\n`);
    }
  }

  /**
   * Reads the final reply of the debugged EVAL. Then reconnects, because the server closes the
   * connection when debugging ends.
   */
  async #endDebugging(): Promise<void> {
    const session = this.#session;
    const { debugging } = session;
    debugging.state = 'off';
    await readReply(session, false);
    const isBack = debugging.isSync ? '' : ' -- dataset changes rolled back';
    print(`\n(Lua debugging session ended${isBack})\n\n`);
    await session.connect({ force: true, quiet: true });
  }

  async #showMessages(): Promise<void> {
    const session = this.#session;
    const { options } = session;
    const showsHelpHint =
      options.output !== 'raw' && (isatty(1) || process.env.FAKETTY !== undefined);
    const hasColours = process.env.TERM?.includes('xterm') === true;
    const note = hasColours ? `\x1b[1;90m${readingMessages}\x1b[0m` : readingMessages;
    while (session.subscribed && session.connection !== undefined) {
      for (let reply = session.connection.take(); reply; reply = session.connection.take()) {
        print(formatReply(reply, options.output, options));
      }
      if (showsHelpHint) print(note);
      const event = await Promise.race([
        this.#lines.begun(session.prompt).then(() => 'typed'),
        session.connection.changed().then(() => 'message'),
      ]);
      if (showsHelpHint) print('\x1b[K');
      if (event === 'typed') return;
      if (session.connection.lost !== undefined) await this.#endMessages();
      else await readReply(session, false);
    }
  }

  /** Handles the end of a subscription by Ctrl-C or a lost connection. */
  async #endMessages(): Promise<void> {
    const session = this.#session;
    const reason = session.connection?.lost?.message;
    if (!session.takeInterrupt()) {
      printError(`Error: ${reason}`);
      throw new Exit(1);
    }
    if (!(await session.connect({ force: true }))) throw new Exit(1);
  }
}

/** In the debugger, the code after `eval` is one argument and keeps its quotes. */
function codeWords(line: string): string[] | undefined {
  const found = /^(eval|e) (.*)$/s.exec(line);
  return found === null ? undefined : [found[1], found[2]];
}

/** An integer as the first word is a repeat count for the rest of the line. */
function readRepeat(word: string): number | undefined {
  return /^[+-]?\d+$/.test(word) ? Number(word) : undefined;
}
