/**
 * The permissions of new files and directories, before the umask. They hold data or passwords, so
 * they are closed to other users. The umask decides what the server's group may do.
 */
export const fileMode = 0o660;
export const directoryMode = 0o770;
