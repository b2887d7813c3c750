/** The playground's entry point and frame. */
import { render, type VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { linkTo, useRoute } from '../../console/view/hooks.ts';
import { chooseTheme, showTheme, theme } from '../../console/view/theme.ts';
import { isRunName, isScenario } from '../model/catalog.ts';
import { useDatabase } from './database.ts';
import { FileView } from './file.tsx';
import { PromptView, usePrompt } from './prompt.tsx';
import { RunView } from './run.tsx';
import { ScenarioList } from './scenario-list.tsx';

/** The console's key browser keeps its state in the route `keys`. */
const sections: Readonly<Record<string, string>> = {
  prompt: 'Prompt',
  keys: 'Open dump.rdb',
  sentinel: 'Deployment',
  scenarios: 'Scenarios',
};

function sectionOf(view: string): string {
  if (isRunName(view)) return isScenario(view) ? 'scenarios' : 'sentinel';
  return Object.hasOwn(sections, view) ? view : 'prompt';
}

function App(): VNode {
  const { query, view, visit } = useRoute();
  const section = sectionOf(view);
  const database = useDatabase();
  const prompt = usePrompt(database.current);
  useEffect(() => {
    document.title = `${sections[section]} · Starling playground`;
  }, [section]);
  return (
    <>
      <button type="button" class="skip" onClick={() => document.getElementById('main')?.focus()}>
        Skip to content
      </button>
      <Header section={section} />
      <main id="main" key={visit} tabIndex={-1} class={`view-${isRunName(view) ? 'run' : section}`}>
        {section === 'prompt' && <PromptView database={database} prompt={prompt} />}
        {section === 'keys' && <FileView database={database} query={query} />}
        {view === 'scenarios' && <ScenarioList />}
        {isRunName(view) && <RunView name={view} link={query.get('run')} docs={database.docs} />}
      </main>
    </>
  );
}

function Header({ section }: { section: string }): VNode {
  const [shown, setShown] = useState(theme);
  const other = shown === 'dark' ? 'light' : 'dark';
  const change = (): void => {
    chooseTheme(other);
    setShown(other);
  };
  return (
    <header class="top">
      <div class="server">
        <svg viewBox="0 0 16 16" aria-hidden="true">
          <rect width="16" height="16" rx="4" />
          <path d="M3 9.5 6 6l2.5 2L13 4.5 9.5 12 6.5 9.5Z" />
        </svg>
        <b>Starling playground</b>
      </div>
      <nav aria-label="Views">
        {Object.entries(sections).map(([id, title]) => (
          <a key={id} href={linkTo(id)} aria-current={id === section ? 'page' : undefined}>
            {title}
          </a>
        ))}
      </nav>
      <div class="user">
        <a href="../index.html">Manual</a>
        <button
          type="button"
          class="plain"
          onClick={change}
          aria-label={`Switch to the ${other} theme`}
        >
          {shown === 'dark' ? '☾' : '☀'}
        </button>
      </div>
    </header>
  );
}

showTheme();
const container = document.getElementById('page');
if (container !== null) render(<App />, container);
