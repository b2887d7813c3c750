/** A live deployment or a guided scenario. Its servers run in a worker, which sends frames. */
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { CommandDoc } from '../../console/model/command-docs.ts';
import { linkTo, noteInLink, textOf } from '../../console/view/hooks.ts';
import { Failure, Loading } from '../../console/view/parts.tsx';
import { deployments, entryOf, isScenario, type RunName } from '../model/catalog.ts';
import type { DeploymentRequest, Exchange, Frame } from '../model/messages.ts';
import { type Action, isRunOfLink, readRecording } from '../model/recording.ts';
import { Counters, isReplaying, NodeControls, TimeControls } from './controls.tsx';
import { Drawing, Legend } from './drawing.tsx';
import { GuidePanel, manualLink } from './guide.tsx';
import { keptRun, useKeeping } from './kept-run.ts';
import { CommandPanel, EventPanel } from './panels.tsx';
import { WorkerLink } from './worker-link.ts';

/** A worker that is busy with a script cannot say so, so the page infers it from the silence. */
const silenceMsMax = 5000;
const stuckText =
  'The clock stands still because a command has not finished, such as a script with an endless ' +
  'loop. All nodes share one thread here, so SCRIPT KILL cannot reach it. ' +
  'Wait, or choose Start over.';

export interface RunProps {
  readonly name: RunName;
  /** The recording in the page's address, if there is one. */
  readonly link: string | null;
  readonly docs: readonly CommandDoc[];
}

export function RunView({ docs, name, ...props }: RunProps): VNode {
  const [{ attempt, link }, setVisit] = useState({ attempt: 0, link: props.link });
  const startOver = (): void => {
    noteInLink(name, {});
    setVisit({ attempt: attempt + 1, link: null });
  };
  const { ask, exchanges, frame, problem, request } = useRun(name, link, attempt);
  const hasLeft =
    link !== null && frame && !isReplaying(frame) && !isRunOfLink(frame.recording, link);
  const [selected, setSelected] = useState('node-1');
  const act = (...action: Action): void => request({ is: 'act', action });
  return (
    <>
      <RunHeader name={name} />
      {problem !== '' && <Failure text={problem} {...(!frame && { again: startOver })} />}
      {frame === undefined ? (
        problem === '' && <Loading what="the servers" />
      ) : (
        <div class={frame.guide ? `run is-guided ${name}` : 'run'}>
          {frame.guide && isScenario(name) && (
            <GuidePanel name={name} frame={frame} next={() => act('next')} />
          )}
          <section class="card stage" aria-label="Deployment">
            <TimeControls name={name} frame={frame} request={request} startOver={startOver} />
            {hasLeft && (
              <p class="bar replay">
                <span role="status">You have left the link's run, and this is your own.</span>
                <button type="button" onClick={() => setVisit({ attempt: attempt + 1, link })}>
                  Replay the link
                </button>
              </p>
            )}
            <Counters client={frame.client} />
            <Drawing frame={frame} selected={selected} select={setSelected} />
            <Legend frame={frame} />
            <NodeControls frame={frame} selected={selected} act={act} />
          </section>
          <EventPanel frame={frame} />
          <CommandPanel
            {...{ docs, exchanges, frame, selected }}
            select={setSelected}
            send={(node, line) => ask({ is: 'act', action: ['command', node, line] })}
          />
        </div>
      )}
    </>
  );
}

function RunHeader({ name }: { name: RunName }): VNode {
  const { manual, summary, title } = entryOf(name);
  if (isScenario(name)) return <h1>{title}</h1>;
  return (
    <header class="intro">
      <div class="bar">
        <h1>Break a live deployment</h1>
        <nav class="choices" aria-label="Deployments">
          {Object.entries(deployments).map(([id, entry]) => (
            <a key={id} href={linkTo(id)} aria-current={id === name ? 'page' : undefined}>
              {entry.title}
            </a>
          ))}
        </nav>
      </div>
      <p>
        {summary} <a href={manualLink(manual)}>Read more</a>
      </p>
    </header>
  );
}

interface Run {
  readonly frame: Frame | undefined;
  readonly exchanges: readonly Exchange[];
  readonly problem: string;
  /** Rejects if the worker refuses. `request` shows that as the problem instead. */
  readonly ask: (request: DeploymentRequest) => Promise<void>;
  readonly request: (request: DeploymentRequest) => void;
}

/** Starts a worker, and another whenever `attempt` changes. */
function useRun(name: RunName, link: string | null, attempt: number): Run {
  const [frame, setFrame] = useState<Frame>();
  const [exchanges, setExchanges] = useState<readonly Exchange[]>([]);
  const [problem, setProblem] = useState('');
  const [worker, setWorker] = useState<WorkerLink>();
  const [unanswered, setUnanswered] = useState(0);
  const isStuck = useSilence(frame, frame?.isPlaying === true || unanswered > 0, attempt);
  useKeeping(name, link, frame);
  useEffect(() => {
    const replay = link === null ? undefined : readRecording(link);
    const isDamaged = link !== null && replay === undefined;
    setProblem(isDamaged ? 'This link is damaged or incomplete, so it cannot be replayed.' : '');
    if (isDamaged) return undefined;
    let isCurrent = true;
    const started = new WorkerLink((notice) => {
      if (notice.is === 'frame') setFrame(notice.frame);
      else if (notice.is === 'exchanges') setExchanges(notice.exchanges);
      else if (notice.is === 'failed') setProblem(notice.why);
    });
    setWorker(started);
    const kept = attempt === 0 ? keptRun(name, link) : undefined;
    started
      .ask(kept ? { is: 'restore', name, kept } : { is: 'start', name, replay })
      .catch((error: unknown) => {
        if (isCurrent) setProblem(textOf(error));
      });
    return () => {
      isCurrent = false;
      started.close('');
    };
  }, [name, link, attempt]);
  const ask = async (sent: DeploymentRequest): Promise<void> => {
    if (worker === undefined) return;
    setUnanswered((count) => count + 1);
    await worker.ask(sent).finally(() => setUnanswered((count) => count - 1));
    setProblem('');
  };
  const request = (sent: DeploymentRequest): void => {
    ask(sent).catch((error: unknown) => setProblem(textOf(error)));
  };
  return { frame, exchanges, problem: problem || (isStuck ? stuckText : ''), ask, request };
}

/** Returns true while a frame is due and the worker of this attempt has long sent none. */
function useSilence(frame: Frame | undefined, isDue: boolean, attempt: number): boolean {
  const [isSilent, setSilent] = useState(false);
  useEffect(() => {
    setSilent(false);
    if (!isDue) return undefined;
    const timer = setTimeout(() => setSilent(true), silenceMsMax);
    return () => clearTimeout(timer);
  }, [frame, isDue, attempt]);
  return isSilent;
}
