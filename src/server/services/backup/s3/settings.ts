/** The directives of an S3 destination. They take precedence over AWS's variables and files. */

/** Returns the value of a `backup-s3-…` directive, or an empty string. */
export type S3Directive = (
  name:
    | 'access-key'
    | 'secret-key'
    | 'session-token'
    | 'endpoint'
    | 'region'
    | 'path-style'
    | 'addressing-style'
    | 'storage-class'
    | 'encryption'
    | 'role-from',
) => string;
