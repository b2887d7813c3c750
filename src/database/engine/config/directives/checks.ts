/**
 * Validators for directive values. Each returns an error message, or undefined if the value is
 * valid.
 */
import type { Check } from '../directive.ts';

function isBaseName(path: string): boolean {
  return !path.includes('/') && !path.includes('\\');
}

export const checkDatabaseFile: Check<string> = (name) =>
  isBaseName(name) ? undefined : "dbfilename can't be a path, just a filename";

export const checkAppendFile: Check<string> = (name) => {
  if (name === '') return "appendfilename can't be empty";
  return isBaseName(name) ? undefined : "appendfilename can't be a path, just a filename";
};

export const checkAppendDirectory: Check<string> = (name) => {
  if (name === '') return "appenddirname can't be empty";
  return isBaseName(name) ? undefined : "appenddirname can't be a path, just a dirname";
};

export const checkShutdownFlags: Check<readonly string[]> = (flags) =>
  flags.includes('save') && flags.includes('nosave')
    ? "shutdown options SAVE and NOSAVE can't be used simultaneously"
    : undefined;

export const checkVersion: Check<string> = (text) =>
  /^\d{1,3}\.\d{1,3}\.\d{1,3}$/.test(text)
    ? undefined
    : 'argument must be a version of the form MAJOR.MINOR.PATCH, such as 7.2.6';

const hostnameLengthMax = 255;

function isHostnameCharacter(letter: string): boolean {
  return (
    (letter >= 'a' && letter <= 'z') ||
    (letter >= 'A' && letter <= 'Z') ||
    (letter >= '0' && letter <= '9') ||
    letter === '-' ||
    letter === '.'
  );
}

export function checkHostname(name: string): string | undefined {
  if (name.length > hostnameLengthMax) return 'Hostnames must be less than 256 characters';
  for (const letter of name) {
    if (!isHostnameCharacter(letter)) {
      return 'Hostnames may only contain alphanumeric characters, hyphens or dots';
    }
  }
  return undefined;
}

const ipv6 = /^(?:[\da-f]{0,4}:){2,7}[\da-f.]*$/i;

/** Unlike Redis, this allows underscores, which the names of containers often have. */
export const checkAnnouncedHost: Check<string> = (host) =>
  ipv6.test(host) ? undefined : checkHostname(host.replaceAll('_', '-'));

/** The address becomes a field of INFO, from which Sentinels read it. */
export const checkReplicaHost: Check<string> = (host) =>
  /^[!-+\--~]{0,255}$/.test(host) ? undefined : 'argument must be an IP address or a host name';

/** Characters that are, or may become, field separators in nodes.conf. */
const nodeNameForbids = '!#$%&()*+:;<>?@[]^{|}~';

export const checkNodeName: Check<string> = (name) => {
  for (const letter of name) {
    if (nodeNameForbids.includes(letter)) {
      return 'Announced human node name contained invalid character';
    }
  }
  return undefined;
};

export const checkViews: Check<string> = (text) => {
  const isView = (word: string): boolean => /^[0-9a-f.:]+\/\d{1,3}=[\w.:[\]-]+$/i.test(word);
  const words = text.split(' ').filter((word) => word !== '');
  return words.every(isView) ? undefined : 'a view is NETWORK/BITS=HOST[:PORT]';
};
