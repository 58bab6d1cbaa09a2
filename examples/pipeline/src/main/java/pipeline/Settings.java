package pipeline;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;

/** The topics, and what the programs read from their environment. */
final class Settings {
  static final String CHANGES = "wiki.changes";
  static final String POSITION = "wiki.position";
  static final String DEAD_LETTERS = "wiki.dead-letters";

  private Settings() {}

  static String get(String variable, String otherwise) {
    String value = System.getenv(variable);
    return value == null || value.isEmpty() ? otherwise : value;
  }

  /** How to connect: a KafkaUser's client.properties, or only an address. */
  static Properties kafka() throws IOException {
    Properties properties = new Properties();
    String file = get("KAFKA_PROPERTIES", null);
    if (file == null) {
      properties.put("bootstrap.servers", get("KAFKA_BOOTSTRAP", "127.0.0.1:9092"));
      return properties;
    }
    String text = new String(Files.readAllBytes(Path.of(file)), StandardCharsets.UTF_8);
    properties.load(new StringReader(text.replaceFirst("^\\x{FEFF}", "")));
    if (!properties.containsKey("bootstrap.servers")) {
      throw new IOException(file + " has no bootstrap.servers, or is not saved as UTF-8");
    }
    return properties;
  }
}
