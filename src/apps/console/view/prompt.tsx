/**
 * A command prompt like that of redis-cli, with completion and argument hints from COMMAND DOCS.
 *
 * Tab accepts the selected completion. Up and Down move through completions or the history.
 * Enter runs each line of the field as a command, so that several can be pasted at once.
 */
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { byteText, unicodeText } from '../../../common/base/byte-text.ts';
import { splitWords } from '../../../common/base/words.ts';
import { errorOf, type Reply, redirectionOf, replyLines } from '../../../common/replies/reply.ts';
import { shellCommand } from '../../../common/replies/text.ts';
import { micros } from '../../../common/replies/units.ts';
import { type CommandDoc, candidates, type Hint, hintOf, readDocs } from '../model/command-docs.ts';
import { type CommandTarget, run, runOne, type Session } from './api.ts';
import { textOf, useLoaded } from './hooks.ts';
import { CopyButton, ErrorMessage } from './parts.tsx';

interface Answered {
  readonly number: number;
  readonly line: string;
  readonly words: readonly string[];
  readonly reply: Reply;
  readonly tookMs: number;
}

const shownMax = 100;
const historyKey = 'lines';
const historyMax = 200;
const fieldRowsMax = 6;
const arrowSteps: Readonly<Record<string, number>> = { ArrowUp: -1, ArrowDown: 1 };

/** Dangerous commands, which need confirmation. */
const dangers =
  /^(?:flushall|flushdb|shutdown|debug|failover|replicaof|slaveof|cluster reset|swapdb)\b/i;

export function Prompt({ session }: { session: Session }): VNode {
  const [answers, setAnswers] = useState<readonly Answered[]>([]);
  // A pasted line must see the SELECT of the line before it, without waiting for a redraw.
  const target = useRef({ database: 0 }).current;
  const docs = useLoaded(async () => readDocs(await runOne(['COMMAND', 'DOCS'])), []).value ?? [];
  const end = useRef<HTMLDivElement>(null);
  const send = async (line: string): Promise<void> => {
    const words = splitWords(byteText(line));
    if (words === undefined) throw new Error('Unbalanced quotes.');
    if (words.length === 0) return;
    if (
      dangers.test(words.join(' ')) &&
      !confirm(`Run this command on ${session.address}?\n\n${line}`)
    ) {
      throw new Error('Not run.');
    }
    const startMs = performance.now();
    const reply = await answerOf(words, target);
    const tookMs = performance.now() - startMs;
    if (/^select$/i.test(words[0]) && errorOf(reply) === undefined)
      target.database = Number(words[1]);
    setAnswers((old) =>
      [...old, { number: (old.at(-1)?.number ?? 0) + 1, line, words, reply, tookMs }].slice(
        -shownMax,
      ),
    );
  };
  useEffect(() => end.current?.scrollIntoView({ block: 'nearest' }), [answers]);
  return (
    <div class="prompt">
      <div class="answers" role="log" aria-label="Replies">
        {answers.length === 0 && (
          <p class="quiet">
            Type a command, such as INFO memory or GET user:1. It runs as{' '}
            {unicodeText(session.user)}.
          </p>
        )}
        {answers.map((answer) => (
          <article key={answer.number}>
            <header>
              <code>{answer.line}</code>
              <span class="quiet">{micros(answer.tookMs * 1000)}</span>
              <CopyButton
                text={shellCommand(answer.words, session.address)}
                label="Copy as command"
              />
            </header>
            <pre class={errorOf(answer.reply) === undefined ? undefined : 'bad'}>
              {shownReply(answer.reply)}
            </pre>
          </article>
        ))}
        <div ref={end} />
      </div>
      <CommandLine docs={docs} database={target.database} send={send} />
    </div>
  );
}

/** Runs a command and follows one cluster redirection. */
async function answerOf(words: readonly string[], target: CommandTarget): Promise<Reply> {
  const [reply] = await run([words], target);
  const redirection = redirectionOf(reply);
  if (redirection === undefined) return reply;
  const { before, node } = redirection;
  const replies = await run([...before, words], { ...target, node });
  return replies[before.length];
}

/** Multi-line text, such as the reply to INFO or LATENCY DOCTOR, is shown unquoted. */
export function shownReply(reply: Reply): string {
  if (typeof reply === 'string' && /^[\x20-\x7e\r\n]*\n[\x20-\x7e\r\n]*$/.test(reply)) {
    return reply.replaceAll('\r\n', '\n');
  }
  return replyLines(reply).join('\n');
}

interface LineProps {
  readonly docs: readonly CommandDoc[];
  readonly database: number;
  readonly send: (line: string) => Promise<void>;
}

