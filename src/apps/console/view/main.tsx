/** The page's entry point. Shows the login form or the console. */
import { render, type VNode } from 'preact';
import { useCallback, useEffect, useState } from 'preact/hooks';
import { logInByToken, type Needs, onSessionEnd, readSession, type Session } from './api.ts';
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

/**
 * Returns the login token from the URL. Also removes the token from the URL, so that it does not
 * stay in the browser's history.
 */
function takeToken(): string | undefined {
  const token = /^#token=(.+)$/.exec(location.hash)?.[1];
  if (token !== undefined) history.replaceState(null, '', linkTo('overview'));
  return token;
}

async function stateOfSession(): Promise<State> {
  const token = takeToken();
  // If the token has expired, ignore the error. A user without a session gets the login form.
  if (token !== undefined) await logInByToken(token).catch(() => {});
  const session = await readSession();
  if (!('user' in session)) return { is: 'outside', needs: session };
  return { is: 'inside', session };
}

showTheme();
const container = document.getElementById('page');
if (container !== null) render(<Root />, container);
