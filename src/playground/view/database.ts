/**
 * The state of the database that the prompt and the key browser share. A file is opened in a new
 * worker, so the present data stays if the file turns out to be damaged.
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import { type CommandDoc, readDocs } from '../../console/model/command-docs.ts';
import { sendCommandsWith } from '../../console/view/api.ts';
import { textOf } from '../../console/view/hooks.ts';
import { bytes } from '../../replies/units.ts';
import { orderedParts } from '../model/aof-parts.ts';
import { failureText } from '../model/file-texts.ts';
import type { Opened } from '../model/messages.ts';
import { WorkerLink } from './worker-link.ts';

/** The file and its data must both fit into the memory of one tab. */
export const fileBytesMax = 1024 ** 3;

export interface OpenDatabase extends Opened {
  /** Tells one database from the next. */
  readonly number: number;
  readonly link: WorkerLink;
  /** Undefined for the sample data. */
  readonly file: File | undefined;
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
  const adopt = (link: WorkerLink, opened: Opened, file: File | undefined): void => {
    links.current?.close();
    Object.assign(links, { current: link, next: undefined });
    sendCommandsWith((commands) => link.ask({ is: 'run', caller: 'browser', commands }));
    setCurrent((old) => ({ ...opened, number: (old?.number ?? 0) + 1, link, file }));
    setLoading(undefined);
    link.ask({ is: 'run', caller: 'browser', commands: [['COMMAND', 'DOCS']] }).then(
      ([reply]) => setDocs(readDocs(reply)),
      () => {},
    );
  };
  const open = (files?: readonly File[]): void => {
    cancel();
    const parts = files && orderedParts(files);
    const file = Array.isArray(parts) ? joined(parts) : undefined;
    const refusal = typeof parts === 'string' ? parts : refusalOf(file);
    setProblem(refusal);
    if (refusal !== '') return;
    setLoading(file && { file, share: 0 });
    const link = new WorkerLink((notice) => {
      if (notice.is === 'progress' && file) setLoading({ file, share: notice.share });
      else if (notice.is === 'failed' && link === links.current) setProblem(notice.why);
    });
    links.next = link;
    link.ask({ is: 'open', file }).then(
      (opened) => adopt(link, opened, file),
      async (error: unknown) => {
        const failure = file ? await failureOf(file, textOf(error)) : textOf(error);
        if (link !== links.next) return;
        cancel();
        setProblem(failure);
      },
    );
  };
  useEffect(() => open(), []);
  return { current, loading, problem, docs, open, cancel };
}

function joined(parts: File[]): File {
  if (parts.length === 1) return parts[0];
  const { lastModified } = parts[parts.length - 1];
  return new File(parts, parts[0].name.replace(/\.\d+\.base\..*/, ''), { lastModified });
}

function refusalOf(file: File | undefined): string {
  if (file === undefined || file.size <= fileBytesMax) return '';
  const sizes = `${bytes(file.size)}, and the playground opens at most ${bytes(fileBytesMax)}`;
  return `${file.name} is too large: it has ${sizes}. Load it into a server instead.`;
}

async function isGzip(file: File): Promise<boolean> {
  const start = await file
    .slice(0, 2)
    .arrayBuffer()
    .catch(() => new ArrayBuffer(0));
  const [first, second] = new Uint8Array(start);
  return first === 0x1f && second === 0x8b;
}

async function failureOf(file: File, message: string): Promise<string> {
  const { name } = file;
  if (await isGzip(file)) return `${name} is compressed with gzip. Unpack it first, with gunzip.`;
  return failureText(name, message);
}
