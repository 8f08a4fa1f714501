import { SystemFiles } from "../../../../src/state/storage/file/system_files.ts";
import { FileStorage } from "../../../../src/state/storage/file_storage.ts";
import { FailingFileSystem } from "../../../support/failing_file_system.ts";
import { type RecordedLog, recordedLog } from "../../../support/recorded_log.ts";
import { TestDirectory } from "../../../support/test_directory.ts";
import { textOf } from "../../../support/contents.ts";

const DIRECTORY = "state";

/** A storage in a temporary directory whose file system fails as configured. */
export class StorageFixture implements AsyncDisposable {
  readonly storage: FileStorage;
  readonly failing: FailingFileSystem;
  readonly log: RecordedLog = recordedLog();
  readonly signal = new AbortController().signal;
  readonly #directory: TestDirectory;

  static async create(): Promise<StorageFixture> {
    return new StorageFixture(await TestDirectory.create());
  }

  private constructor(directory: TestDirectory) {
    this.#directory = directory;
    this.failing = new FailingFileSystem(new SystemFiles());
    this.storage = this.open({ timeoutMs: 10_000 });
  }

  /** Creates another storage for the same directory and file system. */
  open({ timeoutMs }: { timeoutMs: number }): FileStorage {
    const { files } = this.failing;
    return new FileStorage(this.root, { timeoutMs, logger: this.log.logger, files });
  }

  /** The directory of the storage, which the first write creates. */
  get root(): string {
    return this.#directory.path("recovery", "cluster");
  }

  path(...names: string[]): string {
    return [this.root, ...names].join("/");
  }

  /** All names in the directory `state`, including unfinished files, sorted. */
  names(): Promise<string[]> {
    return this.#directory.names(`recovery/cluster/${DIRECTORY}`);
  }

  async text(name: string): Promise<string> {
    return await textOf(this.storage.read(name, { signal: this.signal }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.storage[Symbol.asyncDispose]();
    await this.#directory[Symbol.asyncDispose]();
  }
}
