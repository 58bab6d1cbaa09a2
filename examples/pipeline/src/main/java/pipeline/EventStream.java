package pipeline;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.net.URL;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.locks.LockSupport;

/** Reads server-sent events. After a lost connection it continues behind the last complete one. */
final class EventStream {
  record Event(String id, String data) {}

  /** A longer event is cut. It then is no longer JSON, and ends as a dead letter. */
  private static final int CHARACTERS_MAX = 64_000;

  /** While it is full, reading waits. */
  final BlockingQueue<Event> events = new ArrayBlockingQueue<>(2000);

  private final URL url;
  private String lastId;
  private long delaySeconds = 1;

  EventStream(URL url, String lastId) {
    this.url = url;
    this.lastId = lastId;
  }

  void readForever() {
    while (true) {
      try {
        read();
      } catch (IOException | InterruptedException error) {
        System.err.println("cannot read " + url + "; retrying: " + error);
      }
      LockSupport.parkNanos(delaySeconds * 1_000_000_000);
      delaySeconds = Math.min(2 * delaySeconds, 30);
    }
  }

  private void read() throws IOException, InterruptedException {
    var connection = (HttpURLConnection) url.openConnection();
    connection.setConnectTimeout(10_000);
    connection.setReadTimeout(30_000); // A connection can be lost without being closed.
    connection.setRequestProperty("Accept", "text/event-stream");
    connection.setRequestProperty("User-Agent", Settings.get("USER_AGENT", "ottla-example/1"));
    if (!lastId.isEmpty()) {
      connection.setRequestProperty("Last-Event-ID", lastId);
    }
    delaySeconds = Math.max(delaySeconds, connection.getHeaderFieldInt("Retry-After", 0));
    var body = connection.getInputStream();
    try (var lines = new BufferedReader(new InputStreamReader(body, UTF_8))) {
      if (!String.valueOf(connection.getContentType()).startsWith("text/event-stream")) {
        throw new IOException("the response is not of type text/event-stream; check SOURCE_URL");
      }
      String id = lastId;
      List<String> data = new ArrayList<>();
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        String[] field = line.replaceFirst("^\\x{FEFF}", "").split(": ?", 2);
        String value = field.length == 2 ? field[1] : "";
        if (field[0].equals("id") && value.indexOf(0) < 0) {
          id = value;
        } else if (field[0].equals("data")) {
          data.add(value);
        } else if (line.isEmpty()) {
          if (!data.isEmpty()) {
            String text = String.join("\n", data);
            events.put(new Event(id, text.substring(0, Math.min(text.length(), CHARACTERS_MAX))));
            delaySeconds = 1;
          }
          lastId = id;
          data.clear();
        }
      }
    }
  }
}
