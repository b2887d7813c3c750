/** The limits of one HTTP listener. docs/operations/monitoring.md lists them for operators. */

const kib = 1024;
const mib = 1024 * kib;

export const httpLimits = {
  /**
   * Limits the request line and headers. It is generous, because browsers send all of a host's
   * cookies to every port of that host.
   */
  headBytesMax: 64 * kib,
  connectionsMax: 1024,
  /**
   * The timeout for an idle connection, for receiving a request, and for a client that does not
   * read its response.
   */
  idleMsMax: 75_000,
  /** Pipelined requests that wait for an earlier request, summed over all connections. */
  waitingRequestsMax: 1024,
  /** Bytes of request bodies that are still being received, summed over all connections. */
  bufferedBytesMax: 256 * mib,
  /** Unsent bytes of one streamed response. */
  streamBacklogBytesMax: 8 * mib,
};

export type HttpLimits = Readonly<typeof httpLimits>;
