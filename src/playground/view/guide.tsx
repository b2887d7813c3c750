/** The explanations of a scenario, and the button that continues it. */
import type { VNode } from 'preact';
import { linkTo } from '../../console/view/hooks.ts';
import { type ScenarioName, scenarios } from '../model/catalog.ts';
import type { Frame } from '../model/messages.ts';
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

export function GuidePanel({ frame: { guide, replay }, name, next }: GuideProps): VNode | null {
  if (guide === undefined) return null;
  const { button, state, texts } = guide;
  const names = Object.keys(scenarios) as ScenarioName[];
  const following = names.at(names.indexOf(name) + 1);
  const isReady = state === 'waiting' && replay !== 'running';
  return (
    <section class="card guide" aria-label="Guide" data-state={state}>
      <h2>{state === 'finished' ? 'Outcome' : `Step ${texts.length}`}</h2>
      <p aria-live="polite">
        <Named text={texts.at(-1) ?? ''} />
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
            {button ?? 'Watch the servers…'}
          </button>
        )}
        {state === 'finished' && following && (
          <a class="main" href={linkTo(following)}>
            Next: {scenarios[following].title}
          </a>
        )}
        <a href={manualLink(scenarios[name].manual)}>Read the manual</a>
      </div>
      {texts.length > 1 && (
        <details>
          <summary>Earlier steps</summary>
          <ol>
            {texts.slice(0, -1).map((text) => (
              <li key={text}>
                <Named text={text} />
              </li>
            ))}
          </ol>
        </details>
      )}
    </section>
  );
}
