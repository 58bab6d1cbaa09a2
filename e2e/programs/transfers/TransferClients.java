import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/**
 * A bank that transfers money with exactly-once processing, for the stage `backup`. Reads one JSON object a line, with
 * `command`, `bootstrap` and the command's arguments, and prints `{"ok": result}` or `{"error": text}` for each.
 */
public class TransferClients {
    private static final ObjectMapper JSON = new ObjectMapper();

    private static final List<Teller> tellers = new ArrayList<>();
    private static Customers customers;

    /** How many orders were acknowledged, and how many of them committed transactions have executed. */
    record Progress(long orders, long transfers, long abortedTransactions) {}

    public static void main(String[] arguments) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = input.readLine()) != null; ) {
            Map<String, Object> response;
            try {
                response = Collections.singletonMap("ok", run(JSON.readTree(line)));
            } catch (Exception error) {
                response = Map.of("error", error.toString());
            }
            System.out.println(JSON.writeValueAsString(response));
        }
        System.exit(0);
    }

    private static Object run(JsonNode request) throws Exception {
        Bank bank = new Bank(request.path("bootstrap").asText());
        switch (request.path("command").asText()) {
            case "start-customers":
                customers = new Customers(bank);
                return null;
            case "stop-customers":
                customers.stop();
                return null;
            case "start-tellers":
                for (int partition = 0; partition < request.path("count").asInt(); partition++) {
                    tellers.add(new Teller(bank, partition));
                }
                return null;
            case "progress":
                return progress();
            case "finish":
                finish();
                return null;
            case "close":
                close();
                return null;
            case "read":
                return bank.readValues(request.path("topic").asText());
            default:
                throw new IllegalArgumentException("unknown command in " + request);
        }
    }

    private static Progress progress() {
        long transfers = 0;
        long aborted = 0;
        for (Teller teller : tellers) {
            teller.requireRunning();
            transfers += teller.transferCount();
            aborted += teller.abortCount();
        }
        return new Progress(customers.orderCount(), transfers, aborted);
    }

    /** Lets the tellers process all their input. The credits are complete only when every order has been executed. */
    private static void finish() throws Exception {
        for (String topic : List.of(Bank.ORDERS, Bank.CREDITS)) {
            for (Teller teller : tellers) {
                teller.awaitEnd(topic);
            }
        }
    }

    /** Stops the tellers, whose clients would otherwise reach the next cluster that gets the same port. */
    private static void close() throws InterruptedException {
        for (Teller teller : tellers) {
            teller.stop();
        }
        tellers.clear();
    }
}
