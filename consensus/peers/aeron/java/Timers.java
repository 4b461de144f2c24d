import java.lang.reflect.Field;
import org.agrona.UnsafeApi;

/**
 * Shortens two timers that delay a failover, and for which Aeron has no setting. A user would have
 * to change Aeron's source for that. The property "timers.nanos" gives their new value.
 */
final class Timers {
    private Timers() { }

    /** Must be called before Aeron starts, because the JIT compiler copies constants. */
    static void shorten() throws ReflectiveOperationException {
        Long nanos = Long.getLong("timers.nanos");
        if (nanos != null) {
            // A new channel repeats its first packet after 100 ms. A new leader's log and the client's
            // channel to that leader can both begin before their receivers listen.
            overwrite("io.aeron.driver.Configuration", "PUBLICATION_SETUP_TIMEOUT_NS", nanos);
            // A node checks its leader's heartbeats, and notifies clients, only every 10 ms.
            overwrite("io.aeron.cluster.ConsensusModuleAgent", "SLOW_TICK_INTERVAL_NS", nanos);
        }
    }

    private static void overwrite(String type, String constant, long value) throws ReflectiveOperationException {
        Field field = Class.forName(type).getDeclaredField(constant);
        UnsafeApi.putLong(UnsafeApi.staticFieldBase(field), UnsafeApi.staticFieldOffset(field), value);
    }
}
