/**
 * What a Sentinel wants done. The server performs it in this order, once the state that led to it
 * is on the disk.
 */
import type { RequestWord } from '../resp/request-writer.ts';
import type { Address } from './address.ts';
import type { AnyWatched, Channel, Contact } from './watched.ts';

export type Level = 'debug' | 'verbose' | 'notice' | 'warning';

/** What a request asks, for the one who gets its reply. */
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
      /** Requests at the beginning of the connection; their replies do not matter. */
      readonly greeting: readonly (readonly RequestWord[])[];
      /** Follows them. Where it is refused the connection is lost. */
      readonly subscription?: readonly RequestWord[];
    }
  | { readonly do: 'close'; readonly contact: Contact; readonly channel: Channel }
  | {
      readonly do: 'send';
      readonly about: AnyWatched;
      readonly question: Question;
      readonly words: readonly RequestWord[];
    }
  /** A line of the log, and a message for subscribers unless it is only for debugging. */
  | {
      readonly do: 'tell';
      readonly level: Level;
      readonly type: string;
      readonly text: string;
    }
  | { readonly do: 'log'; readonly level: Level; readonly text: string }
  /** The log tells at which time of day the next failover may begin. */
  | { readonly do: 'tellDelay'; readonly ms: number }
  | { readonly do: 'run'; readonly id: number; readonly args: readonly string[] }
  | { readonly do: 'kill'; readonly id: number }
  | { readonly do: 'exit'; readonly code: number };
