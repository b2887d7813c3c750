/**
 * The effects that the Sentinel state machine returns. The server performs them in order, after it
 * has saved the state that caused them.
 */
import type { RequestWord } from '../resp/request-writer.ts';
import type { Address } from './address.ts';
import type { AnyWatched, Channel, Contact } from './watched.ts';

export type Level = 'debug' | 'verbose' | 'notice' | 'warning';

/** The purpose of a request, which determines how its reply is handled. */
export type Question =
  | 'ping'
  | 'info'
  | 'hello'
  | 'down'
  | 'vote'
  | 'handover'
  | 'fence'
  | 'promotion'
  | 'none';

export type Effect =
  | {
      readonly do: 'open';
      readonly contact: Contact;
      readonly channel: Channel;
      readonly to: Address;
      /** Requests sent first on the connection. Their replies are ignored. */
      readonly greeting: readonly (readonly RequestWord[])[];
      /** Sent after the greeting. If it is refused, the connection is dropped. */
      readonly subscription?: readonly RequestWord[];
    }
  | { readonly do: 'close'; readonly contact: Contact; readonly channel: Channel }
  | {
      readonly do: 'send';
      readonly about: AnyWatched;
      readonly question: Question;
      readonly words: readonly RequestWord[];
    }
  /** Logs an event and, unless its level is debug, publishes it to subscribers. */
  | {
      readonly do: 'event';
      readonly level: Level;
      readonly type: string;
      readonly text: string;
    }
  | { readonly do: 'log'; readonly level: Level; readonly text: string }
  /** Logs the wall-clock time at which the next failover may start. */
  | { readonly do: 'logDelay'; readonly ms: number }
  | { readonly do: 'run'; readonly id: number; readonly args: readonly string[] }
  | { readonly do: 'kill'; readonly id: number }
  | { readonly do: 'exit'; readonly code: number };
