/** Parses the time that a user gives as a recovery target. */
import { momentOf } from '../../../common/base/calendar.ts';
import type { Clock } from '../../../common/platform/clock.ts';
import { Failure } from '../../../common/platform/failure.ts';

const unitSeconds: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, d: 86_400 };
const relativePattern = /^(\d{1,9}) ?(s|sec|second|m|min|minute|h|hour|d|day)s? ago$/;

/** Returns the Unix second for `text`, or undefined for the latest data (`now`, or no text). */
export function targetSecond(
  clock: Pick<Clock, 'nowMs' | 'utcOffsetMs'>,
  text: string,
): number | undefined | Failure {
  if (text === '' || /^now$/i.test(text)) return undefined;
  const now = Math.floor(clock.nowMs() / 1000);
  const relative = text.endsWith('ms ago') ? null : relativePattern.exec(text);
  if (relative !== null) return now - Number(relative[1]) * unitSeconds[relative[2][0]];
  const examples = "'2026-12-21 14:02:59', 2026-12-21T14:02:59Z, '10 minutes ago' or now";
  return (
    secondOf(text, (atMs) => clock.utcOffsetMs(atMs)) ??
    new Failure('EINVAL', `Invalid time '${text}'. Use a form such as ${examples}`)
  );
}

/**
 * Parses Unix seconds, or a date and time such as `2026-12-21 14:02:59`. The latter is local time
 * unless it ends with `Z` or an offset such as `+01:00`. `offsetMs` returns the local time zone's
 * offset from UTC at a given time.
 */
export function secondOf(text: string, offsetMs: (atMs: number) => number): number | undefined {
  if (/^\d{9,11}$/.test(text)) return Number(text);
  const zone = /(?<=:\d\d(?:\.\d+)?)(?:Z|([+-])([01]\d):?([0-5]\d))$|Z$/.exec(text);
  const ms = momentOf(text.slice(0, zone?.index));
  if (ms === undefined) return undefined;
  if (zone !== null) {
    const [, sign, hours = '0', minutes = '0'] = zone;
    const zoneSeconds = (Number(hours) * 60 + Number(minutes)) * (sign === '-' ? -60 : 60);
    return Math.floor(ms / 1000) - zoneSeconds;
  }
  // The UTC offset depends on the UTC time that is being computed, so estimate that time first.
  const nearMs = ms - offsetMs(ms);
  return Math.floor((ms - offsetMs(nearMs)) / 1000);
}
