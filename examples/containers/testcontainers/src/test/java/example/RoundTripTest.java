package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

class RoundTripTest {
  private static final DockerImageName IMAGE =
      DockerImageName.parse("ottla-kafka:0.6.0").asCompatibleSubstituteFor("apache/kafka");

  @Test
  void consumesWhatWasProduced() throws Exception {
    try (var kafka = new KafkaContainer(IMAGE)) {
      kafka.start();
      Map<String, Object> config =
          Map.of(
              "bootstrap.servers", kafka.getBootstrapServers(),
              "group.id", "example",
              "auto.offset.reset", "earliest");

      var serializer = new StringSerializer();
      try (var producer = new KafkaProducer<>(config, serializer, serializer)) {
        producer.send(new ProducerRecord<>("greetings", "hello")).get();
      }

      var deserializer = new StringDeserializer();
      try (var consumer = new KafkaConsumer<>(config, deserializer, deserializer)) {
        consumer.subscribe(List.of("greetings"));
        var records = consumer.poll(Duration.ofMinutes(1));
        assertEquals(1, records.count());
        assertEquals("hello", records.iterator().next().value());
      }
    }
  }
}
