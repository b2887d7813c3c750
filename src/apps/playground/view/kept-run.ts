/**
 * Keeps each run in the tab's session storage, so that it survives another view and a reload. Only
 * its recording is kept, from which a new worker restores it.
 */
import { useEffect, useRef } from 'preact/hooks';
import type { RunName } from '../model/catalog.ts';
import type { Frame, KeptRun } from '../model/messages.ts';
import { isRunOfLink, readRecording, recordingText } from '../model/recording.ts';

/** A run that continues a link is kept apart from one that was started without it. */
function keyOf(name: RunName, link: string | null): string {
  return `run ${name} ${link ?? ''}`;
}

/** Returns undefined if the visitor has not changed the link's run, which is then replayed. */
export function keptRun(name: RunName, link: string | null): KeptRun | undefined {
  try {
    const [text, isPlaying, speed] = JSON.parse(sessionStorage.getItem(keyOf(name, link)) ?? '[]');
    const recording = readRecording(text);
    if (recording === undefined || (link !== null && isRunOfLink(recording, link)))
      return undefined;
    return { recording, isPlaying, speed };
  } catch {
    return undefined;
  }
}

/** Stores the latest frame's run when the view or the page is left. */
export function useKeeping(name: RunName, link: string | null, frame: Frame | undefined): void {
  const latest = useRef(frame);
  // The frames of a restore hold only the start of the run.
  if (frame?.replay !== 'restoring') latest.current = frame;
  useEffect(() => {
    const keep = (): void => {
      if (latest.current === undefined) return;
      const { isPlaying, recording, replay, speed } = latest.current;
      const text = JSON.stringify([recordingText(recording), isPlaying, speed]);
      try {
        if (replay === 'running') sessionStorage.removeItem(keyOf(name, link));
        else sessionStorage.setItem(keyOf(name, link), text);
      } catch {
        // If the storage is full or disabled, the next visit starts a new run.
      }
    };
    addEventListener('pagehide', keep);
    return () => {
      removeEventListener('pagehide', keep);
      keep();
    };
  }, [name, link]);
}
