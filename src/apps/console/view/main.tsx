/** The page's entry point. Shows the login form or the console. */
import { render, type VNode } from 'preact';
import { useCallback, useEffect, useState } from 'preact/hooks';
import {
  keepToken,
  logInByToken,
  type Needs,
  onSessionEnd,
  readSession,
  type Session,
} from './api.ts';
import { App } from './app.tsx';
import { linkTo, textOf } from './hooks.ts';
import { Login } from './login.tsx';
import { Failure, Loading } from './parts.tsx';
import { showTheme } from './theme.ts';

type State =
  | { readonly is: 'loading' }
  | { readonly is: 'failed'; readonly why: string }
  | { readonly is: 'outside'; readonly needs: Needs }
  | { readonly is: 'inside'; readonly session: Session };

function Root(): VNode {
  const [state, setState] = useState<State>({ is: 'loading' });
  const [reason, setReason] = useState('');
  const enter = useCallback(() => {
    stateOfSession().then(setState, (error: unknown) =>
      setState({ is: 'failed', why: textOf(error) }),
    );
  }, []);
  useEffect(() => {
    onSessionEnd(() => {
      setReason('Your session has ended.');
      enter();
    });
    enter();
  }, []);
  switch (state.is) {
    case 'loading':
      return <Loading what="the console" />;
    case 'failed':
      return <Failure text={state.why} again={enter} />;
    case 'outside':
      return <Login needsPassword={state.needs.needsPassword} reason={reason} done={enter} />;
    case 'inside':
      return <App session={state.session} left={enter} />;
  }
}

async function stateOfSession(): Promise<State> {
  const token = /^#token=(.+)$/.exec(location.hash)?.[1];
  if (token !== undefined) {
    keepToken(token);
    // The token must not stay in the browser's history.
    history.replaceState(null, '', linkTo('overview'));
  }
  let session = await readSession();
  if (!('user' in session) && (await logInByToken())) session = await readSession();
  if (!('user' in session)) return { is: 'outside', needs: session };
  return { is: 'inside', session };
}

showTheme();
const container = document.getElementById('page');
if (container !== null) render(<Root />, container);
