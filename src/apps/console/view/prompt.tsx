/**
 * A command prompt like that of redis-cli, with completion and argument hints from COMMAND DOCS.
 *
 * Tab or Enter accepts a completion. Up and Down move through the completions or the history.
 * Enter runs each line of the field as a command, so that several can be pasted at once.
 */
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { unicodeText } from '../../../common/base/byte-text.ts';
import { errorOf, type Reply, replyLines } from '../../../common/replies/reply.ts';
import { shellCommand } from '../../../common/replies/text.ts';
import { counted, micros } from '../../../common/replies/units.ts';
import { type CommandDoc, candidates, type Hint, hintOf, readDocs } from '../model/command-docs.ts';
import { omittedBefore } from '../model/transcript.ts';
import { runOne, type Session } from './api.ts';
import { useConnection } from './connection.ts';
import { textOf, useLoaded, useUpdate } from './hooks.ts';
import { CopyButton, ErrorMessage } from './parts.tsx';

const historyKey = 'lines';
const historyMax = 200;
const fieldRowsMax = 6;
const arrowSteps: Readonly<Record<string, number>> = { ArrowUp: -1, ArrowDown: 1 };

interface PromptProps {
  readonly session: Session;
  readonly isShown: boolean;
}

/** It is hidden, not removed, so that a paste, a transaction and the replies outlast a visit. */
export function Prompt(props: PromptProps): VNode | null {
  const wasShown = useRef(false);
  wasShown.current ||= props.isShown;
  return wasShown.current ? <OpenPrompt {...props} /> : null;
}

function OpenPrompt({ isShown, session }: PromptProps): VNode {
  const { answers, database, held, send } = useConnection(session);
  const loaded = useLoaded(async () => readDocs(await runOne(['COMMAND', 'DOCS'])), []);
  const docs = loaded.value ?? [];
  useUpdate(() => isShown && loaded.error !== undefined && loaded.again(), isShown);
  const end = useRef<HTMLDivElement>(null);
  const isCluster = session.kind === 'cluster';
  useEffect(() => end.current?.scrollIntoView({ block: 'nearest' }), [answers, held, isShown]);
  return (
    <div class="prompt" hidden={!isShown}>
      <div class="answers" role="log" aria-label="Replies">
        {answers.length === 0 && (
          <p class="quiet">
            Type a command, such as INFO memory or GET user:1. It runs as{' '}
            {unicodeText(session.user)}.
            {isCluster && ` A command without keys runs only on ${session.address}.`}
          </p>
        )}
        {answers.map((answer, i) => (
          <article key={answer.number}>
            <Omitted count={omittedBefore(answers, i)} />
            <header>
              <code>{answer.line}</code>
              <span class="quiet">{micros(answer.tookMs * 1000)}</span>
              <CopyButton
                text={shellCommand(answer.words, session.address, {
                  database: answer.database,
                  isCluster,
                })}
                label="Copy as command"
              />
            </header>
            <pre class={errorOf(answer.reply) === undefined ? undefined : 'bad'}>
              {shownReply(answer.reply)}
            </pre>
          </article>
        ))}
        {held.length > 0 && (
          <div role="status">
            <pre>{held.map(({ line }) => line).join('\n')}</pre>
            <p class="warn">These commands are sent when you enter EXEC or DISCARD.</p>
          </div>
        )}
        <div ref={end} />
      </div>
      <CommandLine docs={docs} database={database} send={send} />
    </div>
  );
}

export function Omitted({ count }: { count: number }): VNode | null {
  if (count === 0) return null;
  return <p class="warn">Not shown: the replies to {counted(count, 'earlier command')}.</p>;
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
  const sending = useRef(Promise.resolve<Unsent | undefined>(undefined));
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
    if (found[chosen] !== undefined) {
      take(found[chosen]);
      return;
    }
    setError('');
    change('');
    // Lines that are entered during a long paste must not come between its commands.
    sending.current = sending.current.then(async (earlier) => {
      const failed = earlier
        ? { ...earlier, rest: `${earlier.rest}\n${line}` }
        : await sendLines(lines, send, (sent) => setPast((old) => notePast(old, sent)));
      if (failed === undefined) return undefined;
      setError(failed.error);
      change(failed.rest);
      return sending.current === mine ? undefined : failed;
    });
    const mine = sending.current;
  };
  const pressed = (event: KeyboardEvent): void => {
    const step = lines.length > 1 ? 0 : (arrowSteps[event.key] ?? 0);
    if (event.key === 'Enter' && !event.shiftKey && !event.isComposing) enter(event);
    else if (event.key === 'Tab' && found.length > 0 && !event.shiftKey) {
      event.preventDefault();
      take(
        found[chosen] ?? docs.find(({ name }) => name === line.trim().toUpperCase()) ?? found[0],
      );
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

interface Unsent {
  readonly error: string;
  readonly rest: string;
}

/** Stops at a line that cannot be sent, and returns it with the lines after it. */
async function sendLines(
  lines: readonly string[],
  send: LineProps['send'],
  sent: (line: string) => void,
): Promise<Unsent | undefined> {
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
