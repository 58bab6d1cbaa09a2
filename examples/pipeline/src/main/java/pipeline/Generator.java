package pipeline;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/**
 * Serves invented events in the shape of Wikimedia's recent changes, 100 a second.
 *
 * <p>An event depends only on its time, which is its id, so a restart changes nothing. The
 * parameters "since" and "until" limit the times, in milliseconds.
 */
final class Generator {
  private static final long INTERVAL_MS = 10;
  private static final List<String> SITES = List.of("en", "en", "en", "de", "de", "fr", "ja");
  private static final List<String> TITLES = List.of("Otter", "Prague", "Zürau", "変身", "Castle");

  private Generator() {}

  public static void main(String[] arguments) throws IOException {
    int port = Integer.parseInt(Settings.get("PORT", "0"));
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", port), 0);
    server.createContext("/", Generator::stream);
    server.setExecutor(Executors.newCachedThreadPool());
    server.start();
    System.out.println("http://127.0.0.1:" + server.getAddress().getPort());
  }

  private static void stream(HttpExchange exchange) throws IOException {
    String lastId = exchange.getRequestHeaders().getFirst("Last-Event-ID");
    long since = parameter(exchange, "since", System.currentTimeMillis());
    long after = lastId != null && lastId.matches("\\d{1,15}") ? Long.parseLong(lastId) : since;
    long until = parameter(exchange, "until", Long.MAX_VALUE);
    exchange.getResponseHeaders().add("Content-Type", "text/event-stream; charset=utf-8");
    exchange.sendResponseHeaders(200, 0);
    try (var body = exchange.getResponseBody()) {
      for (long ms = (after / INTERVAL_MS + 1) * INTERVAL_MS; ms <= until; ms += INTERVAL_MS) {
        LockSupport.parkUntil(ms);
        body.write("event: message\nid: %s\ndata: %s\n\n".formatted(ms, event(ms)).getBytes(UTF_8));
        body.flush();
      }
    }
  }

  private static long parameter(HttpExchange exchange, String name, long otherwise) {
    var found = Pattern.compile(name + "=(\\d{1,15})").matcher(exchange.getRequestURI().toString());
    return found.find() ? Long.parseLong(found.group(1)) : otherwise;
  }

  private static String event(long ms) {
    var random = new SplittableRandom(ms);
    String site = SITES.get(random.nextInt(SITES.size())) + ".wikipedia.org";
    boolean isBot = random.nextInt(4) == 0;
    var json = Change.JSON.createObjectNode();
    json.putObject("meta")
        .put("id", new UUID(ms, random.nextLong()).toString())
        .put("dt", Instant.ofEpochMilli(ms).toString())
        .put("domain", site);
    json.put("type", random.nextInt(5) == 0 ? "categorize" : "edit")
        .put("title", TITLES.get(random.nextInt(TITLES.size())))
        .put("timestamp", ms / 1000)
        .put("user", (isBot ? "ExampleBot" : "Example") + random.nextInt(20))
        .put("bot", isBot)
        .put("server_name", site);
    var length = json.putObject("length");
    length.put("old", random.nextInt(9000)).put("new", random.nextInt(9000));
    // Every ten seconds, one event cannot be parsed and one cannot be indexed.
    if (ms % 10_000 == 5000) {
      length.put("new", "unknown");
    }
    return ms % 10_000 == 0 ? json.toString().substring(0, 60) : json.toString();
  }
}
