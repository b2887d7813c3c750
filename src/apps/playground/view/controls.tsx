/** The controls and counters around the drawing of a deployment. */
import type { VNode } from 'preact';
import { shownText } from '../../../common/replies/text.ts';
import { grouped } from '../../../common/replies/units.ts';
import { linkTo } from '../../console/view/hooks.ts';
import { CopyButton, Tabs } from '../../console/view/parts.tsx';
import type { RunName } from '../model/catalog.ts';
import type { ClientPicture, DeploymentRequest, Frame } from '../model/messages.ts';
import { type Fault, recordingText, runMsMax } from '../model/recording.ts';

const speeds = { slow: 0.25, normal: 1, fast: 5, fastest: 25 };
const speedLabels = { slow: '¼×', normal: '1×', fast: '5×', fastest: '25×' };

const replayTexts: Readonly<Record<Frame['replay'], string>> = {
  none: '',
  restoring: 'Restoring the run…',
  running: 'Replaying a link.',
  same: 'The replay has ended. It matched the original run exactly.',
  different: 'The replay has ended. It differed, so another version probably recorded the run.',
};

export function isReplaying({ replay }: Frame): boolean {
  return replay === 'running' || replay === 'restoring';
}

export function clockText(ms: number): string {
  return `${(ms / 1000).toFixed(2)} s`;
}

export interface TimeProps {
  readonly name: RunName;
  readonly frame: Frame;
  readonly request: (request: DeploymentRequest) => void;
  readonly startOver: () => void;
}

export function TimeControls({ frame, name, request, startOver }: TimeProps): VNode {
  const { isPlaying, recording, replay, speed } = frame;
  const link = new URL(linkTo(name, { run: recordingText(recording) }), location.href);
  const chosen = Object.entries(speeds).find(([, factor]) => factor === speed)?.[0] ?? '';
  const choose = (id: string): void =>
    request({ is: 'speed', speed: speeds[id as keyof typeof speeds] });
  const isAtStart = recording.endMs === 0 && recording.actions.length === 0;
  const note = recording.endMs < runMsMax ? replayTexts[replay] : 'A run ends after 30 minutes.';
  return (
    <>
      <div class="bar time">
        <button type="button" onClick={() => request({ is: 'clock', isPlaying: !isPlaying })}>
          {isPlaying ? 'Stop clock' : 'Run clock'}
        </button>
        <button type="button" disabled={isAtStart} onClick={() => request({ is: 'back' })}>
          Step back
        </button>
        <Tabs label="Speed" tabs={speedLabels} chosen={chosen} choose={choose} />
        <span role="timer" aria-label="Virtual time">
          {clockText(recording.endMs)}
          {!isPlaying && <span class="extra">, stopped</span>}
        </span>
        <CopyButton text={link.href} label="Copy link" />
        <button type="button" class="plain" onClick={startOver}>
          Start over
        </button>
      </div>
      {note !== '' && (
        <p class="bar replay">
          <span role="status">{note}</span>
          {replay === 'running' && (
            <button type="button" onClick={() => request({ is: 'skip' })}>
              Skip to the end
            </button>
          )}
        </p>
      )}
    </>
  );
}

export function Counters({ client }: { client: ClientPicture }): VNode {
  const { acknowledged, failed, firstLost, lost, problem } = client;
  return (
    <dl class="counters">
      <div>
        <dt>Acknowledged writes</dt>
        <dd>{grouped(acknowledged)}</dd>
        <dd>The client got OK</dd>
      </div>
      <div class={problem === '' ? undefined : 'warn'}>
        <dt>Failed writes</dt>
        <dd>{grouped(failed)}</dd>
        <dd title={shownText(problem)}>{shownText(problem) || 'It got an error or no reply'}</dd>
      </div>
      <div class={lost === 0 ? undefined : 'bad'}>
        <dt>Acknowledged, but lost</dt>
        <dd data-counter="lost">{grouped(lost)}</dd>
        <dd>{lost === 0 ? 'Missing on the primary' : `Such as ${firstLost}`}</dd>
      </div>
    </dl>
  );
}

export interface NodeControlProps {
  readonly frame: Frame;
  readonly selected: string;
  readonly act: (fault: Fault, node: string) => void;
}

export function NodeControls({ act, frame, selected }: NodeControlProps): VNode {
  const node = frame.nodes.find(({ name }) => name === selected);
  const isDown = node?.state === 'killed' || node?.state === 'no power';
  const isCut = node?.isCut ?? frame.client.isCut;
  // Each button keeps its position when its meaning changes, so it also keeps the focus.
  const buttons: readonly (readonly [Fault, label: string, isOff: boolean])[] = [
    isDown ? ['start', 'Restart', false] : ['kill', 'Kill', !node],
    ['power', 'Cut power', !node || node.state === 'no power'],
    node?.state === 'paused' ? ['resume', 'Resume', false] : ['pause', 'Pause', !node || isDown],
    isCut ? ['heal', 'Reconnect', false] : ['cut', 'Partition', false],
  ];
  return (
    <fieldset class="bar faults" aria-label="Faults" disabled={isReplaying(frame)}>
      <b>{selected}</b>
      {buttons.map(([fault, label, isOff], i) => (
        <button type="button" key={i} disabled={isOff} onClick={() => act(fault, selected)}>
          {label}
        </button>
      ))}
      <span class="quiet">Select any box to act on it.</span>
    </fieldset>
  );
}
