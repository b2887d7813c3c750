/**
 * Makes the prompt behave like one connection, although the server resets a connection's state
 * after each request.
 *
 * (1) The page remembers the selected database.
 * (2) A transaction is held here until EXEC or DISCARD, and is then sent in one request. It stays
 *     open after a failure only if it cannot have run.
 * (3) Other commands that change the state are refused, because they would have no effect.
 */
import { useRef, useState } from 'preact/hooks';
import { byteText } from '../../../common/base/byte-text.ts';
import { splitWords } from '../../../common/base/words.ts';
import { bytesOf, errorOf, listOf, type Reply } from '../../../common/replies/reply.ts';
import { withEntry } from '../model/transcript.ts';
import { requestCommandsMax, run, type Session, UnansweredError, withOutcome } from './api.ts';

interface Entered {
  readonly line: string;
  readonly words: readonly string[];
}

interface Answered extends Entered {
  readonly number: number;
  readonly database: number;
  readonly reply: Reply;
  readonly tookMs: number;
}

export interface Connection {
  readonly answers: readonly Answered[];
  readonly database: number;
  /** The open transaction, beginning with MULTI. */
  readonly held: readonly Entered[];
  /** Throws if the lines after this one must not run. */
  readonly send: (line: string) => Promise<void>;
}

/** Dangerous commands, which need confirmation. */
const dangers =
  /^(?:flushall|flushdb|shutdown|debug|failover|replicaof|slaveof|cluster reset|swapdb)\b/i;
const stateful = /^(?:watch|readonly|asking|client (?:no-evict|no-touch|import-source))(?= |$)/i;
/** Leaves room for EXEC and ASKING. */
const heldMax = requestCommandsMax - 2;

export function useConnection({ address }: Session): Connection {
  // A pasted line must see the effect of the line before it, without waiting for a redraw.
  const state = useRef({ database: 0, count: 0, held: [] as readonly Entered[] }).current;
  const [answers, setAnswers] = useState<readonly Answered[]>([]);
  const [held, setHeld] = useState(state.held);
  const hold = (next: readonly Entered[]): void => {
    state.held = next;
    setHeld(next);
  };
  const send = async (line: string): Promise<void> => {
    const words = checkedWords(line, address);
    const name = words[0].toUpperCase();
    const batch = [...state.held, { line, words }];
    const isHeld = state.held.length > 0 ? !['EXEC', 'DISCARD'].includes(name) : name === 'MULTI';
    if (isHeld && batch.length > heldMax) {
      throw new Error(`A transaction can have at most ${heldMax - 1} commands here.`);
    }
    if (isHeld) return hold(batch);
    const { database } = state;
    const startMs = performance.now();
    hold([]);
    const replies = await run(
      batch.map((one) => one.words),
      { database, isRedirected: true },
    ).catch((reason: unknown) => {
      if (!(reason instanceof UnansweredError)) hold(batch.slice(0, -1));
      throw withOutcome(reason);
    });
    const tookMs = performance.now() - startMs;
    const failure = errorOf(replies[0]);
    if (name === 'SELECT' && failure !== undefined) throw new Error(failure);
    const [ran, results] =
      batch.length > 1 ? [batch.slice(1), listOf(replies.at(-1))] : [batch, replies];
    for (const [i, [first, index]] of ran.map((one) => one.words).entries()) {
      if (/^select$/i.test(first) && bytesOf(results[i]) === 'OK') state.database = Number(index);
    }
    const added = batch.map((one, i) => ({
      ...one,
      number: ++state.count,
      database,
      reply: replies[i],
      tookMs,
    }));
    setAnswers((old) => added.reduce(withEntry, old));
  };
  return { answers, database: state.database, held, send };
}

function checkedWords(line: string, address: string): readonly string[] {
  const words = splitWords(byteText(line));
  if (words === undefined || words.length === 0) throw new Error('Unbalanced quotes.');
  const [lost] = stateful.exec(words.join(' ')) ?? [];
  if (lost !== undefined) {
    throw new Error(`${lost.toUpperCase()} would have no effect in the console. Use redis-cli.`);
  }
  if (dangers.test(words.join(' ')) && !confirm(`Run this command on ${address}?\n\n${line}`)) {
    throw new Error('Not run.');
  }
  return words;
}
