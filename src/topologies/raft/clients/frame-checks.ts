/**
 * Checks what another member says about a forwarded client before anything acts on it. The checks
 * throw `Malformed`, which closes the channel.
 */

import { isCount, isFlag, isText, oneOf, shape } from '../json-checks.ts';
import { Malformed } from '../storage/fields.ts';
import type { Message } from '../transport/messages.ts';
import { isModes, isSettings, SessionState, type Settings } from './session-state.ts';

const isTcp = shape({ kind: oneOf('tcp'), host: isText, port: isCount });
const isUnix = shape({ kind: oneOf('unix'), path: isText });
const isAddress = (value: unknown) => isTcp(value) || isUnix(value);
const isLink = shape({ isTls: isFlag, local: isAddress, remote: isAddress });
const unchanged = {} as Settings;

export function checkClientFrame(message: Message): void {
  if (message.type !== 'request' && message.type !== 'reply' && message.type !== 'open') return;
  if (message.type !== 'open' && message.changes.length === 0) return;
  const state = new SessionState(unchanged);
  let link: unknown;
  try {
    state.apply(message.changes);
    link = message.type === 'open' ? JSON.parse(message.addresses) : undefined;
  } catch (error) {
    throw error instanceof SyntaxError ? new Malformed('a session is not JSON') : error;
  }
  const isValid =
    (state.settings === unchanged || isSettings(state.settings)) && isModes(state.modes);
  if (!isValid || (link !== undefined && !isLink(link)))
    throw new Malformed('a session is invalid');
}
