/** The limits of aggregation. docs/reference/compatibility.md lists them for users. */

export const stepsMax = 256;

/**
 * The maximum total of loaded fields, computed properties, group keys and reducers in a pipeline.
 */
export const propertiesMax = 4096;

/** The maximum total length of the expressions in a pipeline. */
export const pipelineBytesMax = 1024 * 1024;

/** The limit on the estimated heap memory of the rows, groups and reducers of one query. */
export const rowBytesMax = 256 * 1024 * 1024;

/** The limit on the estimated memory of all open cursors of a server. */
export const cursorBytesMax = 256 * 1024 * 1024;
