import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;

/**
 * Aeron's usual idle strategies. A command switches between them for the whole process, so that one
 * cluster, whose code is compiled already, can try them all.
 */
final class Idle implements IdleStrategy {
    /** BACKOFF is Aeron's default. REST leaves the processors to the JIT compiler. */
    private enum How { BACKOFF, YIELD, REST }

    private static final long REST_NANOS = 1_000_000;
    private static volatile How how = How.BACKOFF;

    private final IdleStrategy backoff = new BackoffIdleStrategy();

    static void choose(String name) {
        how = How.valueOf(name.toUpperCase(Locale.ROOT));
    }

    @Override
    public void idle(int work) {
        if (work > 0) {
            reset();
        } else {
            idle();
        }
    }

    @Override
    public void idle() {
        How chosen = how;
        if (chosen == How.BACKOFF) {
            backoff.idle();
        } else if (chosen == How.YIELD) {
            Thread.yield();
        } else {
            LockSupport.parkNanos(REST_NANOS);
        }
    }

    @Override
    public void reset() {
        backoff.reset();
    }
}
