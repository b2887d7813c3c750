/**
 * Limits of the wire protocol. Request limits match Redis, because clients can observe them. Reply
 * limits protect our client side against a hostile or broken peer. The rest are buffer sizes.
 */

/** Maximum length of an inline request or a header line, excluding the line terminator. */
export const lineBytesMax = 64 * 1024;

/** Most arguments that one request may announce (Redis: INT_MAX). */
export const requestArgumentsMax = 0x7fff_ffff;

/** Most arguments of a request while the client has not authenticated. */
export const unauthenticatedArgumentsMax = 10;

/** Longest argument while the client has not authenticated, in bytes. */
export const unauthenticatedBulkBytesMax = 16 * 1024;

/** Positions are stored in 32 bits, which limits a request regardless of proto-max-bulk-len. */
export const requestBytesMax = 0x7fff_ff00;

/** An incomplete request with fewer complete arguments than this is parsed again from its start. */
export const rereadArgumentsMax = 8;

/** Initial capacity of the bounds array, and the largest capacity kept between requests. */
export const boundsArgumentsInitial = 32;
export const boundsArgumentsKept = 16 * 1024;

/**
 * Size of a session's first output buffer. It is small so that replies to many clients stay in the
 * CPU cache.
 */
export const replyBufferBytes = 16 * 1024;

/** Size of subsequent output buffers. It is large so that a long reply needs few writes. */
export const replyLargeBufferBytes = 64 * 1024;

/** An element larger than this gets a *fitted* output buffer, of about the element's size. */
export const replyPooledBytesMax = 32 * 1024;

/** The largest fitted buffer that is reused, and the number of fitted buffers that are kept. */
export const replyFittedBytesMax = 1024 * 1024 + 32 * 1024;
export const replyFittedKept = 4;

/**
 * Extra room in a fitted buffer for the next header, so that consecutive large elements need no
 * additional buffer between them.
 */
export const replyExactSlackBytes = 64;

/** With this much pending output, a session takes further chunks from `reply-regions.ts`. */
export const replyBacklogBytes = 4 * 1024 * 1024;

/** Idle output buffers that the pool keeps, per size. */
export const replyBuffersKept = 64;

/**
 * The most idle small buffers kept under load. A message to 1,000 subscribers needs one buffer per
 * subscriber.
 */
export const replyBuffersBusy = 1024;

/**
 * Replies are copied by words only from source arrays of at least this size. Such arrays are
 * long-lived, so creating a DataView for them is worthwhile.
 */
export const viewedSourceBytesMin = 4096;

/** Longest status, error or number that a peer may send, in bytes. */
export const replyLineBytesMax = 1024 * 1024;

/** Longest bulk string that a peer may send. It fits in an array on every Node version. */
export const replyBulkBytesMax = 0x7fff_0000;

/** Most elements that a peer may announce for one array, map or set. */
export const replyElementsMax = 0x7fff_ffff;

/** Deepest nesting of arrays, maps and sets that a peer may send. */
export const replyDepthMax = 256;

/** Initial allocation for an announced string. The buffer grows as the data arrives. */
export const replyTrustBytes = 64 * 1024;
