/**
 * Keeps each run in the tab's session storage, so that it survives another view and a reload. Only
 * its recording is kept, from which a new worker restores it.
 */
import { useEffect, useRef } from 'preact/hooks';
import type { RunName } from '../model/catalog.ts';
import type { Frame, KeptRun } from '../model/messages.ts';
import { readRecording, recordingText } from '../model/recording.ts';

/** A run that continues a link is kept apart from one that was started without it. */
function keyOf(name: RunName, link: string | null): string {
  return `run ${name} ${link ?? ''}`;
}

export function keptRun(name: RunName, link: string | null): KeptRun | undefined {
  try {
    const [text, isPlaying, speed] = JSON.parse(sessionStorage.getItem(keyOf(name, link)) ?? '[]');
    const recording = readRecording(text);
    return recording && { recording, isPlaying, speed };
  } catch {
    return undefined;
  }
}

export function forgetRun(name: RunName, link: string | null): void {
  try {
    sessionStorage.removeItem(keyOf(name, link));
  } catch {
    // A disabled storage has kept nothing.
  }
}

/** Stores the latest frame's run when the view or the page is left. */
export function useKeeping(name: RunName, link: string | null, frame: Frame | undefined): void {
  const latest = useRef(frame);
  // The frames of a replay hold only the start of the run.
  if (frame?.replay !== 'running' && frame?.replay !== 'restoring') latest.current = frame;
  useEffect(() => {
    const keep = (): void => {
      if (latest.current === undefined) return;
      const { isPlaying, recording, speed } = latest.current;
      const text = JSON.stringify([recordingText(recording), isPlaying, speed]);
      try {
        sessionStorage.setItem(keyOf(name, link), text);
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
