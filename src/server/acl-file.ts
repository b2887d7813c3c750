/** Loads ACL users from `aclfile` or from `user` directives, and saves them to `aclfile`. */

import { fileLines } from '../common/base/byte-text.ts';
import type { Disk } from '../common/platform/disk.ts';
import type { AclMachine } from '../database/commands/acl/acl.ts';
import type { AclFile } from '../database/engine/acl/users.ts';
import type { LoadedLines } from '../database/engine/config/config-file.ts';
import type { Context } from '../database/engine/context.ts';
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
    return undefined;
  }

  save(): boolean {
    const { config, engine, log, raft } = this.#server();
    const failed = this.#disk().replaceTextNow(config.text('aclfile'), engine.acl.users.text);
    if (failed === undefined) {
      raft?.settings.ownConfiguration.written({ directives: false, users: true });
      return true;
    }
    log.write('warning', `Writing ACL file for ACL SAVE: ${failed.message}`);
    return false;
  }
}

function readUsers({ engine }: Runtime, { error, path, text }: AclFileText): AclFile | string {
  if (error !== '') return `Error loading ACLs, opening file '${path}': ${error}`;
  return engine.acl.users.read(fileLines(text), path);
}

/** Loads the configured roles and users. Returns false if the server must not start. */
export function loadUsers(
  server: Runtime,
  { roles, users: lines }: Pick<LoadedLines, 'roles' | 'users'>,
): boolean {
  const { config, engine, log } = server;
  const { users } = engine.acl;
  const hasFile = config.text('aclfile') !== '';
  if (hasFile && lines.length + roles.length > 0) {
    log.write('warning', bothGiven);
    return false;
  }
  for (const [i, line] of [...roles, ...lines].entries()) {
    const isRole = i < roles.length;
    const wrong = isRole ? users.roles.declare(line) : users.load(line);
    if (wrong !== undefined) {
      log.write('warning', wrong);
      log.write('warning', 'Critical error while loading ACLs. Exiting.');
      return false;
    }
    if (isRole || users.get(line[0])?.isEnabled === true) continue;
    log.write(
      'notice',
      `The user '${line[0]}' is disabled (there is no 'on' modifier in the user description). ` +
        'Make sure this is not a configuration error.',
    );
  }
  engine.acl.isDefaultUserDeclared = lines.some(([name]) => name === 'default');
  if (!hasFile) return true;
  const read = readUsers(server, ownAclFile(config, server.platform.disk));
  if (typeof read === 'string') {
    log.write('warning', `Aborting Redis startup because of ACL errors: ${read}`);
    return false;
  }
  engine.acl.isDefaultUserDeclared = read.users.has('default');
  users.replaceAll(read);
  return true;
}
