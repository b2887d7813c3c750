/**
 * Connection options for host names with several addresses. Node tries the addresses one after
 * another and allows 250 ms for each, which is too short for a distant host. These options allow
 * more time and try IPv4 first, because IPv4 is more likely to work than IPv6.
 */
import { lookup, setDefaultResultOrder } from 'node:dns';
import { type LookupFunction, setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';

/** The time allowed for each address. It covers one lost SYN, which is retransmitted after 1 s. */
const attemptMs = 2500;

const ipv4First: LookupFunction = (name, options, done) =>
  lookup(name, { ...options, verbatim: false }, done);

/** Options for a socket that connects to a host name. */
export const connectDefaults = { lookup: ipv4First, autoSelectFamilyAttemptTimeout: attemptMs };

/** Makes these options the default for all sockets of the process. */
export function setConnectDefaults(): void {
  setDefaultResultOrder('ipv4first');
  setDefaultAutoSelectFamilyAttemptTimeout(attemptMs);
}
