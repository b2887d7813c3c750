/**
 * Sends a user's command (repeatedly if requested), prints the reply and tracks changes to the
 * session's state.
 *
 * (1) `issueCommand` connects if necessary, follows redirections, and returns whether the command
 *     got a reply.
 * (2) The server confirms a subscription with one message per channel. Messages published on other
 *     channels may arrive between these confirmations.
 * (3) The output of MONITOR is printed until the server returns an error, the user interrupts it,
 *     or the connection is lost.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { Reply } from '../../common/resp/reply.ts';
import { ConnectionLost } from '../client/connection.ts';
import { formatRaw, formatReply, replyText } from './format.ts';
import { Exit, print, printError } from './output.ts';
import type { Session } from './session.ts';

/**
 * A reply, or the reason why there is none. `over` means that the connection ended as expected,
 * after Ctrl-C or SHUTDOWN, and the command counts as successful. `lost` means that the connection
 * ended unexpectedly.
 */
type Answer = Reply | 'over' | 'lost';

export async function issueCommand(
  session: Session,
  words: readonly string[],
  repeat: number,
): Promise<boolean> {
  const name = words[0].toLowerCase();
  if ((name === 'help' || name === '?') && !session.debugging.isOn) {
    const { printHelp } = await import('./help.ts');
    await printHelp(session, words.slice(1));
    return true;
  }
  for (;;) {
    if (!(await prepare(session))) return false;
    if (!(await sendCommand(session, words, repeat))) {
      printError(`Error: ${session.connection?.lost?.message ?? 'Not connected'}`);
      session.disconnect();
      return false;
    }
    if (session.redirected === 'no') return true;
  }
}

/** Reads and prints one reply. In non-interactive mode, a lost connection ends the program. */
export async function readReply(session: Session, isPlain: boolean): Promise<Answer> {
  let reply: Reply;
  try {
    reply = await session.nextReply();
  } catch (error) {
    if (!(error instanceof ConnectionLost)) throw error;
    return handleLoss(session, error);
  }
  if (reply.is === 'error') {
    if (session.options.followRedirects && followRedirect(session, reply.text)) return reply;
    if (session.options.errorExit && !session.interactive) {
      printError(reply.text);
      throw new Exit(1);
    }
  }
  const { output, elementDelimiter } = session.options;
  if (session.debugging.isOn) print(session.debugging.show(reply));
  else if (!isPlain) print(formatReply(reply, output, session.options));
  // A page of text ends in a newline, but a list of lines does not.
  else print(formatRaw(reply, elementDelimiter) + (reply.is === 'array' ? '\n' : ''));
  return reply;
}

async function prepare(session: Session): Promise<boolean> {
  const asks = session.redirected === 'ask';
  if (session.redirected !== 'no' || session.connection === undefined) {
    const connected = await session.connect({ force: true });
    session.redirected = 'no';
    if (!connected) return false;
  }
  if (!asks) return true;
  const reply = await session.query('ASKING');
  if (reply.is === 'error') printError(`ASKING failed: ${reply.text}`);
  return reply.is !== 'error';
}

async function handleLoss(session: Session, lost: ConnectionLost): Promise<Answer> {
  if (session.takeInterrupt()) {
    await session.connect({ force: true });
    return 'over';
  }
  if (session.shutdownSent) {
    session.disconnect();
    return 'over';
  }
  if (session.interactive && lost.byPeer) return 'lost';
  printError(`Error: ${lost.message}`);
  throw new Exit(1);
}

/** Switches to the node named by a MOVED or ASK error. Returns false for any other error. */
function followRedirect(session: Session, text: string): boolean {
  const [kind, slot, address] = text.split(' ');
  if ((kind !== 'MOVED' && kind !== 'ASK') || address === undefined) return false;
  const colon = address.lastIndexOf(':');
  if (colon > 0) session.host = address.slice(0, colon);
  session.port = Number.parseInt(address.slice(colon + 1), 10) || 0;
  if (session.interactive) {
    print(`-> Redirected to slot [${slot}] located at ${session.host}:${session.port}\n`);
  }
  session.redirected = kind === 'MOVED' ? 'moved' : 'ask';
  return true;
}

async function sendCommand(
  session: Session,
  words: readonly string[],
  repeat: number,
): Promise<boolean> {
  const name = words[0].toLowerCase();
  if (name === 'sync' || name === 'psync') {
    print('Entering replica output mode...  (press Ctrl-C to quit)\n');
    await (await import('./modes/replica.ts')).followStream(session, words);
    return false;
  }
  if (name === 'shutdown') session.shutdownSent = true;
  session.debugging.sends(words);
  const isPlain = hasPlainReply(words);
  for (let left = repeat; left !== 0; left--) {
    session.connection?.send(words);
    if (name === 'monitor') return readMonitor(session, isPlain);
    const answer = subscriptionVerb.test(name)
      ? await readConfirmations(session, words)
      : await readAnswer(session, isPlain);
    if (answer === 'lost') return false;
    if (answer === 'over') return true;
    await noteEffects(session, words, answer);
    if (session.redirected !== 'no') return true;
    if (session.options.interval > 0) await pause(session.options.interval * 1000);
  }
  return true;
}

