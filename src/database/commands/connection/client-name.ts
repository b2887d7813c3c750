/** Client names appear in space-separated lines, so they must be printable and have no spaces. */
import { untilNul } from '../../engine/config/c-text.ts';
import { fail } from '../../engine/reply-error.ts';

/** Returns true if the name is valid. Anything after a NUL is neither checked nor shown. */
export function isClientWord(text: string): boolean {
  return !/[^!-~]/.test(untilNul(text));
}

/** Validates and returns a connection name. An empty name is allowed and means none. */
export function checkClientName(name: string): string {
  if (!isClientWord(name)) {
    fail('ERR Client names cannot contain spaces, newlines or special characters.');
  }
  return name;
}
