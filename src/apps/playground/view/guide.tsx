/** The explanations of a scenario, and the button that continues it. */
import type { VNode } from 'preact';
import { linkTo } from '../../console/view/hooks.ts';
import { type ScenarioName, scenarios } from '../model/catalog.ts';
import type { Frame } from '../model/messages.ts';
import { isReplaying } from './controls.tsx';
import { Named } from './named.tsx';

/** The playground is a directory of the documentation site. */
export function manualLink(page: string): string {
  return `../${page.replace('.md', '.html')}`;
}

export interface GuideProps {
  readonly name: ScenarioName;
  readonly frame: Frame;
  readonly next: () => void;
}

export function GuidePanel({ frame, name, next }: GuideProps): VNode | null {
  const { guide, isPlaying } = frame;
  if (guide === undefined) return null;
  const { button, earlier, state, text } = guide;
  const names = Object.keys(scenarios) as ScenarioName[];
  const following = names.at(names.indexOf(name) + 1);
  const isReady = state === 'waiting' && !isReplaying(frame);
  const step = `Step ${earlier.length + Number(state === 'waiting')}`;
  const title = { waiting: step, running: step, finished: 'Outcome', abandoned: 'Guide' }[state];
  const watch = isPlaying ? 'Watch the servers…' : 'Run the clock to continue';
  return (
    <section class="card guide" aria-label="Guide" data-state={state}>
      <h2>{title}</h2>
      <p aria-live="polite">
        <Named text={text} />
      </p>
      <div class="bar">
        {(state === 'waiting' || state === 'running') && (
          // A disabled button would lose the focus.
          <button
            type="button"
            class="main"
            aria-disabled={!isReady}
            onClick={() => isReady && next()}
          >
            {button ?? watch}
          </button>
        )}
        {state === 'finished' && following && (
          <a class="main" href={linkTo(following)}>
            Next: {scenarios[following].title}
          </a>
        )}
        <a href={manualLink(scenarios[name].manual)}>Read the manual</a>
      </div>
      {earlier.length > 0 && (
        <details>
          <summary>Earlier steps</summary>
          <ol>
            {earlier.map((one) => (
              <li key={one}>
                <Named text={one} />
              </li>
            ))}
          </ol>
        </details>
      )}
    </section>
  );
}
