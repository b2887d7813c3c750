/**
 * Limits of the wire protocol. The limits on requests match Redis, because clients can observe
 * them. The limits on replies apply when Starling acts as a client, and protect it against a
 * hostile or broken peer. The remaining constants are buffer sizes.
 */

/** Maximum length of an inline request or a header line, excluding the line terminator. */
export const lineBytesMax = 64 * 1024;

/** The maximum argument count in a request's header (Redis: INT_MAX). */
export const requestArgumentsMax = 0x7fff_ffff;

/** The maximum number of arguments in a request from an unauthenticated client. */
export const unauthenticatedArgumentsMax = 10;

/** The maximum length of an argument from an unauthenticated client, in bytes. */
export const unauthenticatedBulkBytesMax = 16 * 1024;

/**
 * The maximum size of a request, regardless of proto-max-bulk-len. The parser stores buffer
 * positions in 32 bits.
 */
export const requestBytesMax = 0x7fff_ff00;

/**
 * If an incomplete request has fewer complete arguments than this, it is parsed again from its
 * start when more bytes arrive.
 */
export const rereadArgumentsMax = 8;

/**
 * The capacity, in arguments, of the array that records where each argument starts and ends: its
 * initial capacity, and the largest capacity kept between requests.
 */
export const boundsArgumentsInitial = 32;
export const boundsArgumentsKept = 16 * 1024;

/**
 * Size of a session's first output buffer. It is small so that replies to many clients stay in the
 * CPU cache.
 */
export const replyBufferBytes = 16 * 1024;

/** Size of subsequent output buffers. It is large so that a long reply needs few writes. */
export const replyLargeBufferBytes = 64 * 1024;

/** A reply element larger than this gets a *fitted* output buffer, of about the element's size. */
export const replyPooledBytesMax = 32 * 1024;

/** The largest fitted buffer that is reused, and the number of fitted buffers that are kept. */
export const replyFittedBytesMax = 1024 * 1024 + 32 * 1024;
export const replyFittedKept = 4;

/**
 * Extra room in a fitted buffer for the next header, so that consecutive large elements need no
 * additional buffer between them.
 */
export const replyExactSlackBytes = 64;

/**
 * Once a session has this much pending output, its further buffers are cut from large allocations
 * whose memory can be returned to the operating system (`reply-regions.ts`).
 */
export const replyBacklogBytes = 4 * 1024 * 1024;

/** The number of idle output buffers of each size that the pool keeps. */
export const replyBuffersKept = 64;

/**
 * The maximum number of idle small buffers that the pool keeps under load. A message to 1,000
 * subscribers needs one buffer per subscriber.
 */
export const replyBuffersBusy = 1024;

/**
 * Data is copied into a reply several bytes at a time only if its source array has at least this
 * size. Such copying needs a DataView, which is worth creating only for large, long-lived arrays.
 */
export const viewedSourceBytesMin = 4096;

/** The maximum length of a status, error or number in a peer's reply, in bytes. */
export const replyLineBytesMax = 1024 * 1024;

/**
 * The maximum length of a bulk string in a peer's reply. A string of this length fits in a byte
 * array on every runtime.
 */
export const replyBulkBytesMax = 0x7fff_0000;

/** The maximum element count of an array, map or set in a peer's reply. */
export const replyElementsMax = 0x7fff_ffff;

/** The maximum nesting depth of arrays, maps and sets in a peer's reply. */
export const replyDepthMax = 256;

/**
 * The initial buffer size for a long bulk string in a peer's reply. The buffer grows as data
 * arrives.
 */
export const replyTrustBytes = 64 * 1024;
