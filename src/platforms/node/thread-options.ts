/**
 * The options with which every thread of Starling starts.
 *
 * (1) A thread runs none of the application's preloaded modules or loaders. A monitoring agent that
 *     opens a port, for example, would fail there. Of Node's options, it inherits only those that
 *     say what the process may do and whom it trusts.
 * (2) A thread without the options of the permission model has no restrictions. If they are in a
 *     configuration file, they can only be inherited together with all others.
 * (3) By default, V8 reserves 512 MiB of address space for each thread's compiled code, and
 *     terminates the process if it cannot.
 */
import type { WorkerOptions } from 'node:worker_threads';
import { systemMemory, threadBytes } from '../../common/base/system-memory.ts';
import { configuredOldBytes } from './heap-statistics.ts';

const codeRangeSizeMb = 32;
const inherited = /^--(?:permission|allow[-_]|use[-_](?:system[-_]ca|env[-_]proxy)$)/;
const precedesValue = /^--allow[-_]fs[-_](?:read|write)$/;

/** Throws if there is not enough memory for a thread. */
export function threadOptions(environment = process.env): WorkerOptions {
  if (!systemMemory.obtains(threadBytes)) {
    throw Object.assign(new Error('Cannot allocate memory'), { code: 'ENOMEM' });
  }
  const heapBytes = configuredOldBytes();
  const resourceLimits = {
    // See (3).
    ...(systemMemory.isLimited && { codeRangeSizeMb }),
    // V8 applies the process's heap limit to the thread too, so the thread has to know it.
    ...(Number.isFinite(heapBytes) && { maxOldGenerationSizeMb: heapBytes / 2 ** 20 }),
  };
  const execArgv = [...wordsOf(process.env.NODE_OPTIONS ?? ''), ...process.execArgv].filter(
    (word, i, words) => inherited.test(word) || precedesValue.test(words[i - 1]),
  );
  const isInFile = process.permission !== undefined && !execArgv.includes('--permission');
  if (isInFile) return { resourceLimits, env: { ...environment } };
  return { resourceLimits, execArgv, env: { ...environment, NODE_OPTIONS: '' } };
}

/** Splits NODE_OPTIONS as Node does. Between double quotes, a backslash escapes a character. */
function wordsOf(options: string): string[] {
  const unquote = (_: string, text: string): string => text.replace(/\\(.)/g, '$1');
  const words = options.match(/(?:"(?:\\.|[^"\\])*"|[^ "])+/g) ?? [];
  return words.map((word) => word.replace(/"((?:\\.|[^"\\])*)"/g, unquote));
}
