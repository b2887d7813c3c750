/**
 * `--ldb --eval file`: runs a script in the Lua debugger, and restarts it on request.
 *
 *   SCRIPT DEBUG, EVAL ──▶ debugger prompt ──▶ session ends: normal prompt
 *            ▲                   └── restart ──┘
 */
import { issueCommand, readReply } from './command.ts';
import { evalWords, readScript } from './one-shot.ts';
import type { Options } from './options.ts';
import { print } from './output.ts';
import { openPrompt } from './prompt.ts';
import { Session } from './session.ts';

const banner =
  'Lua debugging session started, please use:\n' +
  'quit    -- End the session.\n' +
  'restart -- Restart the script in debug mode again.\n' +
  'help    -- Show Lua script debugging commands.\n\n';

export async function runDebugScript(
  options: Options,
  file: string,
  words: readonly string[],
): Promise<number> {
  const session = new Session(options);
  if (!(await session.connect({}))) return 1;
  const { debugging } = session;
  debugging.isSync = options.debug === 'sync';
  let prompt: Awaited<ReturnType<typeof openPrompt>> | undefined;
  for (;;) {
    print(banner);
    const script = readScript(file);
    // Open the prompt first: it loads the command help, which the server cannot provide during a
    // debugging session.
    prompt ??= await openPrompt(session);
    await session.command('SCRIPT', 'DEBUG', debugging.isSync ? 'sync' : 'yes');
    debugging.begin();
    const isAnswered = await issueCommand(session, evalWords(script, words), options.repeat);
    if (!debugging.isOn) {
      // The session did not start, for example because of a syntax error.
      print("Eval debugging session can't start:\n");
      await readReply(session, false);
      session.disconnect();
      return isAnswered ? 0 : 1;
    }
    if ((await prompt.run()) !== 'restart') break;
    await session.connect({ force: true });
    print('\n');
  }
  session.disconnect();
  return 0;
}
