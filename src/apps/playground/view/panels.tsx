/** The panels beside the drawing of a deployment: what its nodes log, and a prompt for them. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { CommandDoc } from '../../console/model/command-docs.ts';
import { Bytes, Tabs } from '../../console/view/parts.tsx';
import { CommandLine } from '../../console/view/prompt.tsx';
import type { Exchange, Frame } from '../model/messages.ts';
import { sentenceOf } from '../model/signals.ts';
import { clockText } from './controls.tsx';
import { Named } from './named.tsx';
import { Transcript } from './transcript.tsx';

export function EventPanel({ frame }: { frame: Frame }): VNode {
  const [tab, setTab] = useState('events');
  const votes = frame.decisions.map((signal) => {
    const { atMs, from, kind, number } = signal;
    return { number, atMs, node: from, line: kind, meaning: sentenceOf(signal) };
  });
  const entries = { events: frame.events, votes, log: frame.log }[tab] ?? [];
  return (
    <section class="card events" aria-label="Events">
      <header class="bar">
        <h2>What the servers report</h2>
        <Tabs
          label="Detail"
          tabs={{ events: 'Events', votes: 'Votes', log: 'Log' }}
          chosen={tab}
          choose={setTab}
        />
      </header>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
      <ol tabIndex={0} aria-label="Newest first">
        {entries.length === 0 && (
          <li class="quiet">Nothing so far. The newest will be at the top.</li>
        )}
        {entries.toReversed().map(({ atMs, line, meaning, node, number }) => (
          <li key={number} class={line === '' ? 'fault' : undefined}>
            <time>{clockText(atMs)}</time>
            <p>
              <b>{node}</b>{' '}
              {tab !== 'log' || line === '' ? <Named text={meaning} /> : <Bytes of={line} />}
            </p>
          </li>
        ))}
      </ol>
    </section>
  );
}

export interface CommandProps {
  readonly frame: Frame;
  readonly exchanges: readonly Exchange[];
  readonly docs: readonly CommandDoc[];
  readonly selected: string;
  readonly select: (node: string) => void;
  readonly send: (node: string, line: string) => Promise<void>;
}

export function CommandPanel(props: CommandProps): VNode {
  const { docs, exchanges, frame, select, selected, send } = props;
  const { name: target } = frame.nodes.find(({ name }) => name === selected) ?? frame.nodes[0];
  const sendLine = async (line: string): Promise<void> => {
    if (line.trim() !== '') await send(target, line);
  };
  return (
    <section class="card terminal" aria-label="Commands">
      <header class="bar">
        <h2>
          <label for="node">Send a command to</label>
        </h2>
        <select id="node" value={target} onChange={(event) => select(event.currentTarget.value)}>
          {frame.nodes.map(({ address, name }) => (
            <option key={name} value={name}>
              {name} ({address})
            </option>
          ))}
        </select>
      </header>
      <Transcript exchanges={exchanges}>
        {exchanges.length === 0 &&
          'Try ROLE, EXISTS write:1 or MONITOR, which RESET ends. You reach both sides of a partition.'}
      </Transcript>
      <CommandLine docs={docs} database={0} send={sendLine} />
    </section>
  );
}
