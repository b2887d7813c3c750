/** Loads ACL users from `aclfile` or from `user` directives, and saves them to `aclfile`. */

import { fileLines } from '../common/base/byte-text.ts';
import type { Disk } from '../common/platform/disk.ts';
import type { AclMachine } from '../database/commands/acl/acl.ts';
import { passwordConflict, restamped } from '../database/engine/acl/default-password.ts';
import { ruleBytes } from '../database/engine/acl/rule-bytes.ts';
import { type AclFile, defaultName, type Users } from '../database/engine/acl/users.ts';
import type { Config } from '../database/engine/config/config.ts';
import {
  type FileText,
  type Line,
  type LoadedLines,
  placeOf,
} from '../database/engine/config/config-file.ts';
import type { Context } from '../database/engine/context.ts';
import type { HeapUse } from '../storage/keyspace/heap-use.ts';
import { type AclFileText, ownAclFile } from '../topologies/raft/clients/acl-files.ts';
import type { Runtime } from './runtime.ts';

const bothGiven =
  'Configuring Redis with users defined in redis.conf and at the same setting an ACL file path is ' +
  'invalid. This setup is very likely to lead to configuration errors and security holes, please ' +
  'define either an ACL file or declare users directly in your redis.conf, but not both.';

export class ServerAcl implements AclMachine {
  readonly #server: () => Runtime;
  readonly #disk: () => Disk;

  constructor(server: () => Runtime, disk = (): Disk => server().platform.disk) {
    this.#server = server;
    this.#disk = disk;
  }

  randomHex(digits: number): string {
    const bytes = this.#server().platform.random.bytes(Math.ceil(digits / 2));
    const text = [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('');
    return text.slice(0, digits);
  }

  get hasFile(): boolean {
    return this.#server().config.text('aclfile') !== '';
  }

  load({ session }: Context): string | false | undefined {
    const { config, engine, platform, raft } = this.#server();
    const file = raft?.router.aclFiles.of(session) ?? ownAclFile(config, platform.disk);
    if (file.path === '') return false;
    const users = readUsers(this.#server(), file);
    if (typeof users === 'string') return users;
    engine.acl.replaceAll(engine.sessions, users, session);
    engine.acl.users.password.saved();
    return undefined;
  }

  save(): boolean {
    const { config, engine, log, raft } = this.#server();
    const failed = this.#disk().replaceTextNow(config.text('aclfile'), engine.acl.users.fileText);
    if (failed === undefined) {
      engine.acl.users.password.saved();
      raft?.settings.ownConfiguration.written({ users: engine.acl.users });
      return true;
    }
    log.write('warning', `Writing ACL file for ACL SAVE: ${failed.message}`);
    return false;
  }
}

function readUsers({ engine }: Runtime, { error, path, text }: AclFileText): AclFile | string {
  return error !== '' ? unreadable(path, error) : engine.acl.readFile(fileLines(text), path);
}

function unreadable(path: string, why: string): string {
  return `Error loading ACLs, opening file '${path}': ${why}`;
}

interface UserSources {
  readonly lines: LoadedLines;
  readonly all: readonly Line[];
  readonly aclFile: FileText | undefined;
}

export const aclFileTooLarge =
  'the ACL file does not fit in the JavaScript heap (raise --max-old-space-size)';

export function fitsInHeap(heap: HeapUse, aclFile: FileText | undefined): boolean {
  return aclFile === undefined || !('text' in aclFile) || heap.admits(ruleBytes(aclFile.text));
}

/** Loads the configured roles and users. Returns false if the server must not start. */
export function loadUsers({ config, engine, log }: Runtime, sources: UserSources): boolean {
  const { users } = engine.acl;
  const declared = fitsInHeap(engine.heapUse, sources.aclFile)
    ? declareUsers(users, config, sources)
    : { errors: [`Aborting Redis startup because of ACL errors: ${aclFileTooLarge}`] };
  if ('errors' in declared) {
    for (const error of declared.errors) log.write('warning', error);
    return false;
  }
  engine.acl.isDefaultUserDeclared = declared.hasDefault;
  users.password.saved(config.text('requirepass'));
  if (sources.aclFile === undefined) users.saved();
  for (const [name] of sources.lines.users) {
    if (users.get(name)?.isEnabled === true) continue;
    log.write(
      'notice',
      `The user '${name}' is disabled (there is no 'on' modifier in the user description). ` +
        'Make sure this is not a configuration error.',
    );
  }
  return true;
}

/** See (5) in default-password.ts. A file that cannot be written stays valid as it is. */
export function renewStamp(
  disk: Disk,
  { aclFile, config }: { readonly config: Config; readonly aclFile: FileText | undefined },
): void {
  if (aclFile === undefined || 'failure' in aclFile) return;
  const text = restamped(aclFile.text, config.text('requirepass'));
  if (text === aclFile.text) return;
  // Replacing a symbolic link would hide later edits of its target.
  const path = disk.realPathNow?.(config.text('aclfile')) ?? config.text('aclfile');
  if (typeof path === 'string') disk.replaceTextNow(path, text);
}

/** Adds the configured roles and users to `users`, which has only applied `requirepass` so far. */
export function declareUsers(
  users: Users,
  config: Config,
  { aclFile, all, lines }: UserSources,
): { readonly hasDefault: boolean } | { readonly errors: readonly string[] } {
  const passwordLine = all.findLast(({ name }) => name === 'requirepass');
  const passwordPlace = passwordLine && placeOf(passwordLine);
  if (aclFile !== undefined) {
    if (lines.users.length + lines.roles.length > 0) return { errors: [bothGiven] };
    const path = config.text('aclfile');
    const read =
      'text' in aclFile
        ? users.readFile(aclFile.text, path, passwordPlace)
        : unreadable(path, aclFile.failure);
    if (typeof read === 'string') {
      return { errors: [`Aborting Redis startup because of ACL errors: ${read}`] };
    }
    users.replaceAll(read);
    return { hasDefault: read.users.has(defaultName) };
  }
  for (const [i, line] of [...lines.roles, ...lines.users].entries()) {
    const wrong = i < lines.roles.length ? users.roles.declare(line) : users.load(line);
    if (wrong !== undefined)
      return { errors: [wrong, 'Critical error while loading ACLs. Exiting.'] };
  }
  const userLine = all.find(({ args, name }) => name === 'user' && args[0] === defaultName);
  if (userLine === undefined || users.password.combine(users.default, userLine.args)) {
    return { hasDefault: userLine !== undefined };
  }
  return { errors: [passwordConflict(placeOf(userLine), passwordPlace)] };
}
