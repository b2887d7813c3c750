/**
 * Saves the running configuration to its file, for CONFIG REWRITE and for a Sentinel's state. The
 * new text is loaded as a restart would load it, so that success means the same settings then.
 *
 * (1) Included files are never changed. Lines at the end of the file override their directives.
 * (2) Nothing overrides the command line, or a user that another source declares. Everything else
 *     is saved then, and the failure names what is not.
 * (3) A file with which the server starts is not replaced by one with which it does not.
 * (4) Edits of the files that wait for the next start are kept; see rewrite-plan.ts.
 */
import { fileLines } from '../../common/base/byte-text.ts';
import type { Disk } from '../../common/platform/disk.ts';
import { Failure } from '../../common/platform/failure.ts';
import { copyLogin, hasSameLogin } from '../../database/engine/acl/default-password.ts';
import { defaultSubject, subjectOf, Users } from '../../database/engine/acl/users.ts';
import type { Line } from '../../database/engine/config/config-file.ts';
import { rewriteConfig, userLines, withOverrides } from '../../database/engine/config/rewrite.ts';
import type { RewriteLines } from '../../database/engine/config/slots/slot.ts';
import { configPrefix } from '../../topologies/raft/settings/names.ts';
import { renewStamp } from '../acl-file.ts';
import { checkListeners } from '../clients/listener-check.ts';
import { raftConflict } from '../raft-mode.ts';
import type { Runtime } from '../runtime.ts';
import { isDescriptor } from '../startup-config.ts';
import {
  hasRoomForUsers,
  type NextStart,
  nextStart,
  reread,
  unsavedDirectives,
  unsavedUsers,
} from './next-start.ts';
import { planRewrite, type RewritePlan } from './rewrite-plan.ts';

export interface SaveOptions {
  readonly disk: Disk;
  readonly isForcingAll?: boolean;
  /** Writes a Sentinel's state, which is saved despite (3). */
  readonly sentinelLines?: (lines: RewriteLines, others: readonly Line[]) => void;
  /** Returns the parts of that state that the other sources would undo. */
  readonly overridden?: (others: readonly Line[]) => readonly string[];
}

export function saveConfiguration(node: Runtime, options: SaveOptions): Failure | undefined {
  const { config, configFile } = node;
  const { disk, sentinelLines } = options;
  if (!hasRoomForUsers(node)) {
    return refusal('The JavaScript heap has no room for the users (raise --max-old-space-size)');
  }
  const old = oldText(disk, configFile);
  if (old instanceof Failure) return old;
  const { all } = reread(node, old);
  if (all.some(({ source }) => source.kind === 'file' && source.name !== configFile)) {
    return refusal('Its path has a wildcard');
  }
  const others = all.filter(({ source }) => source.kind !== 'file');
  const plan = planRewrite(node, old, others);
  const aclFailure = savePassword(node, disk, { old, plan });
  if (aclFailure !== undefined && sentinelLines === undefined) return aclFailure;
  const password = config.text('requirepass');
  const isDropped = aclFailure === undefined && plan.dropsDirective;
  if (isDropped) config.decide('requirepass', '');
  const { next, text } = rewritten(node, { old, others, plan }, options);
  if (isDropped) config.decide('requirepass', password);
  const obstacle = obstacleOf(node, next);
  const isHarmful = obstacle !== undefined && obstacleOf(node, nextStart(node, old)) === undefined;
  if (isHarmful && sentinelLines === undefined) {
    return refusal(`The server would not start with these settings: ${obstacle}`);
  }
  const failure = disk.replaceTextNow(configFile, text);
  if (failure !== undefined) return failure;
  if (typeof next === 'string') return new Incomplete(`the next start fails: ${next}`);
  if (plan.savesPassword) renewStamp(disk, next);
  const overridden = noteSaved(node, next, plan);
  if (aclFailure === undefined && !overridden.includes(defaultSubject)) {
    node.engine.acl.users.password.saved(plan.savesPassword ? plan.directive : undefined);
  }
  if (obstacle !== undefined) return new Incomplete(`the next start fails: ${obstacle}`);
  const unsaved = [...(options.overridden?.(others) ?? []), ...overridden].join(', ');
  return unsaved === '' ? undefined : new Incomplete(`the next start overrides ${unsaved}`);
}

/** Records what the files now have. Returns the changes that another source overrides. */
function noteSaved(node: Runtime, next: NextStart, plan: RewritePlan): string[] {
  const { config, engine, raft } = node;
  const { keptDirectives, keptUsers } = plan;
  const hasAclFile = config.text('aclfile') !== '';
  const directives = unsavedDirectives(node, next).filter((name) => !keptDirectives.has(name));
  const users = hasAclFile ? [] : unsavedUsers(node, next).filter((one) => !keptUsers.has(one));
  for (const name of config.unsaved.keys()) {
    if (!directives.includes(name)) config.unsaved.delete(name);
  }
  if (!hasAclFile) engine.acl.users.saved(users);
  const kept = new Set([...keptUsers, ...keptDirectives.values().map((one) => configPrefix + one)]);
  raft?.settings.ownConfiguration.written(
    { config: next.config, ...(!hasAclFile && { users: next.users }) },
    (name) => !kept.has(name),
  );
  return [...directives, ...users];
}

