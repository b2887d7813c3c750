/** INFO: server information and statistics as text. */

import { type CommandDefinition, family } from '../../engine/command.ts';
import { type InfoSection, infoText } from '../../engine/info/info.ts';
import type { Session } from '../../engine/session.ts';
import { serverRows } from './rows.ts';

/** `sections` returns all sections in display order. */
export function infoFamily(
  sections: (session: Session) => readonly InfoSection[],
): CommandDefinition[] {
  return family(
    { info: serverRows.info },
    {
      info({ args, reply, session }) {
        reply.verbatim('txt', infoText(sections(session), args.texts(1)));
      },
    },
  );
}
