/**
 * The client's state in a Lua debugging session.
 *
 *   off ──SCRIPT DEBUG──▶ armed ──EVAL──▶ on ──<endsession>──▶ ended: EVAL's reply follows ──▶ off
 *
 * In the `on` state the server replies with arrays of status lines, which are printed one by one.
 */
import type { Reply } from '../../common/resp/reply.ts';
import { formatRaw } from './format.ts';
import type { Options } from './options.ts';

const colours = { red: 31, green: 32, yellow: 33, magenta: 35, cyan: 36, white: 37 } as const;
type Colour = keyof typeof colours;

/**
 * Each entry gives the style of the debugger lines that contain its marker. If a line contains
 * several markers, the last matching entry wins.
 */
const looks: readonly (readonly [mark: string, colour: Colour, isBold: boolean])[] = [
  ['<debug>', 'white', true],
  ['<redis>', 'green', false],
  ['<reply>', 'cyan', false],
  ['<error>', 'red', false],
  ['<hint>', 'white', true],
  ['<value>', 'magenta', false],
  ['<retval>', 'magenta', false],
];

export class Debugging {
  state: 'off' | 'armed' | 'on' | 'ended' = 'off';
  /** True in synchronous mode, in which the script's changes to the data are not rolled back. */
  isSync = false;
  readonly #options: Options;

  constructor(options: Options) {
    this.#options = options;
  }

  get isOn(): boolean {
    return this.state === 'on';
  }

  /** Updates the state before a command is sent. */
  sends(words: readonly string[]): void {
    if (this.state === 'on') return;
    const [name, subcommand = '', mode = ''] = words.map((word) => word.toLowerCase());
    if (name === 'script' && subcommand === 'debug' && words.length === 3) {
      this.state = mode === 'yes' || mode === 'sync' ? 'armed' : 'off';
    } else if (name === 'eval' && this.state === 'armed') this.begin();
  }

  begin(): void {
    this.state = 'on';
    this.#options.output = 'raw';
  }

  /** Formats a reply of the debugger. */
  show(reply: Reply): string {
    const { elementDelimiter, replyDelimiter } = this.#options;
    if (reply.is !== 'array') return formatRaw(reply, elementDelimiter) + replyDelimiter;
    const lines = reply.items.map((item) => (item.is === 'simple' ? this.#line(item.text) : ''));
    return lines.join(elementDelimiter) + replyDelimiter;
  }

  #line(text: string): string {
    if (text.startsWith('<endsession>')) {
      this.state = 'ended';
      this.#options.output = 'standard';
      return '';
    }
    return coloured(text);
  }
}

function coloured(line: string): string {
  if (process.env.TERM?.includes('xterm') !== true) return line;
  const found = looks.findLast(([mark]) => line.includes(mark));
  let [, colour, isBold] = found ?? ['', 'white', false];
  if (line.length > 4 && /\d/.test(line[3])) {
    if (line[1] === '>') [colour, isBold] = ['yellow', false];
    else if (line[2] === '#') [colour, isBold] = ['white', true];
  }
  return `\x1b[${isBold ? 1 : 0};${colours[colour]};49m${line}\x1b[0m`;
}
