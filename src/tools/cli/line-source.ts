/** The prompt's source of input: a terminal, or a pipe or file with one command per line. */
export interface LineSource {
  /**
   * Returns the next line without its terminator, as a latin1 string with one character per byte.
   * Returns undefined at the end of input or after Ctrl-C.
   */
  next(prompt: string): Promise<string | undefined>;
  /** Resolves when the user starts typing or input is available. Consumes nothing. */
  begun(prompt: string): Promise<void>;
  /** Adds a line to the history. */
  remember(line: string): void;
}
