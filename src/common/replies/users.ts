/** Parses the replies to ACL LIST (the users) and ACL LOG (the denied requests). */
import { bytesOf, fieldsOf, listOf, numberOf, type Reply } from './reply.ts';

export interface AclUser {
  readonly name: string;
  readonly login: string;
  readonly commands: string;
  readonly keys: string;
  /** All rules except the password hashes. */
  readonly rules: readonly string[];
}

export function readUsers(reply: Reply): AclUser[] {
  return listOf(reply).map((line) => userOf(bytesOf(line)));
}

/** Parses `user NAME on #HASH ~keys &channels +commands (selector)`. */
function userOf(line: string): AclUser {
  // A name has no spaces.
  const start = line.indexOf(' ', 'user '.length);
  const name = line.slice('user '.length, start);
  const words = line.slice(start + 1).match(/\([^)]*\)|\S+/g) ?? [];
  const rules = words.filter((word) => !word.startsWith('#') && word !== 'sanitize-payload');
  const having = (signs: string): string => rules.filter((r) => signs.includes(r[0])).join(' ');
  const isOn = rules.includes('on');
  const passwords = words.length - words.filter((word) => !word.startsWith('#')).length;
  const hasNone = rules.includes('nopass');
  const secrets = passwords === 1 ? 'password' : `${passwords} passwords`;
  return {
    name,
    login: !isOn ? 'disabled' : hasNone ? 'no password' : passwords === 0 ? 'none set' : secrets,
    commands: having('+-'),
    keys: having('~%') || 'none',
    rules,
  };
}

export interface Refusal {
  readonly id: string;
  readonly user: string;
  readonly what: string;
  readonly times: number;
  readonly ageSeconds: number;
  readonly address: string;
}

const reasons: Readonly<Record<string, string>> = {
  auth: 'authentication',
  command: 'command',
  key: 'key',
  channel: 'channel',
};

export function readRefusals(reply: Reply): Refusal[] {
  return listOf(reply).map((entry) => {
    const fields = fieldsOf(entry);
    const reason = bytesOf(fields.get('reason'));
    const client = bytesOf(fields.get('client-info'));
    return {
      id: bytesOf(fields.get('entry-id')),
      user: bytesOf(fields.get('username')),
      what: `${reasons[reason] ?? reason}: ${bytesOf(fields.get('object'))}`,
      times: numberOf(fields.get('count')),
      ageSeconds: numberOf(fields.get('age-seconds')),
      address: / addr=(\S*)/.exec(` ${client}`)?.[1] ?? '',
    };
  });
}
