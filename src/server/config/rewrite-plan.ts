/**
 * Decides what a rewrite takes from the running server, and what from its files. An operator may
 * have edited them for the next start, and a Sentinel can order a rewrite at any time.
 *
 * (1) What no command has changed since the server last read or wrote it stays as the files have
 *     it. If they do not load, no such line is touched. A missing or empty file has no edits.
 * (2) `dir` and `replicaof` say where the data is, so they are always the running server's.
 * (3) The password is in one place if possible. The line of the default user is omitted if
 *     `requirepass` implies it, and `requirepass` is omitted if ACL rules replace its password.
 * (4) If CONFIG SET and then an edit have given a secret different values, the edit applies.
 */
import { trimEnds } from '../../common/base/ascii.ts';
import { copyLogin } from '../../database/engine/acl/default-password.ts';
import { defaultSubject, subjectOf, Users } from '../../database/engine/acl/users.ts';
import type { Line } from '../../database/engine/config/config-file.ts';
import type { Runtime } from '../runtime.ts';
import { differingDirectives, type NextStart, nextStart, unsavedUsers } from './next-start.ts';

export interface RewritePlan {
  /** The directives whose lines stay. */
  readonly keptDirectives: ReadonlySet<string>;
  /** The users and roles that stay as the files have them, and differ from the running ones. */
  readonly keptUsers: ReadonlySet<string>;
  /** The `role` and `user` lines, or undefined if the old ones stay. */
  readonly userLines: readonly string[] | undefined;
  /** True if a command has changed the default user's passwords. */
  readonly savesPassword: boolean;
  readonly dropsDirective: boolean;
  /** The `requirepass` with which the saved passwords belong. */
  readonly directive: string;
}

type PasswordPlan = Pick<RewritePlan, 'savesPassword' | 'dropsDirective' | 'directive'>;

/** `others` are the lines of the included files and of the command line. */
export function planRewrite(node: Runtime, old: string, others: readonly Line[]): RewritePlan {
  const { config, engine } = node;
  const { users } = engine.acl;
  const isBlank = trimEnds(old) === '';
  const loaded = isBlank ? undefined : nextStart(node, old);
  const stored = typeof loaded === 'string' ? undefined : loaded;
  if (stored !== undefined) forgetSuperseded(node, stored);
  const all = isBlank ? [] : config.slots().map(({ name }) => name);
  const keptDirectives = new Set(
    (stored === undefined ? all : differingDirectives(node, stored)).filter((name) => {
      return !config.unsaved.has(name) && name !== 'dir' && name !== 'replicaof';
    }),
  );
  const savesPassword =
    isBlank ||
    config.unsaved.has('requirepass') ||
    users.password.hasUnsavedChange(stored?.users.default);
  const dropsDirective =
    savesPassword && users.password.isReplaced && !keptDirectives.has('requirepass');
  const argument = others.findLast(({ name, source }) => {
    return name === 'requirepass' && source.kind === 'arguments';
  });
  const own = dropsDirective ? '' : config.text('requirepass');
  const directive =
    savesPassword || stored === undefined
      ? (argument?.args[0] ?? own)
      : stored.config.text('requirepass');
  const password = { savesPassword, dropsDirective, directive };
  const plan = { ...password, keptDirectives, keptUsers: new Set<string>() };
  if (config.text('aclfile') !== '') return { ...plan, userLines: undefined };
  if (stored?.aclFile !== undefined) {
    const keptUsers = new Set(unsavedUsers(node, stored)).difference(users.unsavedSubjects);
    return { ...plan, keptUsers, userLines: undefined };
  }
  const isUntouched = !savesPassword && users.unsavedSubjects.size === 0;
  if (stored === undefined && isUntouched) return { ...plan, userLines: undefined };
  return { ...plan, ...mergedUsers(node, stored, password) };
}

/** See (4). */
function forgetSuperseded({ config, engine }: Runtime, stored: NextStart): void {
  for (const [name, earlier] of config.unsaved) {
    if (earlier === undefined) continue;
    if ([earlier, config.textOf(name)].includes(stored.config.textOf(name))) continue;
    config.unsaved.delete(name);
    if (name === 'requirepass') engine.acl.users.password.superseded();
  }
}

function mergedUsers(
  { engine }: Runtime,
  stored: NextStart | undefined,
  { directive, savesPassword }: PasswordPlan,
): Pick<RewritePlan, 'keptUsers' | 'userLines'> {
  const { users } = engine.acl;
  const unsaved = users.unsavedSubjects;
  const running = new Map(users.lines.map((line) => [subjectOf(line), line]));
  const edited = stored?.users ?? users;
  const lines = new Map(edited.lines.map((line) => [subjectOf(line), line]));
  for (const subject of unsaved) {
    const line = running.get(subject);
    if (line === undefined) lines.delete(subject);
    else lines.set(subject, line);
  }
  const next = new Users(engine.registry, engine.acl);
  next.password.set(directive);
  next.default.become(unsaved.has(defaultSubject) ? users.default : edited.default);
  copyLogin(next.default, savesPassword ? users.default : edited.default);
  lines.set(defaultSubject, `${defaultSubject} ${next.default.text}`);
  const subjects = [...running.keys(), ...lines.keys()];
  const keptUsers = new Set(subjects.filter((one) => lines.get(one) !== running.get(one)));
  if (next.hasImpliedDefault) lines.delete(defaultSubject);
  else lines.set(defaultSubject, users.password.lineOf(next.default, directive));
  return { keptUsers, userLines: [...lines.keys()].sort().map((subject) => lines.get(subject)!) };
}