/** Prints the output of MONITOR; see (3). */
async function readMonitor(session: Session, isPlain: boolean): Promise<boolean> {
  session.monitoring = true;
  while (session.monitoring) {
    const answer = await readReply(session, isPlain);
    if (answer === 'lost') {
      printError(`Error: ${session.connection?.lost?.message}`);
      throw new Exit(1);
    }
    if (answer === 'over' || answer.is === 'error') session.monitoring = false;
  }
  return true;
}

/**
 * Reads the reply to an ordinary command. While the client is subscribed, Pub/Sub messages may
 * arrive before the reply.
 */
async function readAnswer(session: Session, isPlain: boolean): Promise<Answer> {
  for (;;) {
    const answer = await readReply(session, isPlain);
    if (typeof answer === 'string' || !session.subscribed) return answer;
    if (answer.is !== 'push' && messageKind(session, answer) === undefined) return answer;
  }
}

const subscriptionVerb = /^[ps]?(un)?subscribe$/;

/**
 * Reads the confirmations of a subscribe or unsubscribe command and returns the last one; see (2).
 * If a reply other than a Pub/Sub message arrives first, that reply is returned instead.
 */
async function readConfirmations(session: Session, words: readonly string[]): Promise<Answer> {
  session.pushes = 'in-band';
  const verb = words[0].toLowerCase();
  let expected = Math.max(words.length - 1, 1);
  for (;;) {
    const answer = await readReply(session, false);
    if (typeof answer === 'string') return answer;
    const kind = messageKind(session, answer);
    if (kind === undefined && answer.is !== 'push') return answer;
    if (kind?.toLowerCase() !== verb) continue;
    if (!verb.includes('un')) session.subscribed = true;
    expected--;
    if (expected === 0) return answer;
  }
}

/** Returns the kind of a Pub/Sub message or confirmation, or undefined for any other reply. */
function messageKind(session: Session, reply: Reply): string | undefined {
  if (reply.is !== (session.resp3 ? 'push' : 'array') || reply.items.length < 3) return undefined;
  const kind = reply.items[0].is === 'bulk' ? (replyText(reply.items[0]) ?? '') : '';
  return kind.endsWith('message') || kind.endsWith('subscribe') ? kind : undefined;
}

/** Updates the session's state after a command such as SELECT, HELLO or MULTI. */
async function noteEffects(
  session: Session,
  words: readonly string[],
  reply: Reply,
): Promise<void> {
  const name = words[0].toLowerCase();
  const failed = reply.is === 'error';
  if (name === 'auth' && (words.length === 2 || words.length === 3)) await session.select();
  else if (name === 'select' && words.length === 2 && !failed) {
    useDatabase(session, Number.parseInt(words[1], 10) || 0);
  } else if (name === 'hello' && !failed) session.resp3 = reply.is === 'map';
  else if (words.length === 1) noteTransaction(session, name, reply);
  if (subscriptionVerb.test(name) && !session.subscribed) restorePushes(session);
}

function noteTransaction(session: Session, name: string, reply: Reply): void {
  const failed = reply.is === 'error';
  if (name === 'multi' && !failed) {
    session.inMulti = true;
    session.databaseBeforeMulti = session.currentDatabase;
  } else if (name === 'exec' && session.inMulti) {
    session.inMulti = false;
    if (failed || reply.is === 'null') useDatabase(session, session.databaseBeforeMulti);
  } else if (name === 'discard' && !failed) {
    session.inMulti = false;
    useDatabase(session, session.databaseBeforeMulti);
  } else if (name === 'reset' && !failed) {
    session.inMulti = false;
    session.subscribed = false;
    session.resp3 = false;
    useDatabase(session, 0);
    restorePushes(session);
  }
}

function restorePushes(session: Session): void {
  if (session.options.showPushes) session.pushes = 'print';
}

function useDatabase(session: Session, database: number): void {
  session.wantedDatabase = database;
  session.currentDatabase = database;
}

interface PlainRow {
  readonly words: readonly string[];
  /** If set, the entry matches only a command with exactly this many words. */
  readonly length?: number;
}

/** Commands whose reply is a page of text, shown without quotes. */
const plainReplies: readonly PlainRow[] = [
  { words: ['info'] },
  { words: ['lolwut'] },
  { words: ['debug', 'htstats'] },
  { words: ['debug', 'htstats-key'] },
  { words: ['debug', 'client-eviction'] },
  { words: ['memory', 'malloc-stats'] },
  { words: ['memory', 'doctor'] },
  { words: ['cluster', 'nodes'], length: 2 },
  { words: ['cluster', 'info'], length: 2 },
  { words: ['client', 'list'] },
  { words: ['client', 'info'] },
  { words: ['latency', 'graph'], length: 3 },
  { words: ['latency', 'doctor'], length: 2 },
  { words: ['proxy', 'info'] },
  { words: ['raft', 'status'] },
  { words: ['raft', 'recover'] },
];

function hasPlainReply(words: readonly string[]): boolean {
  return plainReplies.some(
    (row) =>
      (row.length ?? words.length) === words.length &&
      row.words.every((word, i) => words[i]?.toLowerCase() === word),
  );
}
