/** What the log shows instead of user data if `hide-user-data-from-log` is set. */
export const redacted = '*redacted*';
