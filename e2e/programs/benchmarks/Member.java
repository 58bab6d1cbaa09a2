import java.io.IOException;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.Errors;

/** A group member with its own connection that speaks only the group protocol: it fetches and commits nothing. */
abstract class Member extends Thread {
    static final int REBALANCE_TIMEOUT_MS = 300_000;

    final CountDownLatch mayJoin = new CountDownLatch(1);
    final CountDownLatch mustLeave = new CountDownLatch(1);
    protected final Group group;
    protected final Connection connection;

    Member(Group group, Connection connection) {
        this.group = group;
        this.connection = connection;
    }

    /** Sends the next requests of the protocol, and returns the milliseconds to wait before the next step. */
    protected abstract int step() throws IOException;

    protected abstract void leave() throws IOException;

    @Override
    public void run() {
        try (connection) {
            mayJoin.await();
            if (mustLeave.getCount() == 0) {
                return;
            }
            int waitMs;
            do {
                waitMs = step();
            } while (!mustLeave.await(waitMs, TimeUnit.MILLISECONDS));
            group.update(this, Group.NO_EPOCH, Set.of());
            leave();
        } catch (Exception error) {
            group.fail(error);
        }
    }

    protected void check(String api, short errorCode) {
        if (errorCode != Errors.NONE.code()) {
            throw new IllegalStateException(api + " of group " + group.id + " failed with " + Errors.forCode(errorCode).name());
        }
    }
}
