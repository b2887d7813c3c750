/** The names of the shared settings; see docs/formats/raft.md. */
import { redacted } from '../../../common/base/redacted.ts';

export const configPrefix = 'config ';
export const scriptPrefix = 'script ';
export const userPrefix = 'user ';
export const rolePrefix = 'role ';
export const createdPrefix = 'created ';
/** No user name has a space, so these names are not those of incarnations. */
export const killedPrefix = `${createdPrefix}kill `;
/** The value of `created NAME` after the user was deleted. */
export const tombstone = 'deleted';
export const defaultUser = `${userPrefix}default`;
export const requirePass = `${configPrefix}requirepass`;
export const versionSetting = 'version';

/** True for a line of an ACL file. */
export function isAcl(name: string): boolean {
  return name.startsWith(userPrefix) || name.startsWith(rolePrefix);
}

/** True for the settings that an operator changes: users, roles and directives. */
export function isConfiguration(name: string): boolean {
  return isAcl(name) || name.startsWith(configPrefix);
}

/** True for the settings that decide who may log in, and what they may do. */
export function isAccess(name: string): boolean {
  return isAcl(name) || name === requirePass || name.startsWith(createdPrefix);
}

/** Describes a setting for the server's log, without its value. */
export function labelOf(
  name: string,
  { hidesUserData }: { readonly hidesUserData: boolean },
): string {
  const prefix = [userPrefix, rolePrefix, createdPrefix].find((one) => name.startsWith(one));
  if (hidesUserData && prefix !== undefined) return prefix + redacted;
  return printable(name.replace(configPrefix, ''));
}

export function printable(text: string): string {
  return text.replace(/[^ -~]/g, '?').slice(0, 200);
}

/**
 * Version 1 accepted a rule such as `+select|0 1`, which its line cannot reproduce. Returns the
 * line without such rules. That can only take a permission away.
 */
export function withoutBrokenRules(line: string): string {
  return line
    .replace(/ \+[^ |]+\|[^ ]*(?: (?![-+(]|role=)[^ )]*)+/g, '')
    .replace(/ \+[^ |]+\|[^ \0\t-\r]*[\0\t-\r][^ )]*/g, '');
}