export function CommandLine({ database, docs, send }: LineProps): VNode {
  const [line, setLine] = useState('');
  const [error, setError] = useState('');
  const [chosen, setChosen] = useState(-1);
  const [past, setPast] = useState(readPast);
  const [pastAt, setPastAt] = useState(0);
  const lines = line.split('\n');
  const found = pastAt === 0 && lines.length === 1 ? candidates(docs, line) : [];
  const hint = hintOf(docs, lines[lines.length - 1]);
  const change = (next: string, at = 0): void => {
    setLine(next);
    setChosen(-1);
    setPastAt(at);
  };
  const take = (doc: CommandDoc): void => change(`${doc.name} `);
  const enter = (event: Event): void => {
    event.preventDefault();
    setError('');
    change('');
    void sendLines(lines, send, (sent) => setPast((old) => notePast(old, sent))).then((failed) => {
      if (failed === undefined) return;
      setError(failed.error);
      change(failed.rest);
    });
  };
  const pressed = (event: KeyboardEvent): void => {
    const step = lines.length > 1 ? 0 : (arrowSteps[event.key] ?? 0);
    if (event.key === 'Enter' && !event.shiftKey && !event.isComposing) enter(event);
    else if (event.key === 'Tab' && found.length > 0 && !event.shiftKey) {
      event.preventDefault();
      take(found[Math.max(chosen, 0)]);
    } else if (event.key === 'Escape') setChosen(-1);
    else if (step !== 0 && found.length > 0) {
      event.preventDefault();
      const next = chosen + step;
      setChosen(next < -1 ? found.length - 1 : next === found.length ? -1 : next);
    } else if (step !== 0) {
      event.preventDefault();
      const at = Math.min(Math.max(pastAt - step, 0), past.length);
      change(at === 0 ? '' : past[past.length - at], at);
    }
  };
  return (
    <form class="line" onSubmit={enter}>
      <Candidates found={found} chosen={chosen} take={take} />
      {hint && <HintLine hint={hint} />}
      <ErrorMessage text={error} />
      <div class="bar">
        <label for="command">{database === 0 ? '›' : `db ${database} ›`}</label>
        <textarea
          id="command"
          rows={Math.min(lines.length, fieldRowsMax)}
          wrap="off"
          enterkeyhint="send"
          aria-label="Command"
          aria-autocomplete="list"
          aria-controls="candidates"
          aria-activedescendant={chosen >= 0 ? `candidate-${chosen}` : undefined}
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
          value={line}
          onInput={(event) => change(event.currentTarget.value)}
          onKeyDown={pressed}
        />
        <button type="submit" class="main">
          Run
        </button>
      </div>
    </form>
  );
}

/** Stops at a line that cannot be sent, and returns it with the lines after it. */
async function sendLines(
  lines: readonly string[],
  send: LineProps['send'],
  sent: (line: string) => void,
): Promise<{ error: string; rest: string } | undefined> {
  for (const [i, line] of lines.entries()) {
    if (line.trim() === '') continue;
    try {
      await send(line);
    } catch (reason) {
      return { error: textOf(reason), rest: lines.slice(i).join('\n') };
    }
    sent(line);
  }
  return undefined;
}

interface CandidatesProps {
  readonly found: readonly CommandDoc[];
  readonly chosen: number;
  readonly take: (doc: CommandDoc) => void;
}

function Candidates({ chosen, found, take }: CandidatesProps): VNode | null {
  if (found.length === 0) return null;
  return (
    <div id="candidates" role="listbox" aria-label="Commands">
      {found.map((doc, i) => (
        <div
          key={doc.name}
          id={`candidate-${i}`}
          role="option"
          tabIndex={-1}
          aria-selected={i === chosen}
          onMouseDown={(event) => {
            event.preventDefault();
            take(doc);
          }}
        >
          <b>{doc.name}</b> <span class="quiet">{doc.summary}</span>
        </div>
      ))}
    </div>
  );
}

function HintLine({ hint }: { hint: Hint }): VNode {
  const { doc, rest } = hint;
  return (
    <p class="hint" aria-live="polite">
      <b>{doc.name}</b> <code>{rest}</code>{' '}
      <span class="quiet extra">
        {doc.summary}. {doc.complexity}
      </span>
    </p>
  );
}

/**
 * Reads this browser tab's command history. Commands that might contain a password are not stored
 * in the history.
 */
function readPast(): string[] {
  try {
    return JSON.parse(sessionStorage.getItem(historyKey) ?? '[]') as string[];
  } catch {
    return [];
  }
}

function notePast(past: readonly string[], line: string): string[] {
  if (/^\s*(?:acl\s+setuser|auth|hello|config\s+set|migrate)\b/i.test(line)) return [...past];
  const next = [...past.filter((other) => other !== line), line].slice(-historyMax);
  sessionStorage.setItem(historyKey, JSON.stringify(next));
  return next;
}
