import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.apache.flink.configuration.GlobalConfiguration;
import org.apache.flink.configuration.HighAvailabilityOptions;

/** Prints one line for each configuration directory: `rejected`, or the cluster ID that Flink reads, in Base64. */
public class ReadConfiguration {
  public static void main(String[] directories) {
    for (String directory : directories) System.out.println("result " + read(directory));
  }

  private static String read(String directory) {
    try {
      String id =
          GlobalConfiguration.loadConfiguration(directory).get(HighAvailabilityOptions.HA_CLUSTER_ID);
      return Base64.getEncoder().encodeToString(id.getBytes(StandardCharsets.UTF_8));
    } catch (RuntimeException error) {
      return "rejected";
    }
  }
}
