/** The profiles in `~/.aws/config` and `~/.aws/credentials`, which AWS's tools share. */

import { asciiLower, trimEnds } from '../../../../common/base/ascii.ts';
import { fileLines } from '../../../../common/base/byte-text.ts';
import { Failure } from '../../../../common/platform/failure.ts';
import type { Platform } from '../../../../common/platform/platform.ts';

/** Returns a setting, or an empty string. Nested settings are named like `s3.addressing_style`. */
export type Profile = (setting: string) => string;

/** Returns an environment variable, or an empty string. */
export type Environment = (name: string) => string;

export function environmentOf({ host }: Platform): Environment {
  return (name) => host.environment(name) ?? '';
}

/**
 * Reads the profile `wanted`, by default the one that `AWS_PROFILE` selects. Settings in the
 * credentials file take precedence over those in the config file.
 */
export function readProfile(platform: Platform, wanted?: string): Profile {
  const variable = environmentOf(platform);
  const name = wanted ?? (variable('AWS_PROFILE') || 'default');
  const home = variable('HOME') || variable('USERPROFILE');
  const read = (path: string): string => {
    const text = platform.disk.loadTextNow(path);
    return text instanceof Failure ? '' : fileLines(text);
  };
  const config = read(variable('AWS_CONFIG_FILE') || `${home}/.aws/config`);
  const credentials = read(variable('AWS_SHARED_CREDENTIALS_FILE') || `${home}/.aws/credentials`);
  const settings = new Map([
    ...(name === 'default' ? sectionOf(config, name) : []),
    ...sectionOf(config, `profile ${name}`),
    ...sectionOf(credentials, name),
  ]);
  return (setting) => settings.get(setting) ?? '';
}

function sectionOf(text: string, wanted: string): [string, string][] {
  const settings: [string, string][] = [];
  let isInside = false;
  /** The last setting that had no value. More deeply indented lines after it are nested in it. */
  let parent: { readonly name: string; readonly indent: number } | undefined;
  for (const raw of text.split('\n')) {
    const line = trimEnds(raw);
    if (line.startsWith('[')) {
      isInside = trimEnds(line.slice(1, line.indexOf(']'))).replace(/[ \t]+/, ' ') === wanted;
      parent = undefined;
    }
    const at = line.indexOf('=');
    if (!isInside || at < 0 || /^[#;[]/.test(line)) continue;
    const name = asciiLower(trimEnds(line.slice(0, at)));
    const value = trimEnds(line.slice(at + 1));
    const indent = raw.indexOf(line);
    if (parent !== undefined && indent > parent.indent) {
      settings.push([`${parent.name}.${name}`, value]);
      continue;
    }
    parent = value === '' ? { name, indent } : undefined;
    settings.push([name, value]);
  }
  return settings;
}
