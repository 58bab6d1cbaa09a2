import java.util.Map;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.Producer;

/** Writes orders between random accounts, without transactions, on its own thread. */
final class Customers {
    private static final int ACCOUNT_COUNT = 40;
    private static final int AMOUNT_MAX = 1000;
    private static final long INTERVAL_MS = 5;

    private final FutureTask<Void> task;
    private volatile boolean isStopped;
    private volatile long orderCount;

    Customers(Bank bank) {
        task = new FutureTask<>(() -> {
            try (Producer<String, String> producer = bank.producer(Map.of("linger.ms", 0))) {
                writeOrders(producer);
            }
            return null;
        });
        new Thread(task).start();
    }

    /** How many orders were acknowledged. Their ids count from 0. */
    long orderCount() {
        return orderCount;
    }

    /** Fails if an order could not be written. */
    void stop() throws Exception {
        isStopped = true;
        task.get(Bank.LIMIT.toSeconds(), TimeUnit.SECONDS);
    }

    private void writeOrders(Producer<String, String> producer) throws Exception {
        Random random = new Random();
        for (long id = 0; !isStopped; id++) {
            int payer = random.nextInt(ACCOUNT_COUNT);
            Bank.Order order = new Bank.Order(id, payer, random.nextInt(ACCOUNT_COUNT), 1 + random.nextInt(AMOUNT_MAX));
            producer.send(Bank.record(Bank.ORDERS, payer, order)).get();
            orderCount = id + 1;
            Thread.sleep(INTERVAL_MS);
        }
    }
}
