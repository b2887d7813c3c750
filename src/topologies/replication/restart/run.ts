/**
 * The state of one run of a server, and the record that the run would leave if it ended now. A
 * `Run` is immutable, and only `advance` makes the next one. `transitions` lists the legal steps.
 *
 * (1) Until the server is in sync with another, its replicas have not judged what it loaded. The
 *     record therefore keeps the previous run's end, so that a restore outlasts another restart.
 * (2) From then on, the record says `running`, so that a crash is recognized as one.
 * (3) Only the last record of a run has the primary's version, which changes too often to be saved.
 */
import { assert } from '../../../common/base/assert.ts';
import type { OwnRecord, ShutdownKind } from './own-record.ts';
import type { Survey } from './survey.ts';
import { type FilesVerdict, judgeFiles, noFiles } from './verdict.ts';

export type Phase =
  /** Before the survey. A server that was told to start empty takes none. */
  | 'new'
  /** The server has not been in sync with a primary or a replica yet. */
  | 'unjudged'
  /** It has been in sync at least once. */
  | 'judged'
  | 'stopped-unjudged'
  | 'stopped';

export interface Run {
  readonly phase: Phase;
  readonly survey: Survey | undefined;
  readonly files: FilesVerdict;
  readonly record: OwnRecord;
}

export type RunEvent = Readonly<
  | { is: 'surveyed'; survey: Survey }
  /** A replica has proved that the directory was restored, together with its record. */
  | { is: 'disproved' }
  | { is: 'rdb-written'; rdb: string | undefined }
  | { is: 'aof-written'; aof: string | undefined }
  /** The server is in sync with another, so the files that it has loaded become its own. */
  | { is: 'in-sync'; facts: Omit<OwnRecord, 'primaryVersion' | 'state'> }
  | { is: 'stopping'; how: ShutdownKind; rdb: string | undefined; primaryVersion: string }
>;

const transitions: Readonly<Record<Phase, Partial<Record<RunEvent['is'], Phase>>>> = {
  new: {
    surveyed: 'unjudged',
    'rdb-written': 'new',
    'in-sync': 'judged',
    stopping: 'stopped-unjudged',
  },
  unjudged: {
    disproved: 'unjudged',
    'rdb-written': 'unjudged',
    'aof-written': 'unjudged',
    'in-sync': 'judged',
    stopping: 'stopped-unjudged',
  },
  judged: {
    'rdb-written': 'judged',
    'aof-written': 'judged',
    'in-sync': 'judged',
    stopping: 'stopped',
  },
  // A server that runs inside another program finishes its turn after it has exited.
  'stopped-unjudged': { 'rdb-written': 'stopped-unjudged' },
  stopped: { 'rdb-written': 'stopped' },
};

export const newRun: Run = { phase: 'new', survey: undefined, ...startingFrom(noFiles) };

export function advance(run: Run, event: RunEvent): Run {
  const phase = transitions[run.phase][event.is];
  assert(phase !== undefined, 'run: the event is legal in this phase');
  const next = { ...run, ...changesOf(run, event), phase };
  const { primaryVersion, state } = next.record;
  assert(
    phase !== 'unjudged' || state === inheritedState(next.files),
    "run: an unjudged run keeps the previous run's end",
  );
  assert(phase !== 'judged' || state === 'running', 'run: a judged run is recorded as running');
  assert(phase !== 'stopped' || state !== 'running', 'run: a judged run records its shutdown');
  assert(hasStopped(next) || primaryVersion === '', "run: the primary's version is saved last");
  return next;
}

export function wasJudged({ phase }: Run): boolean {
  return phase === 'judged' || phase === 'stopped';
}

export function hasStopped({ phase }: Run): boolean {
  return phase === 'stopped' || phase === 'stopped-unjudged';
}

function changesOf(run: Run, event: RunEvent): Partial<Run> {
  const { record, survey } = run;
  switch (event.is) {
    case 'surveyed':
      return { survey: event.survey, ...startingFrom(judgeFiles(event.survey)) };
    case 'disproved':
      assert(survey !== undefined, 'run: only a surveyed record is disproved');
      return startingFrom(judgeFiles(survey, { isDisproved: true }));
    case 'rdb-written':
      return { record: { ...record, rdb: event.rdb, restoredPosition: undefined } };
    case 'aof-written':
      return { record: { ...record, aof: event.aof } };
    case 'in-sync':
      return { record: { ...record, ...event.facts, state: 'running' } };
    case 'stopping': {
      const { how, primaryVersion, rdb } = event;
      // SHUTDOWN NOSAVE is an exception to (1), because it asks for a restore itself.
      const state = wasJudged(run) || how === 'nosave' ? how : record.state;
      return { record: { ...record, rdb, state, primaryVersion } };
    }
  }
}

function startingFrom(files: FilesVerdict): Pick<Run, 'files' | 'record'> {
  const record = { ...files.inherited, state: inheritedState(files), primaryVersion: '' };
  return { files, record };
}

/** A run that has crashed left its record in the state `running`. */
function inheritedState({ lastEnd = 'crash' }: FilesVerdict): OwnRecord['state'] {
  return lastEnd === 'crash' ? 'running' : lastEnd;
}
