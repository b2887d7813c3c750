/** Shows a text, and keeps each node's name on one line. A browser would break it at the hyphen. */
import type { VNode } from 'preact';

export function Named({ text }: { text: string }): VNode {
  const parts = text.split(/\b((?:node|sentinel)-\d+)/);
  return (
    <>
      {parts.map((part, i) =>
        i % 2 === 0 ? (
          part
        ) : (
          <span class="node-name" key={i}>
            {part}
          </span>
        ),
      )}
    </>
  );
}
