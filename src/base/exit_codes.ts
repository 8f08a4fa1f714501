/**
 * The exit codes of masterd. Scripts and systemd units depend on them. EX_ names are those of sysexits.h.
 * @module
 */

export const EXIT_OK = 0;
/** A daemon cannot start, or a command failed or found problems. */
export const EXIT_FAILED = 1;
export const EXIT_UNEXPECTED = 2;
/** EX_USAGE. */
export const EXIT_USAGE = 64;
/** EX_DATAERR: an invalid or insecure session file, or corrupt data. */
export const EXIT_UNUSABLE_FILE = 65;
/** EX_UNAVAILABLE: ZooKeeper, the storage or the leader cannot be reached. */
export const EXIT_UNREACHABLE = 69;
/** EX_SOFTWARE: an invariant is violated. */
export const EXIT_VIOLATION = 70;
/** EX_OSERR: processes that cannot be killed. */
export const EXIT_PROCESSES_LEFT = 71;
/** EX_IOERR: the storage failed, is full or is read-only. */
export const EXIT_STORAGE_FAILED = 74;
/** EX_TEMPFAIL: a temporary problem; it may be unknown whether the operation succeeded. */
export const EXIT_TRY_AGAIN = 75;
/** The daemon that owns the session is running. */
export const EXIT_STILL_HELD = EXIT_TRY_AGAIN;
/** An operation has begun, but has not had the expected result. */
export const EXIT_NOT_COMPLETED = EXIT_TRY_AGAIN;
/** EX_NOPERM: the token is missing or invalid. */
export const EXIT_DENIED = 77;
/** EX_CONFIG. */
export const EXIT_CONFIGURATION = 78;
/** A call of a host took too long; as with `timeout`. */
export const EXIT_TIMEOUT = 124;
/** A program is missing, also masterd on another host; as with shells. */
export const EXIT_NO_PROGRAM = 127;
/** A host cannot be reached; as with `ssh`. */
export const EXIT_SSH_FAILED = 255;
