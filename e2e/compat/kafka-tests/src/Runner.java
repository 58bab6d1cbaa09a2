package kafkatests;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Runs some of Kafka's test classes. The only argument is a JSON file with the {@link Job}. */
public final class Runner {
  private static final ObjectMapper JSON = new ObjectMapper();

  /**
   * The work of one JVM.
   *
   * @param selectors each is {@code CLASS} or {@code CLASS#PATTERN}, with a pattern of methods
   * @param laneCount how many classes run at a time
   * @param settled the tests that already have their result, as {@code CLASS#TEST}
   * @param program the path of {@code ottla-broker}, or null if Kafka's own broker runs
   * @param build identifies that program in the results
   * @param directory receives {@code results.jsonl}, and a directory of logs for each test
   * @param keepsGoing whether a test continues after a failed comparison
   */
  record Job(
      List<String> selectors,
      int laneCount,
      Set<String> settled,
      String program,
      String build,
      String directory,
      boolean keepsGoing) {
    /** Appends one line with one write, because several JVMs share the file. */
    void report(Attempt attempt) throws IOException {
      String line = JSON.writeValueAsString(attempt) + "\n";
      try (var file = new FileOutputStream(new File(directory, "results.jsonl"), true)) {
        file.write(line.getBytes(StandardCharsets.UTF_8));
      }
    }
  }

  /** One run of a test, or of a container of tests such as a class. */
  record Attempt(
      String name,
      boolean isContainer,
      Status status,
      String detail,
      boolean hasBroker,
      String build,
      long seconds) {}

  enum Status {
    PASSED,
    PASSED_WITH_OTHER_MESSAGES,
    FAILED,
    NOT_APPLICABLE
  }

  private Runner() {}

  /** Exits with 0 once every class has run, whatever its results. */
  public static void main(String[] arguments) throws Exception {
    Job job = JSON.readValue(new File(arguments[0]), Job.class);

    ExecutorService lanes = Executors.newFixedThreadPool(job.laneCount());
    for (String selector : job.selectors()) {
      lanes.execute(new ClassRun(job, selector));
    }
    lanes.shutdown();
    lanes.awaitTermination(1, TimeUnit.DAYS);

    // Some tests leave threads and shutdown hooks behind that never end.
    ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly);
    Runtime.getRuntime().halt(0);
  }
}
