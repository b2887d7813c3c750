/** Hooks that the views share: routing, and loading data with periodic refresh. */
import { useCallback, useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { timeOfDay } from '../../../common/replies/units.ts';

export interface Route {
  readonly view: string;
  readonly query: URLSearchParams;
}

/** Parses the URL fragment, such as `#/keys?prefix=a`, into a view and its settings. */
export function readRoute(): Route {
  const [path, query = ''] = location.hash.replace(/^#\/?/, '').split('?', 2);
  return { view: path || 'overview', query: new URLSearchParams(query) };
}

export function linkTo(
  view: string,
  query: Readonly<Record<string, string | number>> = {},
): string {
  const text = new URLSearchParams(
    Object.entries(query)
      .filter(([, value]) => value !== '')
      .map(([name, value]) => [name, String(value)]),
  ).toString();
  return text === '' ? `#/${view}` : `#/${view}?${text}`;
}

/** Stores a view's settings in the URL without adding a history entry. */
export function noteInLink(view: string, query: Readonly<Record<string, string | number>>): void {
  history.replaceState(null, '', linkTo(view, query));
}

/** `visit` counts the navigations. A view reads its settings once, so use it as the view's key. */
export function useRoute(): Route & { readonly visit: number } {
  const [route, setRoute] = useState(() => ({ ...readRoute(), visit: 0 }));
  useLayoutEffect(() => {
    const changed = (): void => setRoute(({ visit }) => ({ ...readRoute(), visit: visit + 1 }));
    addEventListener('hashchange', changed);
    return () => removeEventListener('hashchange', changed);
  }, []);
  return route;
}

export interface Loaded<Value> {
  /** The last successful result. It is kept if a later read fails, and the error gives its time. */
  readonly value: Value | undefined;
  readonly error: string | undefined;
  readonly isLoading: boolean;
  readonly again: () => void;
}

/**
 * A stopped or hung server keeps its connections open, so a request to it neither succeeds nor
 * fails. A periodic read that takes longer than this is reported, although it may still succeed.
 */
const lateMs = 3000;
const lateText = 'The server is slow or not responding.';

/**
 * Calls `read`, and calls it again every `everyMs` while the page is visible. If `everyMs` is 0,
 * the call is repeated only when `inputs` change or `again` is called. Results for outdated inputs
 * are discarded.
 */
export function useLoaded<Value>(
  read: () => Promise<Value>,
  inputs: readonly unknown[],
  everyMs = 0,
): Loaded<Value> {
  const [state, setState] = useState<Omit<Loaded<Value>, 'again'>>({
    value: undefined,
    error: undefined,
    isLoading: true,
  });
  const reader = useRef(read);
  reader.current = read;
  const latestRead = useRef(0);
  const isBusy = useRef(false);
  const age = useRef('');
  const again = useCallback(() => {
    const thisRead = ++latestRead.current;
    isBusy.current = true;
    setState((old) => ({ ...old, isLoading: true }));
    const late = (): void => {
      if (thisRead === latestRead.current)
        setState((old) => ({ ...old, error: lateText + age.current }));
    };
    const lateTimer = everyMs > 0 ? setTimeout(late, lateMs) : undefined;
    const ended = (change: (old: Omit<Loaded<Value>, 'again'>) => typeof old): void => {
      clearTimeout(lateTimer);
      if (thisRead !== latestRead.current) return;
      isBusy.current = false;
      setState(change);
    };
    reader.current().then(
      (value) =>
        ended(() => {
          age.current = ` (last read at ${timeOfDay(Date.now())})`;
          return { value, error: undefined, isLoading: false };
        }),
      (error: unknown) =>
        ended((old) => ({ ...old, error: textOf(error) + age.current, isLoading: false })),
    );
  }, [everyMs]);
  useEffect(() => {
    again();
    const next = (): void => {
      if (!document.hidden && !isBusy.current) again();
    };
    const timer = everyMs > 0 ? setInterval(next, everyMs) : undefined;
    return () => {
      clearInterval(timer);
      latestRead.current++;
    };
  }, [...inputs, everyMs]);
  return { ...state, again };
}

export function textOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Calls `update` whenever `input` changes, but not at first. */
export function useUpdate(update: () => void, input: unknown): void {
  const known = useRef(input);
  useEffect(() => {
    if (known.current !== input) update();
    known.current = input;
  }, [input]);
}
