import java.net.URI;
import org.apache.flink.core.fs.FileSystem;
import org.apache.flink.core.fs.FileSystemFactory;
import org.apache.flink.core.fs.local.LocalFileSystem;

/** Stands for S3 or HDFS: only Flink and the test know that `remote:` means local files. */
public class RemoteStorage implements FileSystemFactory {
  @Override
  public String getScheme() {
    return "remote";
  }

  @Override
  public FileSystem create(URI location) {
    return new LocalFileSystem() {
      @Override
      public URI getUri() {
        return location.resolve("/");
      }
    };
  }
}