/** The file was saved, but a restart would not have the same settings; see (2). */
export class Incomplete extends Failure {
  constructor(why: string) {
    const advice = 'Check the command line and the included files';
    super('EINVAL', refusal(`The file is saved, but ${why.replace(/\.$/, '')}. ${advice}`).message);
  }
}

function refusal(message: string): Failure {
  return new Failure('EINVAL', message.replace(/[\r\n]/g, ' '));
}

/** A missing file counts as empty. An unreadable one is not overwritten, and a pipe could block. */
function oldText(disk: Disk, path: string): string | Failure {
  const notRegular = refusal('Not a regular file');
  const stat = isDescriptor(path) ? notRegular : disk.statNow(path);
  if (stat instanceof Failure) return stat.code === 'ENOENT' ? '' : stat;
  const text = stat.kind === 'file' ? disk.loadTextNow(path) : notRegular;
  return text instanceof Failure ? text : fileLines(text);
}

interface Rewrite {
  readonly old: string;
  readonly others: readonly Line[];
  readonly plan: RewritePlan;
}

function rewritten(
  node: Runtime,
  { old, others, plan }: Rewrite,
  { isForcingAll = false, sentinelLines }: SaveOptions,
): { readonly text: string; readonly next: NextStart | string } {
  const { config } = node;
  const kept = plan.keptDirectives;
  const omitted = new Set(others.map(({ args, name }) => `${name} ${args[0]}`));
  const listed = plan.userLines?.filter((line) => !omitted.has(subjectOf(line)));
  const providers = [
    ...(listed === undefined ? [] : [userLines(listed)]),
    (lines: RewriteLines) => sentinelLines?.(lines, others),
  ];
  const plain = rewriteConfig(old, config, { providers, isForcingAll, others, kept });
  const hasIncludes = /^include/im.test(plain) || others.some(({ name }) => name === 'dir');
  const stated = new Set(others.map(({ name }) => name));
  const outdated = hasIncludes ? unsavedDirectives(node, reread(node, plain)) : [];
  const names = outdated.filter((name) => (stated.has(name) && !kept.has(name)) || name === 'dir');
  const text = names.length === 0 ? plain : withOverrides(plain, config, names);
  return { text, next: nextStart(node, text) };
}

function obstacleOf({ platform }: Runtime, next: NextStart | string): string | undefined {
  if (typeof next === 'string') return next;
  if (next.config.isSentinel) return undefined;
  return raftConflict(next.config) ?? checkListeners(next.config, platform.disk)?.message;
}

/**
 * `requirepass` and the ACL file decide the default user's passwords together. If the directive is
 * in use and a command has changed them, this updates them, and leaves the rest to ACL SAVE.
 */
function savePassword(
  node: Runtime,
  disk: Disk,
  { old, plan }: Omit<Rewrite, 'others'>,
): Failure | undefined {
  const { config, engine, raft } = node;
  const path = config.text('aclfile');
  const isInUse = config.text('requirepass') !== '' || config.changes.has('requirepass');
  if (path === '' || !isInUse || !plan.savesPassword) return undefined;
  const { aclFile } = reread(node, old);
  if (aclFile === undefined || 'failure' in aclFile) return undefined;
  const { users } = engine.acl;
  const unsaved = (why: string): Failure => refusal(`Can't save the password in ${path}: ${why}`);
  const trial = new Users(engine.registry, engine.acl);
  trial.password.set(plan.directive);
  const combined = trial.readFile(aclFile.text, path);
  const read = typeof combined === 'string' ? trial.read(aclFile.text, path) : combined;
  if (typeof read === 'string') return unsaved(read);
  trial.replaceAll(read);
  if (read === combined && hasSameLogin(trial.default, users.default)) return undefined;
  copyLogin(trial.default, users.default);
  const line = users.password.lineOf(trial.default, plan.directive);
  const declaration = /^[ \t]*user default(?![^ \r\n])[^\r\n]*/m;
  const text = declaration.test(aclFile.text)
    ? aclFile.text.replace(declaration, () => line)
    : `${line}\n${aclFile.text}`;
  const failure = disk.replaceTextNow(path, text);
  if (failure !== undefined) return unsaved(failure.message);
  raft?.settings.ownConfiguration.written({ users: trial }, (name) => name === defaultSubject);
  return undefined;
}
