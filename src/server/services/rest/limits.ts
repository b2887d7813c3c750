/** The fixed limits of the REST API. docs/testing/upstash.md lists them for users. */

/** The maximum number of commands in one pipeline or transaction. */
export const commandsMax = 100_000;

/**
 * The maximum total size of the replies to one request, measured as RESP. The same limit applies to
 * each published message.
 */
export const replyBytesMax = 32 * 1024 * 1024;
