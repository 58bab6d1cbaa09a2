import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.Scanner;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Produces each line of standard input as the pod's ServiceAccount, and prints its offset. */
public final class Produce {
  private Produce() {}

  /** The arguments are the directory of the user's Secret, the token file and the topic. */
  public static void main(String[] arguments) throws Exception {
    Properties properties = new Properties();
    try (InputStream file = Files.newInputStream(Path.of(arguments[0], "client.properties"))) {
      properties.load(file);
    }

    String tokenUrl = "file:" + arguments[1];
    properties.setProperty("sasl.oauthbearer.token.endpoint.url", tokenUrl);
    System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.urls", tokenUrl);

    StringSerializer strings = new StringSerializer();
    try (var producer = new KafkaProducer<>(properties, strings, strings)) {
      Scanner lines = new Scanner(System.in, StandardCharsets.UTF_8);
      while (lines.hasNextLine()) {
        var record = new ProducerRecord<String, String>(arguments[2], lines.nextLine());
        System.out.println(producer.send(record).get().offset());
      }
    }
  }
}
