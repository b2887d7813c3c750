/**
 * The Sentinel state machine performs no I/O itself. It returns effects, which describe the I/O to
 * perform. The server performs the effects in order, after it has saved the state that caused them.
 */
import type { RequestWord } from '../../common/resp/request-writer.ts';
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
  | 'pause'
  | 'users'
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
      /**
       * The SUBSCRIBE request, sent after `greeting`. If the server refuses the subscription, the
       * connection is dropped.
       */
      readonly subscription?: readonly RequestWord[];
    }
  | {
      readonly do: 'close';
      readonly contact: Contact;
      readonly channel: Channel;
      /** The connection is healthy, so the commands that were sent on it must still arrive. */
      readonly drains: boolean;
    }
  | {
      readonly do: 'send';
      readonly about: AnyWatched;
      /** The recipient. After a switch in the same event, `about` refers to another server. */
      readonly contact: Contact;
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
  /** Logs the earliest wall-clock time at which the next failover can start. */
  | { readonly do: 'logDelay'; readonly ms: number }
  | { readonly do: 'run'; readonly id: number; readonly args: readonly string[] }
  | { readonly do: 'kill'; readonly id: number }
  | { readonly do: 'exit'; readonly code: number };
