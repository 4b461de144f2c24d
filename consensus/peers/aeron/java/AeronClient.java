import static java.nio.ByteOrder.BIG_ENDIAN;

import io.aeron.Aeron;
import io.aeron.cluster.client.AeronCluster;
import io.aeron.cluster.client.EgressListener;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.aeron.logbuffer.Header;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.StringJoiner;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.AgentInvoker;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * The client over Aeron. Its argument is the PORT of the nodes. It runs its media driver on its own
 * thread, which saves a handover for each message. The cluster tells it of each new leader.
 */
final class AeronClient extends Client implements EgressListener {
    private static final long TIMEOUT_NANOS = 30_000_000_000L;
    /** The answer to so many orders still fits into one packet, so Aeron need not reassemble it. */
    private static final int PACKED_ORDERS = 512;

    private final UnsafeBuffer orderView = new UnsafeBuffer(order);
    private final UnsafeBuffer packed = new UnsafeBuffer(ByteBuffer.allocateDirect(PACKED_ORDERS * ORDER_BYTES));
    private int packedBytes;
    private final Idle idle = new Idle();
    private final AgentInvoker driver;
    private final AgentInvoker conductor;
    private final AeronCluster cluster;

    private AeronClient(int port) {
        driver = MediaDriver.launch(new MediaDriver.Context().threadingMode(ThreadingMode.INVOKER))
            .sharedAgentInvoker();
        Aeron aeron = Aeron.connect(new Aeron.Context()
            .useConductorAgentInvoker(true)
            .driverAgentInvoker(driver)
            .awaitingIdleStrategy(idle));
        conductor = aeron.conductorAgentInvoker();
        StringJoiner nodes = new StringJoiner(",");
        for (int member = 0; member < Node.MEMBERS; member++) {
            nodes.add(member + "=" + Node.endpoint(port, member, 0));
        }
        cluster = AeronCluster.connect(new AeronCluster.Context()
            .aeron(aeron)
            .agentInvoker(driver)
            .idleStrategy(idle)
            .messageTimeoutNs(TIMEOUT_NANOS)
            .newLeaderTimeoutNs(TIMEOUT_NANOS)
            .isIngressExclusive(true)
            .ingressChannel(Node.UDP)
            .ingressEndpoints(nodes.toString())
            .egressChannel("aeron:udp?endpoint=" + Node.endpoint(port, Node.MEMBERS, 0))
            .egressListener(this));
    }

    public static void main(String[] args) throws IOException, InterruptedException, ReflectiveOperationException {
        Node.haltOnUncaughtException();
        Timers.shorten();
        new AeronClient(Integer.parseInt(args[0])).serve();
    }

    @Override
    boolean offer() {
        if (!packs) {
            return cluster.offer(orderView, 0, ORDER_BYTES) > 0;
        }
        if (packedBytes == packed.capacity() && !offerPacked()) {
            return false;
        }
        packed.putBytes(packedBytes, orderView, 0, ORDER_BYTES);
        packedBytes += ORDER_BYTES;
        return true;
    }

    /** Offers the packed orders as one message, and returns true if none is left. */
    private boolean offerPacked() {
        if (packedBytes > 0 && cluster.offer(packed, 0, packedBytes) > 0) {
            packedBytes = 0;
        }
        return packedBytes == 0;
    }

    @Override
    int poll() {
        offerPacked();
        int work = driver.invoke() + conductor.invoke();
        for (int got = cluster.pollEgress(); got > 0; got = cluster.pollEgress()) {
            work += got;
        }
        if (cluster.isClosed()) {
            throw new IllegalStateException("the cluster has closed the session");
        }
        return work;
    }

    /** Reads the reports of the orders of one message. */
    @Override
    public void onMessage(long session, long time, DirectBuffer in, int at, int length, Header header) {
        for (int report = at; report < at + length;) {
            if (in.getByte(report) == 'A') {
                accepted(in.getInt(report + ACCEPTED_REF, BIG_ENDIAN));
                report += ACCEPTED_BYTES;
            } else {
                report += EXECUTED_BYTES;
            }
        }
    }

    @Override
    public void onNewLeader(long session, long term, int leader, String endpoints) {
        packedBytes = 0;
        failedOver();
    }

    @Override
    void moveTo(int leader) {
        // Aeron's session is always at the leader.
    }

    @Override
    void idle(int work) {
        idle.idle(work);
    }

    @Override
    void chooseIdle(String how) {
        Idle.choose(how);
    }

    @Override
    void keepAlive() {
        cluster.sendKeepAlive();
        poll();
    }
}
