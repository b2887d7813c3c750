/**
 * Host names in outgoing connections. The whole process shares one `NameCache`, as it shares
 * libuv's threads.
 *
 * Node tries a name's addresses one after another and allows 250 ms for each, which is too short
 * for a distant host. These options allow more time and try IPv4 first, because IPv4 is more likely
 * to work than IPv6.
 */
import { ADDRCONFIG, lookup, setDefaultResultOrder } from 'node:dns';
import { type LookupFunction, setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';
import { Failure } from '../../../common/platform/failure.ts';
import { NameCache } from '../../../common/platform/name-cache.ts';
import { nodeClock } from '../clock.ts';
import { failureOf } from '../failures.ts';
import { onWindows } from '../working-directory.ts';

/** The time allowed for each address. It covers one lost SYN, which is retransmitted after 1 s. */
const attemptMs = 2500;

export const names = new NameCache(nodeClock(), (name, done) => {
  // These are the hints that `net.connect` uses.
  lookup(name, { all: true, hints: onWindows ? 0 : ADDRCONFIG, verbatim: false }, (error, all) =>
    done(error ? failureOf(error) : all.map(({ address }) => address)),
  );
});

/** Options for a socket. See `NameCache.lookUp` for `outdated`. */
export function connectDefaults(outdated?: () => void) {
  const cached: LookupFunction = (name, options, done) => {
    const found = (result: readonly string[] | Failure): void => {
      if (result instanceof Failure) {
        done(Object.assign(new Error(result.message), { code: result.code }), '', 0);
        return;
      }
      const all = result.map((address) => ({ address, family: address.includes(':') ? 6 : 4 }));
      if (options.all === true) done(null, all);
      else done(null, all[0].address, all[0].family);
    };
    names.lookUp(name, found, outdated);
  };
  return { lookup: cached, autoSelectFamilyAttemptTimeout: attemptMs };
}

/** Makes these options the default for all sockets of the process. */
export function setConnectDefaults(): void {
  setDefaultResultOrder('ipv4first');
  setDefaultAutoSelectFamilyAttemptTimeout(attemptMs);
}
