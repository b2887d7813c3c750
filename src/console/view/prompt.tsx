/**
 * A command prompt like that of redis-cli, with completion and argument hints from COMMAND DOCS.
 *
 * Tab accepts the selected completion. Up and Down move through completions or the history.
 */
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { byteText, unicodeText } from '../../base/byte-text.ts';
import { splitWords } from '../../base/words.ts';
import { errorOf, type Reply, redirectionOf, replyLines } from '../../replies/reply.ts';
import { shellCommand } from '../../replies/text.ts';
import { micros } from '../../replies/units.ts';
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

/** Dangerous commands, which need confirmation. */
const dangers =
  /^(?:flushall|flushdb|shutdown|debug|failover|replicaof|slaveof|cluster reset|swapdb)\b/i;

export function Prompt({ session }: { session: Session }): VNode {
  const [answers, setAnswers] = useState<readonly Answered[]>([]);
  const [database, setDatabase] = useState(0);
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
      return;
    }
    const startMs = performance.now();
    const reply = await answerOf(words, { database });
    const tookMs = performance.now() - startMs;
    if (/^select$/i.test(words[0]) && errorOf(reply) === undefined) setDatabase(Number(words[1]));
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
      <CommandLine docs={docs} database={database} send={send} />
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
  const found = pastAt === 0 ? candidates(docs, line) : [];
  const hint = hintOf(docs, line);
  const change = (next: string, at = 0): void => {
    setLine(next);
    setChosen(-1);
    setPastAt(at);
  };
  const take = (doc: CommandDoc): void => change(`${doc.name} `);
  const enter = (event: Event): void => {
    event.preventDefault();
    setError('');
    send(line).then(
      () => {
        setPast(notePast(past, line));
        change('');
      },
      (reason: unknown) => setError(textOf(reason)),
    );
  };
  const pressed = (event: KeyboardEvent): void => {
    const step = event.key === 'ArrowUp' ? -1 : event.key === 'ArrowDown' ? 1 : 0;
    if (event.key === 'Tab' && found.length > 0 && !event.shiftKey) {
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
        <input
          id="command"
          role="combobox"
          aria-label="Command"
          aria-expanded={found.length > 0}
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
