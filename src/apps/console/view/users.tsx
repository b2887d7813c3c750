/**
 * The Users view: each user's permissions, a form that tests them with ACL DRYRUN, and the ACL log.
 */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { byteText, unicodeText } from '../../../common/base/byte-text.ts';
import { splitWords } from '../../../common/base/words.ts';
import { bytesOf, errorOf } from '../../../common/replies/reply.ts';
import { count, span } from '../../../common/replies/units.ts';
import { type AclUser, readRefusals, readUsers } from '../../../common/replies/users.ts';
import { run, runOne } from './api.ts';
import type { ViewProps } from './app.tsx';
import { noteInLink, useLoaded } from './hooks.ts';
import { useMay } from './may.ts';
import { Action, Bytes, Empty, Failure, Loading, ThisNode } from './parts.tsx';
import { Table } from './table.tsx';

export function Users({ query, session }: ViewProps): VNode {
  const may = useMay();
  const [chosen, setChosen] = useState(query.get('user') ?? session.user);
  const { again, error, value } = useLoaded(
    async () => readUsers(await runOne(['ACL', 'LIST'])),
    [],
    10_000,
  );
  if (value === undefined) {
    return error ? <Failure text={error} again={again} /> : <Loading what="users" />;
  }
  const choose = (user: AclUser): void => {
    setChosen(user.name);
    noteInLink('users', { user: user.name });
  };
  const user = value.find(({ name }) => name === chosen);
  return (
    <>
      {error && <Failure text={error} again={again} />}
      <ThisNode session={session} />
      <div class="columns">
        <section>
          <h2>Users</h2>
          <Table
            label="Users"
            rows={value}
            idOf={(row) => row.name}
            open={choose}
            openId={chosen}
            columns={[
              { title: 'Name', width: '9rem', cell: (row) => <Bytes of={row.name} /> },
              { title: 'Login', width: '8rem', cell: (row) => row.login },
              { title: 'Commands', cell: (row) => <Bytes of={row.commands} /> },
              {
                title: 'Keys',
                isExtra: true,
                width: '25%',
                cell: (row) => <Bytes of={row.keys} />,
              },
            ]}
          />
        </section>
        {user ? <Trial key={user.name} user={user} /> : <Empty>Select a user.</Empty>}
      </div>
      {may('acl|log') && <Refusals />}
    </>
  );
}

const lockedOut: Readonly<Record<string, string>> = {
  disabled: 'The user is disabled and cannot log in, although its rules permit this.',
  'none set':
    'The user has no password and cannot log in with one, although its rules permit this.',
};

interface Verdict {
  readonly line: string;
  readonly isAllowed: boolean;
  readonly why: string;
}

function Trial({ user }: { user: AclUser }): VNode {
  const [line, setLine] = useState('');
  const [verdicts, setVerdicts] = useState<readonly Verdict[]>([]);
  const ask = async (): Promise<void> => {
    const words = splitWords(byteText(line)) ?? [];
    if (words.length === 0) throw new Error('Type a command, such as GET user:1.');
    const [reply, list] = await run([
      ['ACL', 'DRYRUN', user.name, ...words],
      ['ACL', 'LIST'],
    ]);
    // ACL DRYRUN checks only the rules.
    const { login } = readUsers(list).find(({ name }) => name === user.name) ?? user;
    const said = errorOf(reply) ?? unicodeText(bytesOf(reply));
    const why = (said === 'OK' && lockedOut[login]) || said;
    const verdict = { line, isAllowed: why === 'OK', why };
    setVerdicts((old) => [verdict, ...old.filter((other) => other.line !== line)].slice(0, 20));
  };
  return (
    <section>
      <h2>
        Permissions of <Bytes of={user.name} />
      </h2>
      <ul class="rules">
        {user.rules.map((rule) => (
          <li key={rule}>
            <Bytes of={rule} />
          </li>
        ))}
      </ul>
      <form
        class="bar"
        onSubmit={(event) => {
          event.preventDefault();
          event.currentTarget.querySelector('button')?.click();
        }}
      >
        <input
          class="wide"
          aria-label="Command to test"
          placeholder="Command to test, such as GET user:1"
          spellcheck={false}
          autocapitalize="none"
          value={line}
          onInput={(event) => setLine(event.currentTarget.value)}
        />
        <Action kind="main" label="Test" run={ask} />
      </form>
      <p class="quiet">Uses ACL DRYRUN. The command is not executed.</p>
      <ul class="findings" aria-live="polite">
        {verdicts.map((verdict) => (
          <li key={verdict.line} class={verdict.isAllowed ? 'good' : 'bad'}>
            <code>{verdict.line}</code> {verdict.isAllowed ? 'Allowed.' : verdict.why}
          </li>
        ))}
      </ul>
    </section>
  );
}

function Refusals(): VNode {
  const { again, error, value } = useLoaded(
    async () => readRefusals(await runOne(['ACL', 'LOG', '128'])),
    [],
    10_000,
  );
  return (
    <section class="stack">
      <h2>ACL log</h2>
      {error && <Failure text={error} again={again} />}
      {value?.length === 0 && <Empty>The ACL log is empty.</Empty>}
      {value !== undefined && value.length > 0 && (
        <Table
          label="ACL log"
          rows={value}
          idOf={(row) => row.id}
          columns={[
            { title: 'User', width: '9rem', cell: (row) => <Bytes of={row.user} /> },
            { title: 'Reason', cell: (row) => <Bytes of={row.what} /> },
            { title: 'Count', width: '5rem', isNumber: true, cell: (row) => count(row.times) },
            {
              title: 'Last seen',
              width: '8rem',
              isNumber: true,
              cell: (row) => `${span(row.ageSeconds)} ago`,
            },
            {
              title: 'Client',
              width: '12rem',
              isExtra: true,
              cell: (row) => <Bytes of={row.address} />,
            },
          ]}
        />
      )}
    </section>
  );
}
