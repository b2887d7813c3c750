/** The login page. Users log in with the server's ACL credentials. */
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { byteText } from '../../../common/base/byte-text.ts';
import { ApiError, logIn } from './api.ts';
import { textOf } from './hooks.ts';
import { ErrorMessage } from './parts.tsx';

export interface LoginProps {
  readonly needsPassword: boolean;
  /** A message that explains why the user was sent back to the login page, or an empty string. */
  readonly reason: string;
  readonly done: () => void;
}

export function Login({ done, needsPassword, reason }: LoginProps): VNode {
  const [user, setUser] = useState('default');
  const [password, setPassword] = useState('');
  const [error, setError] = useState('');
  const [waitSeconds, setWait] = useState(0);
  const [isBusy, setBusy] = useState(false);
  useEffect(() => {
    if (waitSeconds <= 0) return;
    const timer = setTimeout(() => setWait(waitSeconds - 1), 1000);
    return () => clearTimeout(timer);
  }, [waitSeconds]);
  const enter = (name: string, secret: string): void => {
    setBusy(true);
    logIn(byteText(name), byteText(secret))
      .then(done, (failure: unknown) => {
        setError(textOf(failure));
        if (failure instanceof ApiError) setWait(Math.ceil(failure.retryAfter));
      })
      .finally(() => setBusy(false));
  };
  const send = (event: Event): void => {
    event.preventDefault();
    enter(user, password);
  };
  const isOff = isBusy || waitSeconds > 0;
  return (
    <main class="login">
      <h1>Starling</h1>
      {reason !== '' && <p>{reason}</p>}
      {!needsPassword && (
        <>
          <button type="button" class="main" disabled={isOff} onClick={() => enter('default', '')}>
            Open the console
          </button>
          <p class="quiet">
            The default user has no password. You can also log in as another user:
          </p>
        </>
      )}
      <form onSubmit={send}>
        <Field name="User" autocomplete="username" value={user} change={setUser} />
        <Field
          name="Password"
          autocomplete="current-password"
          value={password}
          change={setPassword}
        />
        <button type="submit" class={needsPassword ? 'main' : undefined} disabled={isOff}>
          {waitSeconds > 0 ? `Retry in ${waitSeconds} s` : 'Log in'}
        </button>
      </form>
      <ErrorMessage text={error} />
    </main>
  );
}

interface FieldProps {
  readonly name: string;
  readonly autocomplete: 'username' | 'current-password';
  readonly value: string;
  readonly change: (value: string) => void;
}

function Field({ autocomplete, change, name, value }: FieldProps): VNode {
  const common = {
    id: autocomplete,
    name,
    autocomplete,
    autocapitalize: 'none',
    spellcheck: false,
    value,
    onInput: (event: { currentTarget: { value: string } }) => change(event.currentTarget.value),
  } as const;
  return (
    <div class="field">
      <label for={autocomplete}>{name}</label>
      {autocomplete === 'username' ? <input {...common} /> : <input type="password" {...common} />}
    </div>
  );
}
