/** The list of guided scenarios. */
import type { VNode } from 'preact';
import { linkTo } from '../../console/view/hooks.ts';
import { scenarios } from '../model/catalog.ts';

export function ScenarioList(): VNode {
  return (
    <>
      <header class="intro">
        <h1>What happens when a server fails?</h1>
        <p>
          Each scenario starts real servers on a simulated network, breaks something, and stops the
          clock to explain what the servers do. Each takes a minute or two, and needs no prior
          knowledge.
        </p>
      </header>
      <ol class="scenarios">
        {Object.entries(scenarios).map(([name, { summary, title }]) => (
          <li key={name}>
            <a class="card" href={linkTo(name)}>
              <h2>{title}</h2>
              <p>{summary}</p>
            </a>
          </li>
        ))}
      </ol>
    </>
  );
}
