/** Replies with one element of a collection as a bulk string. */
import type { ReplyWriter } from '../../common/resp/reply-writer.ts';
import type { Element } from '../../storage/structures/element.ts';

export function replyElement(reply: ReplyWriter, element: Element): void {
  reply.bulk(element.bytes, element.start, element.end);
}
