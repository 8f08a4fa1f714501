import java.io.File;
import java.io.FileWriter;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.execution.SuppressRestartsException;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Like CountingJob, but it finishes as soon as FILE.finish exists, and fails for good as soon as
 * FILE.fail exists. Its main method fails once if FILE.outage exists.
 * Arguments: FILE [RESTART_STRATEGY].
 */
public class EndingJob {
  public static void main(String[] arguments) throws Exception {
    if (new File(arguments[0] + ".outage").delete()) throw new Exception("the catalog is down");
    Configuration configuration = new Configuration();
    if (arguments.length > 1) configuration.setString("restart-strategy.type", arguments[1]);
    StreamExecutionEnvironment environment =
        StreamExecutionEnvironment.getExecutionEnvironment(configuration);
    environment.enableCheckpointing(1000);
    environment.fromSequence(0, 50_000).map(new Slow(arguments[0]));
    environment.execute("ending");
  }

  static class Slow implements MapFunction<Long, Long> {
    private final String path;
    private transient boolean hasStarted;

    Slow(String path) {
      this.path = path;
    }

    @Override
    public Long map(Long number) throws Exception {
      if (!hasStarted) {
        try (FileWriter file = new FileWriter(path, true)) {
          file.write(System.currentTimeMillis() + " " + number + "\n");
        }
        hasStarted = true;
      }
      if (new File(path + ".fail").exists()) {
        throw new SuppressRestartsException(new Exception("asked to fail"));
      }
      if (!new File(path + ".finish").exists()) Thread.sleep(100);
      return number;
    }
  }
}
