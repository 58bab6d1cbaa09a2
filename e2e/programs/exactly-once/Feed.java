import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/** Writes lines of random words at a steady rate, on its own thread. */
final class Feed {
    private static final int WORDS_PER_LINE = 4;
    private static final int VOCABULARY_SIZE = 40;
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(40);

    /** Where the lines go. */
    interface Sink {
        void write(String line) throws Exception;
    }

    private final CompletableFuture<Integer> lineCount = new CompletableFuture<>();
    private volatile boolean isStopped;

    Feed(Sink sink, AutoCloseable resource) {
        new Thread(() -> {
            Random random = new Random(1);
            int count = 0;
            try (resource) {
                for (; !isStopped; count++) {
                    var words = random.ints(WORDS_PER_LINE, 0, VOCABULARY_SIZE).mapToObj(word -> "word" + word);
                    sink.write(words.collect(Collectors.joining(" ")));
                    LockSupport.parkNanos(INTERVAL_NANOS);
                }
            } catch (Exception error) {
                lineCount.completeExceptionally(error);
            }
            lineCount.complete(count);
        }).start();
    }

    /** Closes the resource, and returns the number of lines that were written. */
    int stop() throws Exception {
        isStopped = true;
        return lineCount.get(2, TimeUnit.MINUTES);
    }
}
