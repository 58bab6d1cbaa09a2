package pipeline;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The index "wiki", through OpenSearch's REST API. An outage is waited for. */
final class OpenSearch {
  /**
   * Other fields are stored but not indexed: Wikimedia's log_params has no fixed type. Without
   * "coerce", a text such as "1e-99999999" would keep OpenSearch calculating.
   */
  private static final String TEMPLATE =
      """
      {"index_patterns": ["wiki"], "template": {"mappings": {"dynamic": false, "properties": {
        "timestamp": {"type": "date", "format": "epoch_second"}, "bot": {"type": "boolean"},
        "type": {"type": "keyword", "ignore_above": 256}, "server_name": {"type": "keyword"},
        "user": {"type": "keyword", "ignore_above": 256},
        "title": {"type": "text"}, "comment": {"type": "text"},
        "length": {"properties": {
          "old": {"type": "long", "coerce": false}, "new": {"type": "long", "coerce": false}}}}}}}
      """;

  private final HttpClient http = HttpClient.newHttpClient();
  private final String url = Settings.get("OPENSEARCH_URL", "http://127.0.0.1:9200");

  OpenSearch() throws InterruptedException {
    post("/_index_template/wiki", TEMPLATE);
  }

  /** Returns why documents were refused, by their places in the list. All others are stored. */
  Map<Integer, String> index(List<Change> changes) throws InterruptedException {
    StringBuilder bulk = new StringBuilder();
    for (Change change : changes) {
      var id = new TextNode(change.id());
      bulk.append("{\"index\":{\"_id\":%s}}\n%s\n".formatted(id, change.json()));
    }
    while (!changes.isEmpty()) {
      // A bulk request succeeds even if its items fail.
      JsonNode items = post("/wiki/_bulk", bulk.toString()).path("items");
      Map<Integer, String> refused = new HashMap<>();
      String failure = null;
      for (int place = 0; place < changes.size(); place++) {
        JsonNode item = items.path(place).path("index");
        // Other errors, such as a closed index, are not the event's fault.
        if (item.at("/error/type").asText().endsWith("_parsing_exception")) {
          refused.put(place, item.at("/error/reason").asText());
        } else if (item.path("status").asInt() / 100 != 2) {
          failure = item.toString();
        }
      }
      if (failure == null) {
        return refused;
      }
      pause(failure);
    }
    return Map.of();
  }

  private JsonNode post(String path, String body) throws InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create(url.replaceFirst("/+$", "") + path))
            .timeout(Duration.ofSeconds(60))
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(body));
    String login = Settings.get("OPENSEARCH_LOGIN", null);
    if (login != null) {
      String encoded = Base64.getEncoder().encodeToString(login.getBytes(UTF_8));
      request.header("Authorization", "Basic " + encoded);
    }
    while (true) {
      try {
        var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() == 200) {
          return Change.JSON.readTree(response.body());
        }
        pause("status " + response.statusCode() + ": " + response.body());
      } catch (IOException error) {
        pause(error.toString());
      }
    }
  }

  private void pause(String reason) throws InterruptedException {
    System.err.println("cannot write to OpenSearch at " + url + "; retrying: " + reason);
    Thread.sleep(2000);
  }
}
