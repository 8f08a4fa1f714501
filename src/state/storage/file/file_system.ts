/** Identifies an open file. IDs are never reused. */
export type FileId = string;

/** A part of a file. */
export interface FilePart {
  bytes: Uint8Array;
  /** The file to continue reading; undefined if this was the last part and the file is closed. */
  file: FileId | undefined;
}

/** Calls that open files or use open files. */
export interface FileCalls {
  /** Creates a file with this content, accessible only to its owner, and keeps it open. */
  create(path: string, bytes: Uint8Array): Promise<FileId>;
  append(file: FileId, bytes: Uint8Array): Promise<void>;
  /** Makes the content written so far durable (`fdatasync`). */
  flush(file: FileId): Promise<void>;
  /** Makes content and attributes durable (`fsync`), and closes the file. */
  seal(file: FileId): Promise<void>;
  /** Closes a file. Succeeds if it is already closed. */
  close(file: FileId): Promise<void>;
  /** Opens a file, and reads its first 64 KiB. */
  open(path: string): Promise<FilePart>;
  /** Reads the next 256 KiB. */
  read(file: FileId): Promise<FilePart>;
  /** Makes the entries of a directory durable, if the file system supports it. */
  syncDirectory(path: string): Promise<void>;
}

/** File system calls of FileStorage. Any call may hang. Errors have a `code`, such as `ENOSPC`. */
export interface FileSystem extends FileCalls, Disposable {
  /** Creates a hard link. Fails with `EEXIST` if the new name exists. */
  link(path: string, newPath: string): Promise<void>;
  rename(path: string, newPath: string): Promise<void>;
  remove(path: string): Promise<void>;
  makeDirectory(path: string): Promise<void>;
  /** Returns the names of the regular files in a directory. */
  names(directory: string): Promise<string[]>;
  stat(path: string): Promise<FileStat>;
}

export interface FileStat {
  /** In bytes. */
  length: number;
  /**
   * Device and inode. Different files rarely have the same identity, because Deno rounds large
   * inode numbers.
   */
  identity: string;
  /** Number of hard links. */
  linkCount: number;
}
