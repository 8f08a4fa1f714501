import java.io.FileWriter;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * A Flink job that runs forever and counts slowly, with a checkpoint each second. Each run appends
 * the time and its first number to the file in the argument.
 */
public class CountingJob {
  public static void main(String[] arguments) throws Exception {
    StreamExecutionEnvironment environment = StreamExecutionEnvironment.getExecutionEnvironment();
    environment.enableCheckpointing(1000);
    environment.fromSequence(0, Long.MAX_VALUE).map(new Slow(arguments[0])).print();
    environment.execute("counting");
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
      Thread.sleep(100);
      return number;
    }
  }
}
