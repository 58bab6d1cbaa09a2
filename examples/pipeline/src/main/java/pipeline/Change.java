package pipeline;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;

/** One of Wikimedia's recent changes, with the fields that the pipeline needs. */
record Change(String id, String site, long timeMs, boolean isEdit, boolean isBot, JsonNode json) {
  static final ObjectMapper JSON =
      new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  static Change parse(byte[] value) throws IOException {
    JsonNode json = JSON.readTree(value == null ? new byte[0] : value);
    JsonNode timestamp = json.path("timestamp");
    if (!timestamp.isIntegralNumber() || !timestamp.canConvertToLong() || timestamp.asLong() < 0) {
      throw new IOException("the event has no timestamp in seconds");
    }
    // Wikimedia tests its streams with events of the domain "canary".
    boolean isEdit =
        json.path("type").asText().equals("edit")
            && !json.at("/meta/domain").asText().equals("canary");
    long timeMs = Math.min(timestamp.asLong(), Long.MAX_VALUE / 1000) * 1000;
    boolean isBot = json.path("bot").asBoolean();
    return new Change(
        text(json, "/meta/id"), text(json, "/server_name"), timeMs, isEdit, isBot, json);
  }

  /** OpenSearch refuses a whole bulk request for one id of more than 512 bytes. */
  private static String text(JsonNode json, String pointer) throws IOException {
    String text = json.at(pointer).textValue();
    if (text == null || !text.matches("[!-~]{1,128}")) {
      throw new IOException(pointer + " must be 1 to 128 printable ASCII characters");
    }
    return text;
  }
}
