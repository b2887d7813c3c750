/** The session in which AOF commands run. It has no client, and its replies are discarded. */

import { ReplyBuffers } from '../../../common/resp/reply-buffers.ts';
import { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { noCarrier } from '../../engine/no-carrier.ts';
import { repeatingId, Session } from '../../engine/session.ts';

export function fakeSession(nowMs: number): Session {
  const session = new Session(repeatingId, new ReplyWriter(new ReplyBuffers()), noCarrier, nowMs);
  session.isAuthenticated = true;
  session.replyMode = 'off';
  session.deniesBlocking = true;
  return session;
}
