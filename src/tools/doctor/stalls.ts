/** Lists the commands that have recently blocked a Starling server. They are not findings. */

import { bytesOf, fieldsOf, listOf, numberOf } from '../../common/replies/reply.ts';
import { shownText } from '../../common/replies/text.ts';
import { span } from '../../common/replies/units.ts';
import { isSentinel, isStarling, type Node, type Transport } from './rules/node.ts';

const periodMs = 3_600_000;
const notesPerNodeMax = 3;

export async function stallNotes(transport: Transport, nodes: readonly Node[]): Promise<string[]> {
  const notes: string[] = [];
  for (const { address, info } of nodes.filter((node) => isStarling(node) && !isSentinel(node))) {
    const nowMs = Math.floor(info.number('server_time_usec') / 1000);
    const command = ['JOURNAL', '-1', String(nowMs - periodMs)];
    const [reply] = await transport.ask(address, [command]).catch(() => []);
    const stalls = listOf(reply)
      .map(fieldsOf)
      .filter((event) => bytesOf(event.get('event')) === 'blocked');
    for (const event of stalls.slice(0, notesPerNodeMax)) {
      const age = span(Math.max(0, nowMs - numberOf(event.get('timestamp-ms'))) / 1000);
      const [text, reason] = ['text', 'reason'].map((name) => shownText(bytesOf(event.get(name))));
      notes.push(`${address}, ${age} ago: ${text}; ${reason}.`);
    }
  }
  return notes;
}
