/**
 * The state of the database that the prompt and the key browser share. A file is opened in a new
 * worker, so the present data stays if the file turns out to be damaged.
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import { bytes } from '../../../common/replies/units.ts';
import { type CommandDoc, readDocs } from '../../console/model/command-docs.ts';
import { sendCommandsWith } from '../../console/view/api.ts';
import { textOf } from '../../console/view/hooks.ts';
import { failureText, warningText } from '../model/file-texts.ts';
import type { Opened, Selection } from '../model/messages.ts';
import { WorkerLink } from './worker-link.ts';

/** The file and its data must both fit into the memory of one tab. */
export const fileBytesMax = 1024 ** 3;

export interface OpenDatabase extends Opened {
  /** Tells one database from the next. */
  readonly number: number;
  readonly link: WorkerLink;
  /** Undefined for the sample data. */
  readonly file: File | undefined;
  /** What was left out of the chosen files, or ''. */
  readonly warning: string;
}

export interface DatabaseState {
  readonly current: OpenDatabase | undefined;
  /** The file that is being opened, and the share of it that has been loaded. */
  readonly loading: { readonly file: File; readonly share: number } | undefined;
  readonly problem: string;
  readonly docs: readonly CommandDoc[];
  /** Replaces the database with one that has the files' data, or else the sample data. */
  readonly open: (files?: readonly File[]) => void;
  readonly cancel: () => void;
}

export function useDatabase(): DatabaseState {
  const [current, setCurrent] = useState<OpenDatabase>();
  const [loading, setLoading] = useState<DatabaseState['loading']>();
  const [problem, setProblem] = useState('');
  const [docs, setDocs] = useState<readonly CommandDoc[]>([]);
  const links = useRef<{ current?: WorkerLink; next?: WorkerLink | undefined }>({}).current;
  const cancel = (): void => {
    links.next?.close();
    links.next = undefined;
    setLoading(undefined);
  };
  const adopt = (link: WorkerLink, opened: Opened, selection: Selection | undefined): void => {
    const file = selection?.file;
    const warning = selection && opened.loaded ? warningText(opened.loaded, selection) : '';
    links.current?.close();
    Object.assign(links, { current: link, next: undefined });
    sendCommandsWith((commands, { stringBytes }) =>
      link.ask({ is: 'run', caller: 'browser', commands, stringBytes }),
    );
    setCurrent((old) => ({ ...opened, number: (old?.number ?? 0) + 1, link, file, warning }));
    setLoading(undefined);
    link.ask({ is: 'run', caller: 'browser', commands: [['COMMAND', 'DOCS']] }).then(
      ([reply]) => setDocs(readDocs(reply)),
      () => {},
    );
  };
  const open = (files?: readonly File[]): void => {
    cancel();
    setProblem('');
    setLoading(files && { file: files[0], share: 0 });
    const link = new WorkerLink((notice) => {
      if (notice.is === 'progress') setLoading((old) => old && { ...old, share: notice.share });
      else if (notice.is === 'failed' && link === links.current) setProblem(notice.why);
    });
    links.next = link;
    const load = async (): Promise<void> => {
      const selection = files && (await link.ask({ is: 'select', files }));
      if (typeof selection === 'string') throw new Error(selection);
      const file = selection?.file;
      setLoading(file && { file, share: 0 });
      adopt(link, await openIn(link, selection), selection);
    };
    load().catch((error: unknown) => {
      if (link !== links.next) return;
      cancel();
      setProblem(textOf(error));
    });
  };
  useEffect(() => open(), []);
  return { current, loading, problem, docs, open, cancel };
}

/** Rejects with a text for the visitor. */
async function openIn(link: WorkerLink, selection: Selection | undefined): Promise<Opened> {
  const file = selection?.file;
  if (file !== undefined && file.size > fileBytesMax) {
    const sizes = `${bytes(file.size)}, and the playground opens at most ${bytes(fileBytesMax)}`;
    throw new Error(`${file.name} is too large: it has ${sizes}. Load it into a server instead.`);
  }
  return link.ask({ is: 'open', selection }).catch(async (error: unknown) => {
    throw selection ? new Error(await failureOf(selection, textOf(error))) : error;
  });
}

async function isGzip(file: File): Promise<boolean> {
  const start = await file
    .slice(0, 2)
    .arrayBuffer()
    .catch(() => new ArrayBuffer(0));
  const [first, second] = new Uint8Array(start);
  return first === 0x1f && second === 0x8b;
}

async function failureOf(selection: Selection, message: string): Promise<string> {
  const { file } = selection.parts?.[0] ?? selection;
  const advice = 'Unpack it first, with gunzip.';
  if (await isGzip(file)) return `${file.name} is compressed with gzip. ${advice}`;
  return failureText(selection, message);
}
