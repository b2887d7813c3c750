/**
 * The console's frame: the server's identity, navigation and the current user.
 *
 * Shortcuts: 1 to 7 open the views, and / focuses the search field.
 */
import type { ComponentType, VNode } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { shownText } from '../../../common/replies/text.ts';
import { logOut, type Session } from './api.ts';
import { Commands } from './commands.tsx';
import { Events } from './events.tsx';
import { linkTo, useRoute } from './hooks.ts';
import { Keys } from './keys.tsx';
import { MayContext } from './may.ts';
import { Overview } from './overview.tsx';
import { Prompt } from './prompt.tsx';
import { Search } from './search.tsx';
import { chooseTheme, theme } from './theme.ts';
import { TopologyView } from './topology.tsx';
import { Users } from './users.tsx';

export interface ViewProps {
  readonly session: Session;
  readonly query: URLSearchParams;
}

export interface FramedProps extends ViewProps {
  /** The frame keeps the prompt, and shows it below the view. */
  readonly showPrompt: (isShown: boolean) => void;
}

interface View {
  readonly name: string;
  /** The view is hidden from users who may not run this command. */
  readonly needs?: string;
  readonly show: ComponentType<FramedProps>;
}

const views: Readonly<Record<string, View>> = {
  overview: { name: 'Overview', show: Overview, needs: 'info' },
  events: { name: 'Events', show: Events, needs: 'journal' },
  topology: { name: 'Topology', show: TopologyView, needs: 'info' },
  keys: { name: 'Keys', show: Keys, needs: 'scan' },
  commands: { name: 'Commands', show: Commands },
  users: { name: 'Users', show: Users, needs: 'acl|list' },
  search: { name: 'Search', show: Search, needs: 'ft.info' },
};

export interface AppProps {
  readonly session: Session;
  readonly left: () => void;
}

export function App({ left, session }: AppProps): VNode {
  const { query, view, visit } = useRoute();
  const [hasPrompt, showPrompt] = useState(false);
  const may = useMemo(() => {
    const commands = new Set(session.commands);
    return (command: string) => commands.has(command);
  }, [session]);
  const offered = Object.entries(views).filter(([, { needs }]) => !needs || may(needs));
  const [name, chosen] = offered.find(([id]) => id === view) ?? offered[0];
  useEffect(() => {
    document.title = `${chosen.name} · ${shownText(session.name || session.address)}`;
    // On a phone, not all navigation links fit.
    document.querySelector('nav [aria-current]')?.scrollIntoView({ inline: 'nearest' });
  }, [name]);
  useEffect(() => {
    const links = offered.map(([id]) => linkTo(id));
    const pressed = (event: KeyboardEvent): void => hotKey(event, links);
    addEventListener('keydown', pressed);
    return () => removeEventListener('keydown', pressed);
  }, []);
  return (
    <MayContext.Provider value={may}>
      <button type="button" class="skip" onClick={skipToMain}>
        Skip to content
      </button>
      <header class="top">
        <Server session={session} />
        <nav aria-label="Views">
          {offered.map(([id, { name: title }], i) => (
            <a
              key={id}
              href={linkTo(id)}
              aria-current={id === name ? 'page' : undefined}
              title={`Shortcut: ${i + 1}`}
            >
              {title}
            </a>
          ))}
        </nav>
        <User session={session} left={left} />
      </header>
      <main id="main" tabIndex={-1} class={`view-${name}`}>
        <chosen.show key={visit} session={session} query={query} showPrompt={showPrompt} />
        <Prompt key={`prompt ${session.user}`} session={session} isShown={hasPrompt} />
      </main>
    </MayContext.Provider>
  );
}

function Server({ session }: { session: Session }): VNode {
  const kinds = { server: '', cluster: 'cluster node', sentinel: 'Sentinel', raft: 'Raft member' };
  return (
    <div class="server" title={`Starling ${session.version}`}>
      <b>{shownText(session.name || session.address)}</b>
      <span class="quiet">
        {session.name === '' ? '' : session.address} {kinds[session.kind]}
      </span>
    </div>
  );
}

function User({ left, session }: { session: Session; left: () => void }): VNode {
  const [shownTheme, setTheme] = useState(theme);
  const other = shownTheme === 'dark' ? 'light' : 'dark';
  const change = (): void => {
    chooseTheme(other);
    setTheme(other);
  };
  return (
    <div class="user">
      <button
        type="button"
        class="plain"
        onClick={change}
        aria-label={`Switch to the ${other} theme`}
      >
        {shownTheme === 'dark' ? '☾' : '☀'}
      </button>
      <span class="quiet">{shownText(session.user, 24)}</span>
      <button type="button" class="plain" onClick={() => logOut().finally(left)}>
        Log out
      </button>
    </div>
  );
}

function skipToMain(): void {
  document.getElementById('main')?.focus();
}

function hotKey(event: KeyboardEvent, links: readonly string[]): void {
  const target = event.target as Element;
  const isTyping = target.matches('input, textarea, select') || target.closest('dialog') !== null;
  if (isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  const link = links[Number(event.key) - 1];
  if (link !== undefined) location.hash = link;
  if (event.key !== '/') return;
  event.preventDefault();
  document.querySelector<HTMLElement>('input[type=search]')?.focus();
}
