/** Commands and their replies, as redis-cli shows them. It scrolls to the latest one. */
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { errorOf } from '../../../common/replies/reply.ts';
import { omittedBefore } from '../../console/model/transcript.ts';
import { Omitted, shownReply } from '../../console/view/prompt.tsx';
import type { Exchange } from '../model/messages.ts';

export interface TranscriptProps {
  readonly exchanges: readonly Exchange[];
  /** Shown before the first exchange. */
  readonly children: ComponentChildren;
}

export function Transcript({ children, exchanges }: TranscriptProps): VNode {
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => element.current?.scrollTo(0, element.current.scrollHeight), [exchanges]);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <div class="transcript" role="log" aria-label="Replies" tabIndex={0} ref={element}>
      <p class="quiet">{children}</p>
      {exchanges.map(({ line, number, prompt, reply }, i) => (
        <article key={number} class={line === '' ? 'message' : undefined}>
          <Omitted count={omittedBefore(exchanges, i)} />
          <code>
            <span class="quiet">{line === '' ? prompt : `${prompt}›`}</span> {line}
          </code>
          {reply === undefined ? (
            <p class="quiet late">Waiting for the reply…</p>
          ) : (
            <pre class={errorOf(reply) === undefined ? undefined : 'bad'}>{shownReply(reply)}</pre>
          )}
        </article>
      ))}
    </div>
  );
}
