import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.TopicPartition;

/**
 * One transactional instance of the application, which keeps the accounts of one partition.
 *
 * <p>For an order it writes a debit, the payer's new balance, and a credit to the payee's partition. For a credit it
 * writes the payee's new balance. The consumed offsets are part of the same transaction. All its state is in the cluster,
 * and it never looks for duplicates: a lost or repeated part of a transaction leaves a wrong balance for ever.
 */
final class Teller {
    private static final int ABORT_ONE_IN = 6;
    /** Transactions stay open for up to this long, so that those of different tellers overlap in each partition. */
    private static final int OPEN_MS_MAX = 30;

    private final Bank bank;
    private final int partition;
    private final String name;
    private final Thread thread = new Thread(this::run);
    private final Random random = new Random();

    /** The committed balances, by account. An account without one has 0. */
    private Map<Integer, Long> balances = new HashMap<>();
    /** For each input, the offset before which every record has been processed and committed. */
    private volatile Map<TopicPartition, Long> positions = Map.of();
    private volatile long transferCount;
    private volatile long abortCount;
    private volatile boolean isStopped;
    private volatile Exception failure;

    Teller(Bank bank, int partition) {
        this.bank = bank;
        this.partition = partition;
        name = "teller-" + partition;
        thread.start();
    }

    /** How many orders this instance has executed in committed transactions. */
    long transferCount() {
        return transferCount;
    }

    long abortCount() {
        return abortCount;
    }

    void requireRunning() {
        if (failure != null) {
            throw new IllegalStateException(name + " failed: " + failure + ", caused by " + failure.getCause());
        }
    }

    /** Waits until it has processed all that its partition of an input topic has now. */
    void awaitEnd(String topic) throws InterruptedException {
        TopicPartition input = new TopicPartition(topic, partition);
        long end = bank.highWatermarks(List.of(input)).get(input);
        long deadline = System.nanoTime() + Bank.LIMIT.toNanos();
        while (positions.getOrDefault(input, -1L) < end) {
            requireRunning();
            if (System.nanoTime() > deadline) {
                throw new IllegalStateException(name + " is at " + positions + ", but " + input + " ends at " + end);
            }
            Thread.sleep(Bank.POLL.toMillis());
        }
    }

    void stop() throws InterruptedException {
        isStopped = true;
        thread.join(Bank.LIMIT.toMillis());
    }

    private void run() {
        Producer<String, String> producer = bank.producer(Map.of("transactional.id", name, "linger.ms", 0));
        try (Consumer<String, String> consumer = bank.consumer(Map.of("group.id", name, "max.poll.records", 20))) {
            // This ends the open transaction of an earlier instance, so it precedes the reading of the state.
            producer.initTransactions();
            loadBalances();
            resume(consumer);

            while (!isStopped) {
                processNext(consumer, producer);
            }
        } catch (Exception error) {
            failure = error;
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    private void loadBalances() throws Exception {
        for (ConsumerRecord<String, String> record : bank.read(List.of(new TopicPartition(Bank.BALANCES, partition)))) {
            Bank.Balance balance = Bank.parse(record, Bank.Balance.class);
            balances.put(balance.account(), balance.amount());
        }
    }

    private void resume(Consumer<String, String> consumer) {
        Set<TopicPartition> inputs = Set.of(new TopicPartition(Bank.ORDERS, partition), new TopicPartition(Bank.CREDITS, partition));
        consumer.assign(inputs);

        Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(inputs);
        Map<TopicPartition, Long> ends = bank.highWatermarks(List.copyOf(inputs));
        for (TopicPartition input : inputs) {
            long offset = committed.get(input) == null ? 0 : committed.get(input).offset();
            if (offset > ends.get(input)) {
                throw new IllegalStateException("the group's offset is " + offset + ", but " + input + " ends at " + ends.get(input));
            }
            consumer.seek(input, offset);
        }
        positions = currentPositions(consumer);
    }

    /** Processes the records of one poll in one transaction, or aborts that and goes back to their start. */
    private void processNext(Consumer<String, String> consumer, Producer<String, String> producer) throws Exception {
        ConsumerRecords<String, String> records = consumer.poll(Bank.POLL);
        Map<TopicPartition, Long> next = currentPositions(consumer);
        if (records.isEmpty()) {
            // The consumer may have passed markers and aborted records.
            positions = next;
            return;
        }

        producer.beginTransaction();
        Map<Integer, Long> newBalances = new HashMap<>(balances);
        int orderCount = 0;
        for (ConsumerRecord<String, String> record : records) {
            if (record.topic().equals(Bank.ORDERS)) {
                execute(producer, newBalances, Bank.parse(record, Bank.Order.class));
                orderCount++;
            } else {
                Bank.Entry credit = Bank.parse(record, Bank.Entry.class);
                book(producer, newBalances, credit.account(), credit.amount());
            }
        }

        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        next.forEach((input, offset) -> offsets.put(input, new OffsetAndMetadata(offset)));
        producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
        // An abort would drop the records that are not sent yet, and they are meant to reach the logs.
        producer.flush();
        Thread.sleep(random.nextInt(OPEN_MS_MAX));

        if (random.nextInt(ABORT_ONE_IN) == 0) {
            producer.abortTransaction();
            positions.forEach(consumer::seek);
            abortCount++;
        } else {
            producer.commitTransaction();
            balances = newBalances;
            positions = next;
            transferCount += orderCount;
        }
    }

    private static void execute(Producer<String, String> producer, Map<Integer, Long> balances, Bank.Order order) throws Exception {
        producer.send(Bank.record(Bank.DEBITS, order.payer(), new Bank.Entry(order.id(), order.payer(), order.amount())));
        book(producer, balances, order.payer(), -order.amount());
        producer.send(Bank.record(Bank.CREDITS, order.payee(), new Bank.Entry(order.id(), order.payee(), order.amount())));
    }

    private static void book(Producer<String, String> producer, Map<Integer, Long> balances, int account, long change) throws Exception {
        long amount = balances.merge(account, change, Long::sum);
        producer.send(Bank.record(Bank.BALANCES, account, new Bank.Balance(account, amount)));
    }

    private static Map<TopicPartition, Long> currentPositions(Consumer<String, String> consumer) {
        Map<TopicPartition, Long> positions = new HashMap<>();
        consumer.assignment().forEach(input -> positions.put(input, consumer.position(input)));
        return positions;
    }
}
